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
const isStopped = (pool) => pool.stopped && [pool.state, pool.partner_state].every((state) => !state || ["unsettled", "elsewhere"].includes(state));
function poolTone(pool) {
  if (isStopped(pool)) return "wary";
  if (pool.state === "failed" || pool.failed_here) return "bad";
  if (movesOnPartner(pool)) return "wary";
  if (pool.state === "elsewhere") return partnerServes(pool) ? "good" : "bad";
  return pool.state === "serving" ? "good" : "wary";
}
function poolWord(pool) {
  if (isStopped(pool)) return "stopped by an operator";
  if (movesOnPartner(pool)) return POOL_WORDS[pool.partner_state];
  if (pool.state === "elsewhere" && !partnerServes(pool)) return pool.partner_state ? "not served" : "not known to be served";
  return POOL_WORDS[pool.state] || pool.state;
}
