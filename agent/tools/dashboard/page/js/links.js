// --- verdict and ways to the partner ---

function showVerdict() {
  const partner = status.partner_status;
  const [word, value] = verdictOf(partner.verdict);
  tone(byId("verdict"), value);
  say(byId("verdict-word"), `${status.partner} ${word}`);
  say(byId("verdict-since"), partner.since_ns > 0 ? `${partner.verdict} for ${duration(status.now_ns - partner.since_ns)}` : partner.verdict);
  // What has no time was true all along.
  const create = () => make("li", "", make("b"), make("span", "fact"), make("span", "dim"));
  reconcile(byId("evidence"), partner.because, (evidence, i) => i, create, (li, evidence) => {
    say(li.children[0], evidence.channel);
    say(li.children[1], evidence.fact);
    say(li.children[2], evidence.when_ns > 0 ? `${duration(status.now_ns - evidence.when_ns)} ago` : "");
  });
}

const counted = new Map();
// A second's worth, from a counter and the time between two looks; null before the second.
function rate(name, count) {
  const before = counted.get(name) || [];
  before.push([status.now_ns, count]);
  while (before.length > 9) before.shift();
  counted.set(name, before);
  const [since, from] = before[0];
  return before.length > 1 && count >= from ? ((count - from) * 1e9) / (status.now_ns - since) : null;
}

function channelsOf(ccm) {
  const rails = ccm.rails.map((rail) => ({
    key: `rail ${rail.name}`, name: rail.name, kind: `rail, ${rail.fabric}`, state: rail.handshake, good: rail.handshake === "connected",
    beats: rail.reads, trip: rail.round_trip_ns, mean: rail.round_trip_mean_ns, note: rail.last_error === "none" ? "" : rail.last_error,
  }));
  const networks = ccm.networks.map((network) => ({
    key: `network ${network.name}`, name: network.name, kind: network.is_disk ? "mailbox disk" : "network", state: network.state,
    good: network.state === "beats", beats: network.heard, trip: network.round_trip_ns, mean: network.round_trip_mean_ns, note: network.send_error,
  }));
  return [...rails, ...networks];
}

function createChannel() {
  const word = make("span", "word", dot(), make("span", "state"));
  const numbers = make("div", "numbers", make("b"), make("span"));
  return make("li", "", make("div", "", make("div", "name"), word), numbers, make("p", "note"));
}

function showChannel(li, channel) {
  tone(li, channel.good ? "good" : "bad");
  say(li.querySelector(".name"), channel.name);
  say(li.querySelector(".state"), channel.state === "beats" ? "active" : channel.state);
  li.title = channel.kind;
  const beats = rate(channel.key, channel.beats);
  const alive = channel.good && channel.trip > 0;
  say(li.querySelector("b"), alive ? shortTime(channel.mean) : "unknown");
  say(li.querySelector(".numbers span"), beats === null ? channel.kind : `${Math.round(beats)} heartbeats/s`);
  say(li.querySelector(".note"), channel.note);
}
