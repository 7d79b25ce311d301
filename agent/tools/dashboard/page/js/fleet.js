// --- the fleet, where this node is in one ---

function fleetTone(node) {
  if (node.lost || node.conflict) return "bad";
  return nodeTone(node.state);
}

function showFleet(event) {
  if (!greeting.fleet_pages) drawFleet(JSON.parse(event.data), "reported through Corosync");
}

// The nodes whose pages the configuration names: this node's page asks theirs.
async function loadFleet() {
  if (document.hidden || !greeting.fleet_pages) return;
  const answer = await fetch("api/fleet-pages").catch(() => null);
  if (!answer?.ok) return;
  const rows = await answer.json();
  const nodes = rows.map((row) => (row.problem ? { pair: "", node: new URL(row.page).hostname, state: row.problem, pools: [], ...row, lost: true } : row));
  const attention = nodes.filter((node) => node.problem || node.to_do).map((node) => `${node.node}: ${node.problem || node.to_do}`);
  drawFleet({ on: true, nodes, attention, problem: "" }, "reported by their dashboards");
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
    say(li.children[1].lastChild, node.lost ? "lost" : node.state.replaceAll("-", " "));
    const served = node.pools.filter((pool) => pool.state === "serving").map((pool) => pool.name);
    say(li.children[2], served.length ? `${node.lost ? "served" : "serves"} ${listed(served)}` : "serves no pool");
  });
}
