// --- words and tones ---

const VERDICTS = {
  alive: ["is responding", "good"],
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
const SETTLED = ["serving", "elsewhere"];

const severityTone = (severity) => ({ error: "bad", warning: "wary" })[severity] || "none";
const resourceTone = (state) => ({ running: "good", failed: "bad", stopped: "none", unknown: "none" })[state] || "wary";
const otherNode = (name) => (name === status.node ? status.partner : status.node);
const NODE_WORDS = { "serving-both": "serving for its partner", "waiting-for-giveback": "ready for its pools" };
function nodeTone(state) {
  if (state === "serving" || state === "idle") return "good";
  return ["failed", "offline", "isolated"].includes(state) ? "bad" : "wary";
}
const summaryOf = (pool) => status.health.pools.find((each) => each.name === pool.name);
// Where a pool is shown: on the node that runs it or is taking it, or else with its last owner.
function nodeOf(pool) {
  return summaryOf(pool).node || (HERE.includes(pool.state) ? status.node : pool.owner || pool.home);
}
function poolTone(pool) {
  return { serving: "good", moving: "wary", stopped: "wary" }[summaryOf(pool).state] || "bad";
}
function poolWord(pool) {
  const { state, node } = summaryOf(pool);
  if (state === "moving") return POOL_WORDS[node === status.node ? pool.state : pool.partner_state] || state;
  if (HERE.includes(pool.state) && ["not-served", "unknown"].includes(state)) return POOL_WORDS[pool.state];
  const stop = status.health.holds.find((hold) => hold.kind === "stopped" && hold.subject === pool.name);
  return { serving: "served", stopped: `stopped by ${stop?.by || "an operator"}`, "not-served": "not served", unknown: "not known to be served" }[state] || state;
}
