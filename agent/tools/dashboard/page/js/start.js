// --- polling, and the choice of the view ---
/* eslint no-redeclare: ["error", { builtinGlobals: false }] -- state.js declares its own status */
/* global DRILLS_MS, FLEET_MS, NS_PER_MS, NoAnswer, STALE_MS, byId, channelsOf, createChannel, duration, headline, lastEvent:writable, loadAges,
   loadDecisions, loadDrills, loadFleet, loadPoolPage, loadSession, loadTimeline, needsLogin, reconcile, request, route, say,
   setLocalTime, showChannel, showHolds, showNodes, showNow, showPoolHead, showVerdict, status:writable, timelinePause, tone, troubles,
   usesLocalTime, zoneName */

const STATUS_MS = 500;
const STATUS_TIMEOUT_MS = 8000; // longer than the dashboard waits for hapaird
const POOL_PAGE_MS = 2000;
const AGES_MS = 60000;

const pause = (ms) => new Promise((done) => setTimeout(done, ms));
let hasSession = false;
const loaded = new Map(); // by task: when it last began, and for what

// Runs a task if its subject has changed, or its time has passed.
function whenDue(task, ms, subject = "") {
  const last = loaded.get(task);
  if (last?.subject === subject && Date.now() - last.at < ms) return;
  loaded.set(task, { subject, at: Date.now() });
  task(last?.subject !== subject);
}

function loadView() {
  if (!status || needsLogin() || document.hidden) return;
  const { view } = route();
  if (view === "timeline") return whenDue(loadTimeline, timelinePause(), location.hash);
  whenDue(loadAges, AGES_MS, status.health.pools.map((pool) => `${pool.state} ${pool.node}`).join() + status.partner_status.verdict);
  if (view === "pool") return whenDue(loadPoolPage, POOL_PAGE_MS, location.hash);
  whenDue(loadDecisions, DRILLS_MS, status.tally.last_record);
  whenDue(loadDrills, DRILLS_MS);
  whenDue(loadFleet, FLEET_MS);
}

function showLink(kind, text) {
  document.body.classList.toggle("stale", kind !== "good");
  tone(byId("link"), kind);
  say(byId("link-text"), text);
}

function showStatus() {
  say(byId("pair"), `pair ${status.pair}, seen by ${status.node}`);
  say(byId("footer"), `hapaird ${status.version} on ${status.node}, up ${duration(status.now_ns - status.started_ns)}. Times are in ${zoneName()}.`);
  showNow(...headline(), troubles(), status.health);
  showHolds();
  showNodes();
  showVerdict();
  reconcile(byId("channel-list"), status.ccm ? channelsOf(status.ccm) : [], (channel) => channel.key, createChannel, showChannel);
  if (route().view === "pool") showPoolHead();
}

function showAway({ error, last, age_ms: ageMs }) {
  status = last ?? status;
  if (status) showStatus();
  showLink("bad", "hapaird does not answer");
  const detail = last ? `The pair's state is unknown. The last known state, from ${duration(ageMs * NS_PER_MS)} ago, is shown below.` : "The pair's state is unknown.";
  showNow("bad", `hapaird${status ? ` on ${status.node}` : ""} does not answer`, detail, [{ kind: "bad", title: "To do", text: error }]);
}

// A request that times out is aborted, so the next one makes a new connection.
async function poll() {
  const [session, { code, data }] = await Promise.all([hasSession || loadSession(), request("status", { timeoutMs: STATUS_TIMEOUT_MS })]);
  hasSession = session;
  if (!hasSession) return;
  if (code !== 200 && code !== 503) return;
  lastEvent = Date.now();
  if (code === 503) {
    showAway(data);
  } else {
    status = data;
    showLink("good", "live");
    showStatus();
  }
  loadView();
}

// The last headline may be untrue by now.
function showSilence() {
  if (Date.now() - (lastEvent || performance.timeOrigin) < STALE_MS || needsLogin()) return;
  showLink("bad", lastEvent ? `no update for ${duration((Date.now() - lastEvent) * NS_PER_MS)}` : "no connection");
  showNow("bad", `No answer from ${status ? status.node : "this node"}`, `The pair's state is unknown.${status ? " What is shown below is out of date." : ""}`,
    [{ kind: "bad", title: "To do", text: "check that this node is up, or open the partner's dashboard; this page keeps trying" }]);
}

let shownPath = null;
function showView() {
  const { view, pool } = route();
  document.body.dataset.view = view;
  for (const link of byId("views").children) link.setAttribute("aria-current", link.dataset.view === view ? "page" : "false");
  if (view !== "timeline") byId("details").close();
  if (shownPath !== null && shownPath !== `${view} ${pool}`) {
    loaded.clear();
    byId("main").focus();
    scrollTo(0, 0);
  }
  shownPath = `${view} ${pool}`;
  if (status && view === "pool") showPoolHead();
  loadView();
}

function redraw() {
  loaded.clear();
  loadView();
}

let drawnWidth = innerWidth;
addEventListener("resize", () => {
  if (drawnWidth !== innerWidth) loaded.clear();
  drawnWidth = innerWidth;
});
addEventListener("hashchange", showView);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redraw);
byId("skip").addEventListener("click", () => byId("main").focus());
byId("zone").value = usesLocalTime() ? "local" : "utc";
byId("zone").addEventListener("change", (event) => {
  setLocalTime(event.target.value === "local");
  redraw();
});
setInterval(showSilence, 1000);
showView();

(async () => {
  while (!needsLogin()) {
    await poll().catch((error) => {
      hasSession = false; // the dashboard may return with other settings
      if (!(error instanceof NoAnswer)) reportError(error);
    });
    await pause(STATUS_MS);
  }
})();
