// --- the fleet, where this node is in one ---

function fleetTone(node) {
  if (node.lost || node.conflict || node.level === "critical") return "bad";
  return node.level === "warning" ? "wary" : nodeTone(node.state);
}

// The nodes whose pages the configuration names: this node's page asks theirs.
function fleetOfPages(rows) {
  const nodes = rows.map((row) => (row.problem ? { pair: "", node: new URL(row.page).hostname, pools: [], ...row, lost: true } : row));
  const trouble = (node) => node.problem || (node.level && node.level !== "ok" ? `${node.level}: ${node.headline}` : node.to_do);
  return { on: true, nodes, attention: nodes.filter(trouble).map((node) => `${node.node}: ${trouble(node)}`), problem: "" };
}

async function loadFleet() {
  try {
    if (greeting.fleet_pages) drawFleet(fleetOfPages(await fetchJson("fleet-pages")), "reported by their dashboards");
    else drawFleet(await fetchJson("fleet"), "reported through Corosync");
  } catch (error) {
    if (!byId("fleet").hidden) drawFleet({ on: true, nodes: [], attention: [], problem: `The fleet's state is unknown: ${error.message}` });
  }
}

function drawFleet(fleet, source) {
  byId("fleet").hidden = !fleet.on;
  if (!fleet.on) return;
  const pairs = new Set(fleet.nodes.map((node) => node.pair).filter(Boolean)).size;
  say(byId("fleet-facts"), fleet.problem || `${fleet.nodes.length} nodes in ${pairs} ${pairs === 1 ? "pair" : "pairs"}, ${source}`);
  reconcile(byId("fleet-attention"), fleet.attention, (text, i) => i, () => make("li"), (li, text) => {
    tone(li, "bad");
    say(li, text);
  });
  const create = (node) => {
    const name = make(node.page ? "a" : "b");
    if (node.page) name.href = node.page;
    return make("li", "", name, make("span", "word", dot(), make("span")), make("span", "dim"));
  };
  reconcile(byId("fleet-nodes"), fleet.nodes, (node) => node.page || `${node.pair} ${node.node}`, create, (li, node) => {
    tone(li, fleetTone(node));
    say(li.children[0], node.pair ? `${node.pair} · ${node.node}` : node.node);
    say(li.children[1].lastChild, node.lost ? "unknown" : (NODE_WORDS[node.state] || node.state.replaceAll("-", " ")) + (node.level && node.level !== "ok" ? `, ${node.level}` : ""));
    const served = node.pools.filter((pool) => pool.state === "serving").map((pool) => pool.name);
    say(li.children[2], served.length ? `${node.lost ? "last served" : "serves"} ${listed(served)}` : node.lost ? "its pools are unknown" : "serves no pool");
  });
}
