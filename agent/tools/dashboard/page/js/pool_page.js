// --- the page of one pool ---
/* global byId, createPool, holdSentence, make, pairLoader, percentText, poolNamed, reconcile, resourceTone, route, say, showPool, table, tone */
/* exported loadPoolPage, showPoolHead */

const COPY_WORDS = { sole: "the only current copy", absent: "no disk", none: "not replicated" };

function bytesText(bytes) {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), 5);
  return `${(bytes / 1024 ** power).toFixed(power ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
}

function showLines(id, lines, ifEmpty) {
  reconcile(byId(id), lines.length ? lines : [ifEmpty], (line, i) => i, () => make("li"), say);
}

function showSpace(pool) {
  const known = pool.used_bytes !== null;
  const total = pool.used_bytes + pool.free_bytes;
  Object.assign(byId("pool-meter"), { hidden: !known, value: total ? pool.used_bytes / total : 0 });
  say(byId("pool-space"), known ? `${bytesText(pool.used_bytes)} used and ${bytesText(pool.free_bytes)} free`
    : `Unknown, because ${pool.state === "serving" ? "it has no file system that hapair measures" : "it is not known to be served"}.`);
}

function copyLines(pool, nodes) {
  if (!pool.replication) return ["It is not replicated."];
  return [`DRBD: ${pool.replication}`, ...nodes.map(({ node, status: seen }) => {
    const copy = seen?.replication;
    if (!copy) return `${node}: unknown`;
    return [`${node}: ${COPY_WORDS[copy.copy] ?? copy.copy}`, copy.size_bytes && bytesText(copy.size_bytes), copy.device, copy.problem].filter(Boolean).join(", ");
  })];
}

function resourceTable(nodes) {
  const all = new Map(nodes.flatMap((each) => each.status?.resources ?? []).map((resource) => [resource.name, resource.type]));
  const cell = ({ status: seen }, name) => {
    const resource = seen?.resources.find((each) => each.name === name);
    const failure = resource && !["", "succeeded"].includes(resource.last_result) && resource.state !== "stopped" && resource.last_reason;
    const notes = resource ? [resource.state, resource.restarts && `restarted ${resource.restarts} times`, resource.warning, failure] : ["unknown"];
    const td = make("td", "state", notes.filter(Boolean).join(", "));
    tone(td, resourceTone(resource?.state ?? "unknown"));
    return td;
  };
  const rows = [...all].map(([name, type]) => make("tr", "", make("td", "", name), make("td", "", type), ...nodes.map((each) => cell(each, name))));
  return table(["resource", "type", ...nodes.map((each) => `on ${each.node}`)], rows);
}

const loadPoolDetails = pairLoader((details, problem) => {
  byId("pool-parts").hidden = !details;
  const silent = details?.nodes.filter((each) => each.problem).map((each) => `The state on ${each.node} is unknown: ${each.problem}.`);
  say(byId("pool-problem"), details ? silent.join(" ") : `The details are unknown: ${problem}`);
  if (!details) return;
  const { pool } = details;
  const nodes = details.nodes.sort((a, b) => (a.node < b.node ? -1 : 1));
  byId("pool-parts").dataset.pool = pool.name;
  showSpace(pool);
  showLines("pool-exports", pool.exports, "hapair knows of no share or LUN.");
  showLines("pool-clients", pool.client_addresses, pool.clients === null ? "Unknown." : "No client is connected.");
  showLines("pool-copy", copyLines(pool, nodes));
  const resources = resourceTable(nodes);
  if (!byId("pool-resources").firstChild?.isEqualNode(resources)) byId("pool-resources").replaceChildren(resources);
});

const loadPoolRecord = pairLoader((record) => {
  const pool = record?.pools.find((each) => each.name === route().pool);
  const count = pool?.outages.length;
  say(byId("pool-availability"), pool ? `${percentText(pool)} of the observed time, with ${count} ${count === 1 ? "outage" : "outages"}.` : "Unknown.");
});

// The part that follows the status.
function showPoolHead() {
  const name = route().pool;
  const { holds, findings } = status.health;
  reconcile(byId("pool-head"), [poolNamed(name)].filter(Boolean), (pool) => pool.name, createPool, showPool);
  const notes = [...holds.filter((hold) => hold.subject === name).map(holdSentence), ...findings.filter((each) => each.pool === name && !each.planned).map((each) => `${each.text}. Next: ${each.next_step}`)];
  reconcile(byId("pool-notes"), notes, (note, i) => i, () => make("li"), say);
}

function loadPoolPage(isNew) {
  const name = route().pool;
  say(byId("pool-title"), `Pool ${name}`);
  byId("pool-timeline").href = `#/timeline?last=2592000&pool=${encodeURIComponent(name)}`;
  if (byId("pool-parts").dataset.pool !== name) byId("pool-parts").hidden = true;
  if (isNew) {
    say(byId("pool-availability"), "");
    loadPoolRecord("history?last=2592000");
  }
  return loadPoolDetails(`pools/${encodeURIComponent(name)}?`);
}
