// --- both nodes' events, newest first ---
/* global byId, changeRoute, make, openDecision, pairLoader, reconcile, route, say, severityTone, showTime, tone */
/* exported loadEvents, showEventFilter */

const EVENT_COUNTS = [100, 1000, 4000];
const SEARCH_DELAY_MS = 250;

const eventCount = () => EVENT_COUNTS.find((count) => String(count) === route().params.get("count")) ?? EVENT_COUNTS[0];

function createEvent(event) {
  const why = event.decision ? Object.assign(make("button", "plain", `why ${event.decision}`), { type: "button", onclick: () => openDecision(event.node, event.decision) }) : "";
  const severity = severityTone(event.severity) === "none" ? "" : `${event.severity}: `;
  const li = make("li", "", make("time"), make("b", "", event.node), make("span", "", severity + event.text), why);
  tone(li, severityTone(event.severity));
  return li;
}

const loadEventList = pairLoader((reply, problem) => {
  // Beyond the count, only one node's events might be left.
  const events = (reply?.events ?? []).reverse().slice(0, eventCount());
  const more = Boolean(reply && (reply.more || reply.events.length > events.length));
  const note = !reply ? `The events are unknown: ${problem}` : events.length ? `${more ? "The newest " : ""}${events.length} ${events.length === 1 ? "event" : "events"}.` : "No event matches.";
  say(byId("events-note"), reply?.problem ? `${note} Note: ${reply.problem}` : note);
  byId("more-events").hidden = !more || eventCount() === EVENT_COUNTS.at(-1);
  const seen = new Map();
  const keyOf = (event) => {
    const key = `${event.node} ${event.when_ns} ${event.text}`;
    seen.set(key, (seen.get(key) ?? 0) + 1);
    return `${key} ${seen.get(key)}`;
  };
  reconcile(byId("event-list"), events, keyOf, createEvent, (li, event) => showTime(li.firstChild, event.wall_us));
});

function loadEvents(period) {
  const filters = [...route().params].filter(([name]) => ["text", "pool", "node", "problems"].includes(name));
  return loadEventList(`events?${period}&count=${eventCount()}&${new URLSearchParams(filters)}`);
}

function showEventFilter(params) {
  if (document.activeElement !== byId("event-text")) byId("event-text").value = params.get("text") ?? "";
  byId("event-node").value = params.get("node") ?? "";
  byId("event-problems").checked = params.has("problems");
}

let searchTimer = 0;
byId("event-text").addEventListener("input", (event) => {
  clearTimeout(searchTimer);
  searchTimer = setTimeout(() => route().view === "timeline" && changeRoute({ text: event.target.value }, true), SEARCH_DELAY_MS);
});
byId("event-node").addEventListener("change", (event) => changeRoute({ node: event.target.value }));
byId("event-problems").addEventListener("change", (event) => changeRoute({ problems: event.target.checked && "1" }));
byId("more-events").addEventListener("click", () => changeRoute({ count: EVENT_COUNTS.find((count) => count > eventCount()) }, true));
