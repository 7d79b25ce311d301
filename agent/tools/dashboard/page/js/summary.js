// --- the first card: one sentence, and what to do ---

function troubles() {
  const out = [];
  const add = (kind, title, text) => text && out.push({ kind, title, text });
  const { findings, notices, holds, planned } = status.health;
  if (!planned && !findings.some((finding) => finding.next_step === status.to_do)) add("bad", "To do", status.to_do);
  for (const finding of findings.filter((each) => !holds.some((hold) => hold.release === each.next_step))) {
    const critical = finding.level === "critical";
    add(critical ? "bad" : "wary", critical ? "Critical" : "Warning", finding.next_step ? `${finding.text}. Next: ${finding.next_step}` : finding.text);
  }
  for (const notice of notices) add("wary", "Note", notice.text);
  return out;
}

// The headline and its color come from hapaird's summary, so that the page cannot contradict `hapair health`.
function headline() {
  const { level, planned, headline: text, nodes, pools } = status.health;
  const served = nodes.map((node) => {
    const names = pools.filter((pool) => pool.node === node.name && pool.state === "serving").map((pool) => pool.name);
    return names.length ? `${node.name} serves ${names.length > 3 ? `${names.length} pools` : listed(names)}` : "";
  }).filter(Boolean);
  const away = pools.filter((pool, i) => pool.state === "serving" && pool.node !== (status.pools[i].pinned_to || pool.home)).map((pool) => pool.name);
  const detail = (served.length ? `${listed(served)}.` : "") + (away.length ? ` Away from home: ${away.length > 3 ? `${away.length} pools` : listed(away)}.` : "");
  const value = level === "ok" ? "good" : level === "critical" && !planned ? "bad" : "wary";
  return [value, text.replace(/^(the|an) /, (word) => word[0].toUpperCase() + word.slice(1)), detail];
}

function holdSentence(hold) {
  const until = hold.left_ns === null ? "with no time limit" : `for another ${duration(hold.left_ns)}`;
  return `${hold.text} ${until}${hold.reason && `: ${hold.reason}`}${hold.by && `, set by ${hold.by}`}`;
}

function showHolds() {
  reconcile(byId("holds"), status.health.holds, (hold) => `${hold.kind} ${hold.subject}`, () => make("li", "", make("b", "", "Hold:"), " ", make("span")), (li, hold) => {
    tone(li, "wary");
    say(li.lastChild, holdSentence(hold));
  });
  const uncovered = status.health.uncovered;
  const details = byId("uncovered");
  details.hidden = uncovered.length === 0;
  say(details.firstElementChild, `${uncovered.length} ${uncovered.length === 1 ? "failure" : "failures"} would need an operator`);
  reconcile(details.lastElementChild, uncovered, (each) => each.kind, () => make("li"), (li, each) => say(li, `${each.failure}; remedy: ${each.remedy}`));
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
  say(byId("health"), health ? `Failover: ${health.failover}.` : "");
  reconcile(byId("todo"), items, (item, i) => `${i} ${item.title}`, () => make("li", "", make("b"), " ", make("span")), (li, item) => {
    tone(li, item.kind);
    say(li.firstChild, `${item.title}:`);
    say(li.lastChild, item.text);
  });
  drawIcon(value);
  const title = `${status ? `${status.node}: ` : ""}${head} · hapair`;
  if (document.title !== title) document.title = title;
}
