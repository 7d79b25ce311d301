// --- the timeline: one period for the pools, the links and the events ---
/* global byId, changeRoute, dateTime, loadEvents, make, pairLoader, reconcile, route, routeWith, say, secondsOfInput, showDetails,
   showEventFilter, showLanes, showLinkPlots, showRecord, zoneName */
/* exported fixedPeriod, loadTimeline, nodeIndex, timelinePause */

const DEFAULT_PERIOD_S = 86400;
const SHORTEST_PERIOD_S = 10;
const LONGEST_PERIOD_S = 91 * 86400;

let shownPeriod = null; // in ms, on the node's clock, which may differ from the browser's
let shownRecord = null;

const nodeIndex = (name) => (name === status.health.nodes[0].name ? 0 : 1);

// Either `last`, or `from` and `to`.
function askedPeriod() {
  const [last, from, to] = ["last", "from", "to"].map((name) => Math.round(Number(route().params.get(name))));
  if (from > 0 && to > from) return { from, to };
  return { last: last > 0 ? Math.min(Math.max(last, SHORTEST_PERIOD_S), LONGEST_PERIOD_S) : DEFAULT_PERIOD_S };
}

const fixedPeriod = () => (shownPeriod ? { last: "", from: Math.floor(shownPeriod.fromMs / 1000), to: Math.ceil(shownPeriod.toMs / 1000) } : {});

// The time between two loads: about one pixel's worth. A fixed period changes only if the partner was missing.
function timelinePause() {
  const { last } = askedPeriod();
  return last ? Math.min(Math.max(last * 1.5, 2000), 30000) : shownRecord && !shownRecord.problems.length ? 60000 : 5000;
}

function showPeriod() {
  const { last } = askedPeriod();
  for (const link of byId("periods").children) {
    link.href = routeWith({ last: link.dataset.last, from: "", to: "" });
    link.setAttribute("aria-current", String(Number(link.dataset.last) === last));
  }
  if (!shownPeriod) return;
  say(byId("period-text"), `${dateTime(shownPeriod.fromMs)} to ${dateTime(shownPeriod.toMs)} ${zoneName()}`);
  if (byId("period-form").contains(document.activeElement)) return;
  byId("period-from").value = dateTime(shownPeriod.fromMs).replace(" ", "T");
  byId("period-to").value = dateTime(shownPeriod.toMs).replace(" ", "T");
}

const loadRecord = pairLoader((record, problem) => {
  if (route().view !== "timeline") return;
  shownRecord = record;
  say(byId("history-problem"), record ? record.problems.map((each) => `Note: ${each}.`).join(" ") : `The history is unknown: ${problem}`);
  if (record) shownPeriod = { fromMs: record.from_wall_us / 1000, toMs: Math.max(record.to_wall_us / 1000, record.from_wall_us / 1000 + 1000) };
  const only = route().params.get("pool");
  const pools = (record?.pools ?? []).filter((pool) => !only || pool.name === only);
  showPeriod();
  if (shownPeriod) showLanes(pools, shownPeriod);
  showRecord(pools);
  if (!record) say(byId("outages-note"), "The outages are unknown.");
  showDetails(record?.pools ?? []);
});

const loadLinks = pairLoader((reply) => route().view === "timeline" && showLinkPlots(reply?.nodes ?? [],
  reply && { fromMs: reply.from_wall_us / 1000, toMs: reply.to_wall_us / 1000 }));

function showChoices(select, all, names) {
  reconcile(select, ["", ...names], (name) => name, (name) => Object.assign(make("option", "", name || all), { value: name }), () => {});
}

function loadTimeline() {
  const { params } = route();
  showChoices(byId("timeline-pool"), "All pools", status.pools.map((pool) => pool.name));
  showChoices(byId("event-node"), "Both nodes", status.health.nodes.map((node) => node.name));
  byId("timeline-pool").value = params.get("pool") ?? "";
  byId("node-legend").replaceChildren(...status.health.nodes.map(({ name }, i) => make("span", "", make("span", `swatch node-${i}`), `served by ${name}`)));
  showEventFilter(params);
  showPeriod();
  const period = new URLSearchParams(askedPeriod());
  const points = Math.min(Math.max(Math.round(byId("time-axis").clientWidth / 200) * 100, 100), 600);
  return Promise.all([loadRecord(`history?${period}`), loadLinks(`links?${period}&points=${points}`), loadEvents(period)]);
}

// Scales the period around its middle, and shifts it by a part of its length.
function changePeriod(scale, shift) {
  if (!shownPeriod) return;
  const { from, to } = fixedPeriod();
  const length = Math.min(Math.max((to - from) * scale, SHORTEST_PERIOD_S), LONGEST_PERIOD_S);
  const end = Math.round((from + to + length) / 2 + shift * length);
  changeRoute(end * 1000 >= Date.now() ? { last: Math.round(length), from: "", to: "" } : { last: "", from: Math.round(end - length), to: end });
}

for (const button of byId("period-steps").children) {
  button.addEventListener("click", () => changePeriod(Number(button.dataset.scale), Number(button.dataset.shift)));
}
byId("timeline-pool").addEventListener("change", (event) => changeRoute({ pool: event.target.value }));
byId("period-form").addEventListener("submit", (event) => {
  event.preventDefault();
  const [from, to] = ["period-from", "period-to"].map((id) => secondsOfInput(byId(id).value));
  if (from > 0 && from < to) changeRoute({ last: "", from, to });
  else say(byId("history-problem"), "The period must begin before it ends.");
});
