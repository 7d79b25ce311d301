// The page of one node. Everything on it comes from one stream of events (/events): "status" is what `hapair status --json`
// prints, "decisions" the timeline, "away" that hapaird does not answer. What a decision rests on is asked for when it is opened.
"use strict";

const byId = (id) => document.getElementById(id);
const HISTORY_S = 120;
const STALE_MS = 3000;
const DRILLS_MS = 15000;
const FLEET_MS = 3000;
const NS_PER_MS = 1e6;

let greeting = { token: "", actions: false, fleet_pages: false, version: "" };
let status = null;
let lastEvent = 0;
let opensNext = 0; // a decision that this page asked for

// --- small helpers ---

// Writes only what changed: a screen reader hears of nothing else, and a selection stays.
function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}
function tone(element, value) {
  if (element.dataset.tone !== value) element.dataset.tone = value;
}
function make(tag, classes, ...children) {
  const element = document.createElement(tag);
  if (classes) element.className = classes;
  element.append(...children);
  return element;
}
function dot() {
  const element = make("span", "dot");
  element.setAttribute("aria-hidden", "true");
  return element;
}
// One element a key in `parent`, in this order; elements stay the same for as long as their key is there.
function reconcile(parent, items, keyOf, create, update) {
  const old = new Map([...parent.children].map((child) => [child.dataset.key, child]));
  let place = parent.firstElementChild;
  for (const [i, item] of items.entries()) {
    const key = String(keyOf(item, i));
    let element = old.get(key);
    old.delete(key);
    if (!element) {
      element = create(item);
      element.dataset.key = key;
    }
    if (element === place) place = place.nextElementSibling;
    else parent.insertBefore(element, place);
    update(element, item);
  }
  for (const gone of old.values()) gone.remove();
}

function duration(ns) {
  const s = Math.max(0, ns) / 1e9;
  if (s < 60) return `${Math.floor(s)} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min`;
  if (s < 86400) return `${Math.floor(s / 3600)} h ${Math.floor((s % 3600) / 60)} min`;
  return `${Math.floor(s / 86400)} d ${Math.floor((s % 86400) / 3600)} h`;
}
function shortTime(ns) {
  if (ns < 1e3) return `${ns.toFixed(0)} ns`;
  if (ns < 1e6) return `${(ns / 1e3).toFixed(ns < 1e5 ? 1 : 0)} µs`;
  return ns < 1e9 ? `${(ns / 1e6).toFixed(ns < 1e7 ? 1 : 0)} ms` : `${(ns / 1e9).toFixed(1)} s`;
}
const listed = (words) => (words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`);

// --- words and tones ---

const VERDICTS = {
  alive: ["is healthy", "good"],
  unknown: ["is in an unknown state", "wary"],
  unproven: ["answers, but is not authenticated", "wary"],
  "storage-stalled": ["is up, but its storage is stalled", "bad"],
  "agent-hung": ["is up, but its hapaird is not responding", "bad"],
  hung: ["is hung", "bad"],
  rebooted: ["is booting", "wary"],
  "ccm-restarted": ["has restarted its ccmd", "wary"],
  leaving: ["is shutting down", "wary"],
  panicked: ["had a kernel panic", "bad"],
  "ccm-gone": ["is up, but its ccmd is not running", "bad"],
  "interconnect-lost": ["is up, but all rails are down", "bad"],
  unreachable: ["is unreachable", "bad"],
};
// Nothing comes that the partner proves to be its own.
const UNSEEN = ["unknown", "unproven", "hung", "ccm-gone", "interconnect-lost", "unreachable"];
const verdictOf = (word) => VERDICTS[word] || [`is ${word}`, "wary"];
const PHASES = ["early", "root", "awaiting-giveback", "storage-starting", "storage-active"];
const PHASE_WORDS = {
  early: "in the initramfs",
  root: "system started, no pool served yet",
  "awaiting-giveback": "up, serving no pool",
  "storage-starting": "starting its pools",
  "storage-active": "up",
  "storage-stopping": "stopping its pools",
  "shutting-down": "shutting down",
  panicked: "writing a crash dump",
};
const POOL_WORDS = {
  probing: "probing", unsettled: "owner unknown", asking: "asking the partner", elsewhere: "served",
  requesting: "release requested", claiming: "claiming", fencing: "confirming that the partner is down", acquiring: "taking over",
  starting: "starting", serving: "served", stopping: "stopping", releasing: "releasing", released: "released to the partner",
  failed: "failed",
};
const HERE = ["claiming", "fencing", "acquiring", "starting", "serving", "stopping", "releasing", "failed"];
const TAKING = ["claiming", "fencing", "acquiring", "starting"];
const SETTLED = ["serving", "elsewhere"];

function nodeTone(state) {
  if (state === "serving" || state === "standby") return "good";
  return ["failed", "offline", "isolated"].includes(state) ? "bad" : "wary";
}
// Where a pool is shown: with its owner, or with who is taking it.
function nodeOf(pool) {
  if (HERE.includes(pool.state)) return status.node;
  return pool.owner || pool.home;
}
// A pool keeps running on a partner whose hapaird or links are down, although it cannot report that.
function partnerServes(pool) {
  if (pool.partner_state) return pool.partner_state === "serving";
  return !["unreachable", "hung", "rebooted", "panicked", "unknown"].includes(status.partner_status.verdict);
}
const movesOnPartner = (pool) => pool.state === "elsewhere" && HERE.includes(pool.partner_state) && !["serving", "failed"].includes(pool.partner_state);
function poolTone(pool) {
  if (pool.state === "failed" || pool.failed_here) return "bad";
  if (movesOnPartner(pool)) return "wary";
  if (pool.state === "elsewhere") return partnerServes(pool) ? "good" : "bad";
  return pool.state === "serving" ? "good" : "wary";
}
function poolWord(pool) {
  if (movesOnPartner(pool)) return POOL_WORDS[pool.partner_state];
  if (pool.state === "elsewhere" && !partnerServes(pool)) return pool.partner_state ? "not served" : "not known to be served";
  return POOL_WORDS[pool.state] || pool.state;
}

// --- the first card: one sentence, and what to do ---

function troubles() {
  const out = [];
  const add = (kind, title, text) => text && out.push({ kind, title, text });
  add("bad", "To do", status.to_do);
  for (const pool of status.pools) {
    if (pool.state === "failed" || pool.failed_here) add("bad", pool.name, pool.reason);
  }
  const ccm = status.ccm || { running: false, problem: "", early_boot_problems: [], networks: [] };
  if (!ccm.running) add("bad", "Connection manager", ccm.problem || "ccmd is not running on this node; run: systemctl status ccmd");
  for (const text of [...status.mailbox_troubles, ...status.quorum_troubles]) add("bad", "Arbiter", text);
  if (status.configuration_differs) {
    add("bad", "Configuration", `the arbiter or pools differ on ${status.partner}; compare the two files`);
  }
  const words = {
    takeover: "automatic takeover is disabled", giveback: "automatic giveback is disabled",
    maintenance: "maintenance is active", "partner-maintenance": "the partner is in maintenance, so automatic takeover is off",
  };
  for (const held of status.inhibitions) {
    const until = held.left_ns === null ? "with no time limit" : `for another ${duration(held.left_ns)}`;
    add("wary", "Disabled", `${words[held.what] || held.what} on ${status.node}, ${until} (${held.by}: ${held.reason})`);
  }
  for (const device of status.fence_health) {
    add(device.needs_repair ? "bad" : "wary", `Fence device ${device.name}`, device.problem && `${device.health}: ${device.problem}`);
  }
  const fence = status.last_fence;
  if (fence && fence.result !== "confirmed") add("bad", "Last fence", `${fence.result} by ${fence.device}: ${fence.reason}`);
  if (ccm.watchdog && ccm.watchdog.problem) add("wary", "Watchdog", ccm.watchdog.problem);
  for (const text of ccm.early_boot_problems) add("wary", "Early boot", text);
  if (status.local_health && status.local_health.factor > 1) {
    add("wary", "This node is overloaded", `${status.local_health.fact}; heartbeat timeouts are multiplied by ${status.local_health.factor}`);
  }
  return out;
}

function headline() {
  const [word, verdictTone] = verdictOf(status.partner_status.verdict);
  const moving = status.pools.filter((pool) => movesOnPartner(pool) || (!SETTLED.includes(pool.state) && pool.state !== "failed"));
  const unserved = status.pools.filter((pool) => pool.state === "elsewhere" && !partnerServes(pool));
  const failed = status.pools.filter((pool) => pool.state === "failed" || (pool.failed_here && pool.state === "released"));
  const served = [status.node, status.partner].sort().map((node) => {
    const names = status.pools.filter((pool) => nodeOf(pool) === node && poolTone(pool) === "good").map((pool) => pool.name);
    return names.length ? `${node} serves ${listed(names)}` : "";
  }).filter(Boolean);
  const away = status.pools.filter((pool) => SETTLED.includes(pool.state) && nodeOf(pool) !== pool.home);
  const detail = served.length ? `${listed(served)}.` : "";
  const partner = `${status.partner} ${word}`;
  const taken = moving.filter((pool) => TAKING.includes(pool.state) && pool.home !== status.node);
  if (failed.length) return ["bad", `${listed(failed.map((pool) => pool.name))} failed on ${status.node}`, detail];
  if (moving.length) {
    const steps = moving.map((pool) => `${pool.name}: ${poolWord(pool)}`).join("; ");
    const names = (pools) => listed(pools.map((pool) => pool.name));
    const what = taken.length ? `${status.node} is taking over ${names(taken)}` : `${names(moving)} ${moving.length > 1 ? "are" : "is"} in transition`;
    return [verdictTone === "bad" ? "bad" : "wary", verdictTone === "good" ? what : `${partner}. ${what}`, `${steps}. ${detail}`];
  }
  if (verdictTone !== "good") return [verdictTone, partner, detail];
  if (unserved.length) return ["bad", `No node serves ${listed(unserved.map((pool) => pool.name))}`, detail];
  if (away.length) {
    return ["wary", `Both nodes are healthy, but ${listed(away.map((pool) => pool.name))} ${away.length > 1 ? "are" : "is"} away from home`, detail];
  }
  return ["good", "The pair is healthy", detail];
}

function drawIcon(value) {
  const colour = { good: "%23198a5f", wary: "%23d08700", bad: "%23cc3327" }[value] || "%23808890";
  const icon = `data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'><circle cx='8' cy='8' r='6' fill='${colour}'/></svg>`;
  if (byId("icon").getAttribute("href") !== icon) byId("icon").setAttribute("href", icon);
}

function showNow(value, head, detail, items) {
  tone(byId("now"), value);
  say(byId("headline"), head.replace(/(?<=\w)-(?=\w)/g, "\u2011")); // a name is not broken
  say(byId("detail"), detail);
  reconcile(byId("todo"), items, (item, i) => `${i} ${item.title}`, () => make("li", "", make("b"), " ", make("span")), (li, item) => {
    tone(li, item.kind);
    say(li.firstChild, `${item.title}:`);
    say(li.lastChild, item.text);
  });
  drawIcon(value);
  const title = `${status ? `${status.node}: ` : ""}${head} · hapair`;
  if (document.title !== title) document.title = title;
}

// --- nodes and pools ---

function createNode() {
  const phases = make("ol", "phases", ...PHASES.map(() => make("li")));
  phases.setAttribute("aria-hidden", "true");
  const word = make("span", "word", dot(), make("span", "state"));
  return make("article", "card", make("div", "node-head", make("h2"), word, make("span", "dim")), phases, make("p", "phase"), make("ul", "pools"));
}

function showNode(card, node) {
  say(card.querySelector("h2"), node.name);
  tone(card, node.tone);
  say(card.querySelector(".state"), node.word);
  say(card.querySelector(".node-head .dim"), node.note);
  const reached = PHASES.indexOf(node.phase);
  card.querySelector(".phases").hidden = !node.booting;
  card.querySelectorAll(".phases li").forEach((li, i) => li.classList.toggle("reached", i <= reached));
  say(card.querySelector(".phase"), `${node.stale ? "Last seen" : "Node"}: ${PHASE_WORDS[node.phase] || node.phase || "unknown"}`);
  const pools = status.pools.filter((pool) => nodeOf(pool) === node.name);
  reconcile(card.querySelector(".pools"), pools, (pool) => pool.name, createPool, showPool);
}

function createPool(pool) {
  const button = make("button");
  button.type = "button";
  button.addEventListener("click", () => askToMove(pool.name));
  const word = make("span", "word", dot(), make("span", "state"));
  return make("li", "pool", make("div", "pool-head", make("h3", "", pool.name), word, button), make("p", "facts"), make("p", "reason"), make("ul", "resources"));
}

function showPool(li, pool) {
  tone(li, poolTone(pool));
  say(li.querySelector(".state"), poolWord(pool));
  li.querySelector(".word").classList.toggle("busy", !SETTLED.includes(pool.state) && pool.state !== "failed");
  const facts = [nodeOf(pool) === pool.home ? "at home" : `home is ${pool.home}`];
  if (pool.since_ns > 0) facts.push(`for ${duration(status.now_ns - pool.since_ns)}`);
  if (pool.giveback_due_ns !== null) facts.push(`giveback in ${duration(pool.giveback_due_ns - status.now_ns)}`);
  if (pool.leased) facts.push("under a lease");
  if (pool.expiry_ns !== null) facts.push(`the partner's lease expires in ${duration(pool.expiry_ns - status.now_ns)}`);
  facts.push(`epoch ${pool.epoch}`);
  say(li.querySelector(".facts"), facts.join(" · "));
  say(li.querySelector(".reason"), poolTone(pool) === "good" ? "" : pool.reason);
  const button = li.querySelector("button");
  const move = moveOf(pool);
  button.hidden = !greeting.actions || !move;
  if (move) say(button, move.label);
  // Of a pool that is elsewhere nothing runs here, and that is no news.
  const shown = HERE.includes(pool.state) ? pool.resources : [];
  reconcile(li.querySelector(".resources"), shown, (resource) => resource.name, () => make("li", "", dot(), make("span")), (item, resource) => {
    const tones = { running: "good", failed: "bad", stopped: "none", unknown: "none" };
    tone(item, tones[resource.state] || "wary");
    item.classList.toggle("busy", resource.state === "starting" || resource.state === "stopping");
    say(item.lastChild, resource.state === "running" ? resource.name : `${resource.name} ${resource.state}`);
  });
}

function showNodes() {
  const partner = status.partner_status;
  const [word, partnerTone] = verdictOf(partner.verdict);
  const reported = partnerTone === "good" && partner.node_state;
  const nodes = [
    { name: status.node, tone: nodeTone(status.state), word: status.state.replaceAll("-", " "), note: "this node", phase: status.ccm ? status.ccm.phase : "" },
    {
      name: status.partner, tone: reported ? nodeTone(reported) : partnerTone, word: reported ? reported.replaceAll("-", " ") : word,
      note: "partner", phase: partner.phase, stale: UNSEEN.includes(partner.verdict), booting: partner.verdict === "rebooted",
    },
  ].sort((a, b) => (a.name < b.name ? -1 : 1)); // the same order on both nodes' pages
  reconcile(byId("nodes"), nodes, (node) => node.name, createNode, showNode);
}

// --- plots ---

const histories = new Map();
function remember(name, value, now_ns = status.now_ns) {
  if (!histories.has(name)) histories.set(name, []);
  const history = histories.get(name);
  const now = now_ns / 1e9;
  if (history.length && history.at(-1)[0] > now) history.length = 0; // another boot's clock
  // A point a second, as the history that came with the page has them; the newest one moves until it is that old.
  if (history.length > 1 && now - history.at(-2)[0] < 1) history.pop();
  history.push([now, value]);
  while (history[0][0] < now - HISTORY_S - 1) history.shift();
  return history;
}

const colours = {};
function learnColours() {
  const style = getComputedStyle(document.documentElement);
  for (const name of ["line", "blue", "bad", "good", "dim"]) colours[name] = style.getPropertyValue(`--${name}`).trim();
}
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", learnColours);

// `top`: the value at the upper edge. A sample that is null is a gap. `limit`: a dashed line there.
function plot(canvas, history, top, colour, limit) {
  const width = canvas.clientWidth;
  const height = canvas.clientHeight;
  const ratio = devicePixelRatio || 1;
  if (!width || document.hidden) return;
  if (canvas.width !== Math.round(width * ratio)) canvas.width = Math.round(width * ratio);
  if (canvas.height !== Math.round(height * ratio)) canvas.height = Math.round(height * ratio);
  const pen = canvas.getContext("2d");
  pen.setTransform(ratio, 0, 0, ratio, 0, 0);
  pen.clearRect(0, 0, width, height);
  const now = history.at(-1)[0];
  const x = (t) => width - ((now - t) / HISTORY_S) * width;
  const y = (value) => height - 1.5 - (Math.min(value, top) / top) * (height - 5);
  pen.lineWidth = 1;
  pen.strokeStyle = colours.line;
  pen.beginPath();
  for (let t = 30; t < HISTORY_S; t += 30) {
    pen.moveTo(x(now - t), 0);
    pen.lineTo(x(now - t), height);
  }
  pen.moveTo(0, height - 0.5);
  pen.lineTo(width, height - 0.5);
  pen.stroke();
  if (limit) {
    pen.strokeStyle = colours.bad;
    pen.setLineDash([4, 4]);
    pen.beginPath();
    pen.moveTo(0, y(limit));
    pen.lineTo(width, y(limit));
    pen.stroke();
    pen.setLineDash([]);
  }
  pen.lineJoin = "round";
  pen.lineWidth = 1.75;
  pen.strokeStyle = pen.fillStyle = colour;
  let from = 0;
  while (from < history.length) {
    if (history[from][1] === null) {
      from += 1;
      continue;
    }
    let to = from;
    while (to < history.length && history[to][1] !== null) to += 1;
    const part = history.slice(from, to);
    pen.beginPath();
    part.forEach(([t, value], i) => (i ? pen.lineTo(x(t), y(value)) : pen.moveTo(x(t), y(value))));
    pen.stroke();
    pen.lineTo(x(part.at(-1)[0]), height);
    pen.lineTo(x(part[0][0]), height);
    pen.globalAlpha = 0.12;
    pen.fill();
    pen.globalAlpha = 1;
    from = to;
  }
}

// --- verdict and ways to the partner ---

function showVerdict() {
  const partner = status.partner_status;
  const [word, value] = verdictOf(partner.verdict);
  tone(byId("verdict"), value);
  say(byId("verdict-word"), `${status.partner} ${word}`);
  say(byId("verdict-since"), partner.since_ns > 0 ? `${partner.verdict} for ${duration(status.now_ns - partner.since_ns)}` : partner.verdict);
  const history = remember("suspicion", partner.suspicion);
  plot(byId("suspicion"), history, 1.3, partner.suspicion >= 1 ? colours.bad : colours.blue, 1);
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
  const canvas = make("canvas", "plot");
  canvas.setAttribute("role", "img");
  const word = make("span", "word", dot(), make("span", "state"));
  const numbers = make("div", "numbers", make("b"), make("span"));
  return make("li", "", make("div", "", make("div", "name"), word), canvas, numbers, make("p", "note"));
}

function showChannel(li, channel) {
  tone(li, channel.good ? "good" : "bad");
  say(li.querySelector(".name"), channel.name);
  say(li.querySelector(".state"), channel.state === "beats" ? "active" : channel.state);
  li.title = channel.kind;
  const beats = rate(channel.key, channel.beats);
  const alive = channel.good && channel.trip > 0;
  say(li.querySelector("b"), alive ? shortTime(channel.mean) : "\u2013");
  say(li.querySelector(".numbers span"), beats === null ? channel.kind : `${Math.round(beats)} heartbeats/s`);
  say(li.querySelector(".note"), channel.note);
  const history = remember(channel.key, alive ? channel.trip : null);
  const highest = history.map((sample) => sample[1] || 0).sort((a, b) => a - b)[Math.floor(history.length * 0.98)];
  const canvas = li.querySelector("canvas");
  plot(canvas, history, Math.max(highest * 1.3, 1), colours.blue);
  const label = `Round trip of ${channel.name} over the last two minutes`;
  if (canvas.getAttribute("aria-label") !== label) canvas.setAttribute("aria-label", label);
}

// --- decisions ---

function createDecision(decision) {
  const summary = make("summary", "", dot(), make("time"), make("span", "text"), make("span", "took"));
  const why = make("div", "why");
  why.tabIndex = 0; // it may scroll
  why.setAttribute("role", "region");
  why.setAttribute("aria-label", `Why: decision ${decision.decision}`);
  const details = make("details", "", summary, why);
  details.addEventListener("toggle", () => details.open && loadWhy(details, decision.decision));
  return make("li", "", details);
}

function showDecision(li, decision) {
  const details = li.firstChild;
  const when = new Date(decision.wall_us / 1000);
  const time = li.querySelector("time");
  tone(details.firstChild, { error: "bad", warning: "wary" }[decision.severity] || "good");
  const today = when.toDateString() === new Date().toDateString();
  say(time, today ? when.toLocaleTimeString([], { hour12: false }) : when.toLocaleDateString([], { day: "numeric", month: "short" }));
  time.dateTime = when.toISOString();
  time.title = `decision ${decision.decision}, ${when.toLocaleString()}`;
  say(li.querySelector(".text"), decision.text);
  say(li.querySelector(".took"), decision.took_ms >= 1 ? shortTime(decision.took_ms * NS_PER_MS) : "");
  if (decision.decision === opensNext) {
    opensNext = 0;
    details.open = true;
  } else if (details.open && details.dataset.steps !== String(decision.steps)) {
    loadWhy(details, decision.decision);
  }
  details.dataset.steps = decision.steps;
}

async function loadWhy(details, number) {
  const place = details.querySelector(".why");
  try {
    const answer = await fetch(`api/why/${number}`);
    const why = await answer.json();
    if (!answer.ok) throw new Error(why.error);
    place.replaceChildren(timeline(why));
  } catch (error) {
    place.replaceChildren(make("p", "dim", `Cannot load this decision: ${error.message}`));
  }
}

function timeline(why) {
  const first = why.records[0].when_ns;
  const whole = Math.max(1, why.records.at(-1).when_ns - first);
  const head = make("tr", "", ...["ms", "", "link or step", "event"].map((text) => {
    const th = make(text ? "th" : "td", "", text);
    if (text) th.scope = "col";
    return th;
  }));
  const body = make("tbody");
  for (const record of why.records) {
    const channel = record.fields.channel || "";
    const text = channel && record.text.startsWith(`${channel}: `) ? record.text.slice(channel.length + 2) : record.text;
    const mark = make("i");
    mark.style.left = `${((record.when_ns - first) / whole) * 96}%`;
    const row = make("tr", "", make("td", "", `+${((record.when_ns - first) / NS_PER_MS).toFixed(1)}`), make("td", "", make("div", "track", mark)),
      make("td", "", channel || record.kind), make("td", "", text));
    tone(row, { error: "bad", warning: "wary" }[record.severity] || "none");
    body.append(row);
  }
  const caption = `Decision ${why.decision} of ${why.node} (hapair why ${why.decision})`;
  return make("table", "", make("caption", "", caption), make("thead", "", head), body);
}

function showDecisions(decisions) {
  byId("no-decisions").hidden = decisions.length > 0;
  reconcile(byId("decision-list"), decisions, (decision) => decision.decision, createDecision, showDecision);
}

// --- drills: a report opens as a page of its own ---

function createDrill(drill) {
  const link = make("a", "", drill.fault.replaceAll("-", " "));
  link.href = `drills/${drill.drill}`;
  link.target = "_blank";
  link.rel = "noopener";
  return make("li", "", dot(), make("time"), link, make("span", "dim"));
}

function showDrill(li, drill) {
  const when = new Date(drill.began_wall_us / 1000);
  const time = li.querySelector("time");
  tone(li, drill.ok ? "good" : "bad");
  say(time, when.toLocaleString([], { dateStyle: "medium", timeStyle: "short" }));
  time.dateTime = when.toISOString();
  const facts = [drill.ok ? "as expected" : "not as expected"];
  if (drill.verdict_ms !== null) facts.push(`detected after ${shortTime(drill.verdict_ms * NS_PER_MS)}`);
  if (drill.outage_ms !== null) facts.push(drill.outage_ms > 0 ? `client outage of ${shortTime(drill.outage_ms * NS_PER_MS)}` : "no client outage");
  say(li.lastChild, facts.join(" · "));
}

async function loadDrills() {
  if (document.hidden) return;
  const answer = await fetch("api/drills").catch(() => null);
  if (!answer?.ok) return;
  const drills = await answer.json();
  byId("no-drills").hidden = drills.length > 0;
  reconcile(byId("drill-list"), drills, (drill) => drill.drill, createDrill, showDrill);
}

// --- the fleet, where this node is in one ---

function fleetTone(node) {
  if (node.lost || node.conflict) return "bad";
  return nodeTone(node.state);
}

function showFleet(event) {
  if (!greeting.fleet_pages) drawFleet(JSON.parse(event.data), "reported through Corosync");
}

// The nodes whose pages the configuration names: this node's page asks theirs.
async function loadFleet() {
  if (document.hidden || !greeting.fleet_pages) return;
  const answer = await fetch("api/fleet-pages").catch(() => null);
  if (!answer?.ok) return;
  const rows = await answer.json();
  const nodes = rows.map((row) => (row.problem ? { pair: "", node: new URL(row.page).hostname, state: row.problem, pools: [], ...row, lost: true } : row));
  const attention = nodes.filter((node) => node.problem || node.to_do).map((node) => `${node.node}: ${node.problem || node.to_do}`);
  drawFleet({ on: true, nodes, attention, problem: "" }, "reported by their dashboards");
}

function drawFleet(fleet, source) {
  byId("fleet").hidden = !fleet.on;
  if (!fleet.on) return;
  const pairs = new Set(fleet.nodes.map((node) => node.pair).filter(Boolean)).size;
  say(byId("fleet-facts"), fleet.problem || `${fleet.nodes.length} nodes in ${pairs} ${pairs === 1 ? "pair" : "pairs"}, ${source}`);
  reconcile(byId("fleet-attention"), fleet.attention, (text, i) => i, () => make("li"), (li, text) => {
    tone(li, "bad");
    say(li, text);
  });
  const create = (node) => {
    const name = make(node.page ? "a" : "b");
    if (node.page) name.href = node.page;
    return make("li", "", name, make("span", "word", dot(), make("span")), make("span", "dim"));
  };
  reconcile(byId("fleet-nodes"), fleet.nodes, (node) => node.page || `${node.pair} ${node.node}`, create, (li, node) => {
    tone(li, fleetTone(node));
    say(li.children[0], node.pair ? `${node.pair} · ${node.node}` : node.node);
    say(li.children[1].lastChild, node.lost ? "lost" : node.state.replaceAll("-", " "));
    const served = node.pools.filter((pool) => pool.state === "serving").map((pool) => pool.name);
    say(li.children[2], served.length ? `${node.lost ? "served" : "serves"} ${listed(served)}` : "serves no pool");
  });
}

// --- acting ---

// What the button of a pool does; nothing while it moves.
function moveOf(pool) {
  if (pool.state === "elsewhere") return { path: "takeover", from: status.partner, to: status.node, label: `Take over on ${status.node}` };
  if (pool.state === "serving" && pool.home === status.partner) {
    return { path: "giveback", from: status.node, to: status.partner, label: `Give back to ${status.partner}` };
  }
  return null;
}

async function askToMove(name) {
  const pool = status.pools.find((each) => each.name === name);
  const move = pool && moveOf(pool);
  if (!move) return;
  const dialog = byId("confirm");
  say(byId("confirm-title"), `${move.path === "takeover" ? "Take over" : "Give back"} ${name}?`);
  const later = move.path === "takeover" && pool.home === status.partner ? ` Unless automatic giveback is disabled, it returns to ${move.from} shortly afterwards.` : "";
  say(byId("confirm-text"), `${name} stops on ${move.from} and starts on ${move.to}. Its clients will see a short outage.${later}`);
  say(byId("confirm-yes"), move.label);
  dialog.returnValue = "";
  dialog.showModal();
  await new Promise((done) => dialog.addEventListener("close", done, { once: true }));
  if (dialog.returnValue !== "confirm") return;
  const answer = byId("answer");
  try {
    const response = await fetch(`api/${move.path}`, {
      method: "POST", headers: { "Content-Type": "application/json", "X-Hapair-Token": greeting.token }, body: JSON.stringify({ pools: [name] }),
    });
    const reply = await response.json();
    const accepted = response.ok && reply.accepted;
    tone(answer, accepted ? "blue" : "bad");
    say(answer, accepted ? `${move.label}: started, decision ${reply.decision}.` : `Refused: ${reply.reason || reply.error}`);
    if (accepted) opensNext = reply.decision;
  } catch (error) {
    tone(answer, "bad");
    say(answer, `No answer (${error.message}). Check the pool's state before you try again.`);
  }
  const text = answer.textContent;
  setTimeout(() => answer.textContent === text && say(answer, ""), 20000);
}

// --- the stream ---

function heard() {
  lastEvent = Date.now();
  document.body.classList.remove("stale");
  tone(byId("link"), "good");
  say(byId("link-text"), "live");
}

function showStatus(event) {
  heard();
  status = JSON.parse(event.data);
  say(byId("pair"), `pair ${status.pair}, seen by ${status.node}`);
  const up = duration(status.now_ns - status.started_ns);
  say(byId("footer"), `hapaird ${status.version} on ${status.node}, up ${up}. In a terminal, use hapair status, hapair why, hapair rails.`);
  showNow(...headline(), troubles());
  showNodes();
  showVerdict();
  reconcile(byId("channel-list"), status.ccm ? channelsOf(status.ccm) : [], (channel) => channel.key, createChannel, showChannel);
}

function showAway(event) {
  heard();
  document.body.classList.add("stale");
  const where = status ? ` on ${status.node}` : "";
  const items = [{ kind: "bad", title: "To do", text: JSON.parse(event.data).error }];
  showNow("bad", `hapaird${where} does not answer`, "The last known state is shown below.", items);
}

// What was seen before this page was opened, or while it had no connection.
function showHistory(event) {
  histories.clear();
  for (const sample of JSON.parse(event.data)) {
    remember("suspicion", sample.suspicion, sample.now_ns);
    for (const [name, trip] of Object.entries(sample.round_trips_ns)) remember(name, trip, sample.now_ns);
  }
}

function listen() {
  const source = new EventSource("events");
  source.addEventListener("greeting", (event) => {
    greeting = JSON.parse(event.data);
    loadFleet();
  });
  source.addEventListener("history", showHistory);
  source.addEventListener("status", showStatus);
  source.addEventListener("decisions", (event) => showDecisions(JSON.parse(event.data)));
  source.addEventListener("fleet", showFleet);
  source.addEventListener("away", showAway);
  source.addEventListener("error", () => {
    // The browser tries again by itself, but not after an answer that is no stream.
    if (source.readyState === EventSource.CLOSED) setTimeout(listen, 3000);
  });
}

setInterval(() => {
  if (Date.now() - lastEvent < STALE_MS) return;
  document.body.classList.add("stale");
  // The last headline may be untrue by now.
  showNow("bad", `No connection to ${status ? status.node : "this node"}`, status ? "The state shown below is out of date." : "",
    [{ kind: "bad", title: "To do", text: "check that this node is up, or open the partner's dashboard; this page reconnects automatically" }]);
  tone(byId("link"), "bad");
  say(byId("link-text"), lastEvent ? `no update for ${duration((Date.now() - lastEvent) * NS_PER_MS)}` : "no connection");
}, 1000);

setInterval(loadDrills, DRILLS_MS);
setInterval(loadFleet, FLEET_MS);
document.addEventListener("visibilitychange", loadDrills);

learnColours();
listen();
loadDrills();
