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
  showNow(...headline(), troubles(), status.health);
  showHolds();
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
setInterval(loadEvents, EVENTS_MS);
document.addEventListener("visibilitychange", loadDrills);

learnColours();
listen();
loadDrills();
loadEvents();
