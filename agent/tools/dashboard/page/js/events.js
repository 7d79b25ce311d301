// --- both nodes' events, newest first ---
/* global byId, make, reconcile, say, tone */
/* exported loadEvents */

let loadingEvents = false;

function showEvent(li, event) {
  const when = new Date(event.wall_us / 1000);
  tone(li, { error: "bad", warning: "wary" }[event.severity] || "none");
  say(li.children[0], when.toLocaleTimeString([], { hour12: false }));
  li.children[0].dateTime = when.toISOString();
  say(li.children[1], event.node);
  say(li.children[2], event.text);
}

async function loadEvents() {
  if (document.hidden || loadingEvents) return;
  loadingEvents = true;
  const reply = await fetch("api/events").then((answer) => (answer.ok ? answer.json() : null)).catch(() => null);
  loadingEvents = false;
  if (!reply) return;
  say(byId("events-problem"), reply.problem && `Only this node's events are shown: ${reply.problem}`);
  reconcile(byId("event-list"), reply.events.reverse(), (event, i) => i, () => make("li", "", make("time"), make("b"), make("span")), showEvent);
}
