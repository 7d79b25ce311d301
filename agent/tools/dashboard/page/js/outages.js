// --- the availability record, and the details of one outage or decision ---
/* global byId, changeRoute, dateTime, fixedPeriod, loadWhy, make, otherNode, preciseLength, reconcile, route, say, tone, zoneName */
/* exported openDecision, openOutage, outageSentence, percentText, showDetails, showRecord */

const OUTAGES_LISTED = 100;
let detailsOpener = null;

// It is rounded down, so that only a pool without an outage has 100 %.
const percentText = (pool) => (pool.percent === null ? "unknown" : `${(Math.floor(pool.percent * 1e4) / 1e4).toFixed(4)} %`);
const outageLength = (outage) => preciseLength(outage.to_wall_us - outage.from_wall_us) + (outage.ongoing ? " so far" : "");
const outageSentence = (pool, outage) => `${pool}: outage of ${outageLength(outage)} from ${dateTime(outage.from_wall_us / 1000)} ${zoneName()}`;

// The period stops following the clock, so that the address still shows this later.
function openDetails(changes) {
  detailsOpener = document.activeElement;
  changeRoute({ ...fixedPeriod(), outage: "", why: "", ...changes });
}
const openOutage = (pool, outage) => openDetails({ outage: `${pool}@${outage.from_wall_us}` });
const openDecision = (node, decision) => openDetails({ why: `${node}@${decision}` });

const fillRow = (row, cells, first = 0) => cells.forEach((text, i) => say(row.cells[first + i], text));
const emptyRow = (cells) => make("tr", "", ...Array.from({ length: cells }, () => make("td")));

function showRecord(pools) {
  const length = (us) => (us ? preciseLength(us) : "none");
  reconcile(byId("availability"), pools, (pool) => pool.name, () => emptyRow(7), (row, pool) =>
    fillRow(row, [pool.name, percentText(pool), String(pool.outages.length), length(pool.unplanned_us), length(pool.planned_us), length(pool.unclassified_us), length(pool.unknown_us)]));
  const all = pools.flatMap((pool) => pool.outages.map((outage) => ({ pool: pool.name, outage }))).sort((a, b) => b.outage.from_wall_us - a.outage.from_wall_us);
  say(byId("outages-note"), all.length > OUTAGES_LISTED ? `The newest ${OUTAGES_LISTED} of ${all.length} are listed. Choose a shorter period or one pool for the others.`
    : all.length ? "" : "No outage was observed in this period.");
  byId("outages").closest(".scrolls").hidden = all.length === 0;
  const create = ({ pool, outage }) => {
    const row = emptyRow(5);
    row.cells[0].append(Object.assign(make("button", "plain"), { type: "button", onclick: () => openOutage(pool, outage) }));
    return row;
  };
  reconcile(byId("outages"), all.slice(0, OUTAGES_LISTED), ({ pool, outage }) => `${pool}@${outage.from_wall_us}`, create, (row, { pool, outage }) => {
    tone(row, outage.kind === "planned" ? "none" : "bad");
    say(row.querySelector("button"), dateTime(outage.from_wall_us / 1000));
    fillRow(row, [pool, outageLength(outage), outage.kind, outage.cause], 1);
  });
}

// An outage's beginning shifts a little when the partner's history is added, so the nearest one is taken.
function findOutage(pools, name, wallUs) {
  const distance = (outage) => Math.abs(outage.from_wall_us - wallUs);
  const near = (outage) => wallUs > outage.from_wall_us - 5e6 && wallUs < outage.to_wall_us + 5e6;
  return pools.find((pool) => pool.name === name)?.outages.filter(near).sort((a, b) => distance(a) - distance(b))[0];
}

function detailsOf(pools) {
  const { params } = route();
  if (params.has("why")) {
    const [node, decision] = params.get("why").split("@");
    return { title: `Decision ${decision} of ${node}`, facts: [], node, decision };
  }
  if (!params.has("outage")) return null;
  const [name, wallUs] = params.get("outage").split("@");
  const outage = findOutage(pools, name, Number(wallUs));
  if (!outage) return { title: "This outage is not in the history that could be read", facts: [] };
  const nobody = outage.kind === "unplanned" ? "none" : "none is recorded";
  const facts = [["Kind", outage.kind], ["Cause", outage.cause], ["Person", outage.by || nobody], ["Reason", outage.reason || nobody]];
  return { title: outageSentence(name, outage), facts, node: outage.node, decision: outage.decision };
}

function showDetails(pools) {
  const dialog = byId("details");
  const details = detailsOf(pools);
  if (!details) return dialog.close();
  say(byId("details-title"), details.title);
  byId("details-facts").replaceChildren(...details.facts.flatMap(([name, value]) => [make("dt", "", name), make("dd", "", value)]));
  const key = `${details.node}@${details.decision}`;
  if (dialog.open && dialog.dataset.key === key) return;
  dialog.dataset.key = key;
  // A new element, so that a late answer for other details lands nowhere.
  const steps = make("div", "", make("p", "dim", details.decision ? "Loading the steps." : "No decision is recorded for it."));
  byId("details-why").replaceChildren(steps);
  if (details.decision) loadWhy(steps, details.node, otherNode(details.node), details.decision);
  if (!dialog.open) dialog.showModal();
}

byId("details").addEventListener("close", () => {
  const { view, params } = route();
  if (view === "timeline" && (params.has("outage") || params.has("why"))) changeRoute({ outage: "", why: "" }, true);
  detailsOpener?.focus();
});
