// --- nodes and pools ---

const poolNamed = (name) => status.pools.find((pool) => pool.name === name);

// By pool, from both nodes' history, so that both pages show the same: its node, and since when it has served there.
let ages = new Map();
const loadAgeRecord = pairLoader((record) => {
  ages = new Map((record?.pools ?? []).map(({ name, periods }) => {
    const known = periods.filter((period) => period.state !== "unknown");
    const { node } = known.at(-1) ?? {};
    const before = known.findLastIndex((period) => period.node !== node);
    const since = known[before + 1]?.from_wall_us;
    const exact = known[before]?.to_wall_us === since;
    return [name, { node, exact, sinceMs: Date.now() - (record.to_wall_us - since) / 1000 }];
  }));
});
const loadAges = () => loadAgeRecord("history?brief");

function actionButton(classes, text, act) {
  const button = make("button", classes, text);
  button.type = "button";
  button.addEventListener("click", act);
  return button;
}

function menuButton(name, operations, note = () => "") {
  const button = actionButton("more", "Actions", () => choose(name, operations(), note()));
  button.setAttribute("aria-label", `Actions for ${name}`);
  return button;
}

// Pacemaker places the pools itself.
const offersMenus = () => greeting.actions && status.arbiter !== "pacemaker";

function createNode(node) {
  const phases = make("ol", "phases", ...PHASES.map(() => make("li")));
  phases.setAttribute("aria-hidden", "true");
  const word = make("span", "word", dot(), make("span", "state"));
  const head = make("div", "node-head", make("h2"), word, make("span", "dim"), menuButton(node.name, () => nodeOperations(node.name), () => nodeNote(node.name)));
  return make("article", "card", head, phases, make("p", "phase"), make("ul", "pools"));
}

function showNode(card, node) {
  say(card.querySelector("h2"), node.name);
  tone(card, node.tone);
  say(card.querySelector(".state"), node.word);
  say(card.querySelector(".node-head .dim"), node.note);
  card.querySelector(".node-head .more").hidden = !offersMenus() || (nodeOperations(node.name).length === 0 && !nodeNote(node.name));
  const reached = PHASES.indexOf(node.phase);
  card.querySelector(".phases").hidden = !node.booting;
  card.querySelectorAll(".phases li").forEach((li, i) => li.classList.toggle("reached", i <= reached));
  say(card.querySelector(".phase"), `${node.stale ? "Last seen" : "Node"}: ${PHASE_WORDS[node.phase] || node.phase || "unknown"}`);
  const pools = status.pools.filter((pool) => nodeOf(pool) === node.name);
  reconcile(card.querySelector(".pools"), pools, (pool) => pool.name, createPool, showPool);
}

function createPool(pool) {
  const buttons = [actionButton("move", "", () => confirmAndSend(moveOf(poolNamed(pool.name)))), menuButton(pool.name, () => poolOperations(poolNamed(pool.name)))];
  const word = make("span", "word", dot(), make("span", "state"));
  return make("li", "pool", make("div", "pool-head", make("h3", "", poolLink(pool.name)), word, ...buttons), make("p", "service"), make("p", "facts"), make("p", "reason"), make("ul", "resources"));
}

function showPool(li, pool) {
  tone(li, poolTone(pool));
  say(li.querySelector(".state"), poolWord(pool));
  li.querySelector(".word").classList.toggle("busy", !SETTLED.includes(pool.state) && pool.state !== "failed");
  const summary = summaryOf(pool);
  const service = [summary.service, ...summary.addresses, summary.clients !== null && `${summary.clients} ${summary.clients === 1 ? "client" : "clients"}`,
    summary.replication && `DRBD: ${summary.replication}`,
    pool.pinned_to && `pinned to ${pool.pinned_to}`, pool.maintenance && "in maintenance"];
  say(li.querySelector(".service"), service.filter(Boolean).join(" · "));
  const facts = [nodeOf(pool) === pool.home ? "at home" : `home is ${pool.home}`];
  const age = ages.get(pool.name);
  if (summary.state === "serving" && age?.node === summary.node) facts.push(`on ${age.node} for ${age.exact ? "" : "at least "}${duration((Date.now() - age.sinceMs) * NS_PER_MS)}`);
  if (pool.giveback_due_ns !== null) facts.push(`giveback in ${duration(pool.giveback_due_ns - status.now_ns)}`);
  if (pool.leased) facts.push("under a lease");
  if (pool.expiry_ns !== null) facts.push(`the partner's lease expires in ${duration(pool.expiry_ns - status.now_ns)}`);
  facts.push(`epoch ${pool.epoch}`);
  say(li.querySelector(".facts"), facts.join(" · "));
  say(li.querySelector(".reason"), ["serving", "recovering", "stopped"].includes(summary.state) ? "" : pool.reason);
  li.querySelector(".more").hidden = !offersMenus() || poolOperations(pool).length === 0;
  const button = li.querySelector(".move");
  const move = moveOf(pool);
  button.hidden = !greeting.actions || !isAllowed(move);
  if (move) say(button, move.label);
  // Of a pool that is elsewhere nothing runs here, and that is no news.
  const shown = HERE.includes(pool.state) ? pool.resources : [];
  reconcile(li.querySelector(".resources"), shown, (resource) => resource.name, () => make("li", "", dot(), make("span")), (item, resource) => {
    tone(item, resourceTone(resource.state));
    item.classList.toggle("busy", resource.state === "starting" || resource.state === "stopping");
    say(item.lastChild, resource.state === "running" ? resource.name : `${resource.name} ${resource.state}`);
  });
}

function showNodes() {
  const partner = status.partner_status;
  const [word, partnerTone] = verdictOf(partner.verdict);
  // hapaird sorts the nodes, so both nodes' pages have the same order.
  const nodes = status.health.nodes.map(({ name, state }) => {
    const own = { name, tone: nodeTone(state), word: state.replaceAll("-", " "), note: "this node", phase: status.ccm ? status.ccm.phase : "" };
    if (name === status.node) return own;
    const seen = partnerTone === "good" ? {} : { tone: partnerTone, word };
    return { ...own, ...seen, note: "partner", phase: partner.phase, stale: UNSEEN.includes(partner.verdict), booting: partner.verdict === "rebooted" };
  });
  byId("nodes").classList.toggle("many", status.pools.length > MANY_POOLS);
  reconcile(byId("nodes"), nodes, (node) => node.name, createNode, showNode);
}
