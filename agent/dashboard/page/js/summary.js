// --- the first card: one sentence, and what to do ---

function troubles() {
  const out = [];
  const add = (kind, title, text) => text && out.push({ kind, title, text });
  add("bad", "To do", status.to_do);
  for (const finding of status.health?.findings ?? []) {
    const critical = finding.level === "critical";
    add(critical ? "bad" : "wary", critical ? "Critical" : "Warning", finding.text);
  }
  for (const pool of status.pools) {
    if (pool.state === "failed" || pool.failed_here) add("bad", pool.name, pool.reason);
  }
  const ccm = status.ccm || { running: false, problem: "", early_boot_problems: [], networks: [] };
  if (!ccm.running) add("bad", "Connection manager", ccm.problem);
  const words = {
    takeover: "automatic takeover is disabled", giveback: "automatic giveback is disabled",
    maintenance: "maintenance is active", "partner-maintenance": "the partner is in maintenance, so automatic takeover is off",
  };
  for (const held of status.inhibitions) {
    const until = held.left_ns === null ? "with no time limit" : `for another ${duration(held.left_ns)}`;
    add("wary", "Disabled", `${words[held.what] || held.what} on ${status.node}, ${until} (${held.by}: ${held.reason})`);
  }
  for (const device of status.fence_health) {
    add(device.needs_repair ? "bad" : "wary", `Fence device ${device.name}`, device.problem && `${device.health}: ${device.problem}`);
  }
  const fence = status.last_fence;
  if (fence && fence.result !== "confirmed") add("bad", "Last fence", `${fence.result} by ${fence.device}: ${fence.reason}`);
  if (ccm.watchdog && ccm.watchdog.problem) add("wary", "Watchdog", ccm.watchdog.problem);
  for (const text of ccm.early_boot_problems) add("wary", "Early boot", text);
  if (status.local_health && status.local_health.factor > 1) {
    add("wary", "This node is overloaded", `${status.local_health.fact}; heartbeat timeouts are multiplied by ${status.local_health.factor}`);
  }
  return out;
}

function headline() {
  const [word, verdictTone] = verdictOf(status.partner_status.verdict);
  const active = status.pools.filter((pool) => !isStopped(pool));
  const moving = active.filter((pool) => movesOnPartner(pool) || (!SETTLED.includes(pool.state) && pool.state !== "failed"));
  const unserved = active.filter((pool) => pool.state === "elsewhere" && !partnerServes(pool));
  const failed = status.pools.filter((pool) => pool.state === "failed" || (pool.failed_here && ["released", "probing"].includes(pool.state)));
  const served = [status.node, status.partner].sort().map((node) => {
    const names = status.pools.filter((pool) => nodeOf(pool) === node && poolTone(pool) === "good").map((pool) => pool.name);
    return names.length ? `${node} serves ${listed(names)}` : "";
  }).filter(Boolean);
  const away = active.filter((pool) => SETTLED.includes(pool.state) && nodeOf(pool) !== (pool.pinned_to || pool.home));
  const detail = served.length ? `${listed(served)}.` : "";
  const partner = `${status.partner} ${word}`;
  const taken = moving.filter((pool) => TAKING.includes(pool.state) && pool.home !== status.node);
  if (failed.length) return ["bad", `${listed(failed.map((pool) => pool.name))} failed on ${status.node}`, detail];
  if (moving.length) {
    const steps = moving.map((pool) => `${pool.name}: ${poolWord(pool)}`).join("; ");
    const names = (pools) => listed(pools.map((pool) => pool.name));
    const what = taken.length ? `${status.node} is taking over ${names(taken)}` : `${names(moving)} ${moving.length > 1 ? "are" : "is"} in transition`;
    return [verdictTone === "bad" ? "bad" : "wary", verdictTone === "good" ? what : `${partner}. ${what}`, `${steps}. ${detail}`];
  }
  if (verdictTone !== "good") return [verdictTone, partner, detail];
  if (unserved.length) return ["bad", `No node serves ${listed(unserved.map((pool) => pool.name))}`, detail];
  if (away.length) {
    return ["wary", `Both nodes are healthy, but ${listed(away.map((pool) => pool.name))} ${away.length > 1 ? "are" : "is"} away from home`, detail];
  }
  if (status.health?.level === "critical") return ["bad", "The pair is not protected", detail];
  if (status.health?.level === "warning") return ["wary", "The pair needs attention", detail];
  return ["good", "The pair is healthy", detail];
}

function drawIcon(value) {
  const colour = { good: "%23198a5f", wary: "%23d08700", bad: "%23cc3327" }[value] || "%23808890";
  const icon = `data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'><circle cx='8' cy='8' r='6' fill='${colour}'/></svg>`;
  if (byId("icon").getAttribute("href") !== icon) byId("icon").setAttribute("href", icon);
}

function showNow(value, head, detail, items, health) {
  tone(byId("now"), value);
  say(byId("headline"), head.replace(/(?<=\w)-(?=\w)/g, "\u2011")); // a name is not broken
  say(byId("detail"), detail);
  say(byId("health"), health ? `Failover: ${health.summary}.` : "");
  reconcile(byId("todo"), items, (item, i) => `${i} ${item.title}`, () => make("li", "", make("b"), " ", make("span")), (li, item) => {
    tone(li, item.kind);
    say(li.firstChild, `${item.title}:`);
    say(li.lastChild, item.text);
  });
  drawIcon(value);
  const title = `${status ? `${status.node}: ` : ""}${head} · hapair`;
  if (document.title !== title) document.title = title;
}
