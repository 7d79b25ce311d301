// --- the operations that a node or a pool offers, each with what clients will notice ---
/* global greeting, summaryOf */
/* exported moveOf, nodeNote, nodeOperations, poolOperations */

const PAUSE = "Clients pause for a few seconds, and then continue.";

const isAllowed = (each) => Boolean(each) && greeting.operations.includes(each.body.action ?? each.path);

// The pool's main button; null while it moves.
function moveOf(pool) {
  const state = summaryOf(pool).state;
  const move = (path, from, to, label, verb, later = "") => ({
    path, label, title: `${verb} ${pool.name}?`, body: { pools: [pool.name] },
    text: `${pool.name} stops on ${from} and starts on ${to}. Its clients will see a short outage.${later}`,
  });
  if (pool.stopped || state === "moving") return null;
  if (pool.state === "elsewhere") {
    const later = pool.home === status.partner ? ` Unless automatic giveback is disabled, it returns to ${status.partner} shortly afterwards.` : "";
    return move("takeover", status.partner, status.node, `Take over on ${status.node}`, "Take over", later);
  }
  if (pool.state === "serving" && pool.home === status.partner) return move("giveback", status.node, status.partner, `Give back to ${status.partner}`, "Give back");
  return null;
}

function operation(label, text, body, options = {}) {
  return { path: "operation", label, title: `${label}?`, text, body, ...options };
}

function poolOperations(pool) {
  const name = pool.name;
  const here = summaryOf(pool).node;
  const other = here === status.node ? status.partner : status.node;
  const resources = pool.resources.map((resource) => resource.name);
  const of = (action, more) => ({ action, pool: name, ...more });
  return [
    here && !pool.stopped && operation(`Move ${name} to ${other}`, `${PAUSE} The pool stays on ${other} until the pin is cleared, but still fails over.`,
      of("pool-move", { node: other }), { hold: true }),
    pool.pinned_to && operation(`Clear the pin of ${name}`,
      here === pool.home ? "Clients notice nothing." : `The pool returns to ${pool.home} soon, unless giveback is disabled. ${PAUSE}`, of("pool-clear")),
    pool.stopped
      ? operation(`Start ${name}`, "Clients can use the pool again.", of("pool-start"))
      : operation(`Stop ${name}`, "Clients hang or get errors until the pool is started again. Neither node starts it before the end that you choose here, even after a reboot.", of("pool-stop"), { hold: true }),
    pool.maintenance
      ? operation(`End maintenance of ${name}`, "Monitoring and failover resume. Clients pause only if a resource must be restarted.", of("pool-maintenance-off"))
      : operation(`Start maintenance of ${name}`, "Clients notice nothing now, but the pool is not monitored and does not fail over.", of("pool-maintenance-on"), { hold: true }),
    here && operation(`Restart a resource of ${name}`, `The resource and those that depend on it restart on ${here}. ${PAUSE}`, of("resource-restart"), { resources }),
    operation(`Clean up ${name}`, "Both nodes forget the pool's failures and retry now. A working pool keeps running, but a postponed giveback may follow.",
      of("resource-cleanup")),
  ].filter(isAllowed);
}

// Maintenance and the fence test belong to one node's hapaird.
function nodeNote(node) {
  if (node === status.node) return "";
  const inMaintenance = status.inhibitions.some((each) => each.what === "partner-maintenance");
  return inMaintenance ? `${node} is in maintenance. End that on its own dashboard, or run there: hapair maintenance off`
    : `To start maintenance of ${node} or test its fence devices, open its own dashboard.`;
}

function nodeOperations(node) {
  const own = node === status.node;
  const other = own ? status.partner : status.node;
  const inMaintenance = status.inhibitions.some((each) => each.what === "maintenance");
  return [
    status.standby.includes(node)
      ? operation(`End standby of ${node}`, `Its pools return soon, unless giveback is disabled. ${PAUSE}`, { action: "standby-off", node })
      : operation(`Put ${node} in standby`, `Its pools move to ${other}. ${PAUSE} If ${other} then fails, nothing is served.`, { action: "standby-on", node }, { hold: true }),
    own && (inMaintenance
      ? operation(`End maintenance of ${node}`, "Monitoring and failover resume. Clients pause only if a resource must be restarted.", { action: "maintenance-off" })
      : operation(`Start maintenance of ${node}`, "Clients notice nothing now, but neither node takes over if the other fails.", { action: "maintenance-on" },
        { hold: true, needsReason: true })),
    own && status.fence_devices.length > 0 && operation(`Test the fence devices of ${node}`,
      "Each device is asked for the partner's power state. Nothing is switched, and clients notice nothing.", { action: "fence-test" }),
  ].filter(isAllowed);
}
