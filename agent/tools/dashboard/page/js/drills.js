// --- drills: a report opens as a page of its own ---

function createDrill(drill) {
  const link = make("a", "", drill.fault.replaceAll("-", " "));
  link.href = `drills/${drill.drill}`;
  link.target = "_blank";
  link.rel = "noopener";
  return make("li", "", dot(), make("time"), link, make("span", "dim"));
}

function showDrill(li, drill) {
  tone(li, drill.ok ? "good" : "bad");
  showTime(li.querySelector("time"), drill.began_wall_us);
  const facts = [drill.ok ? "as expected" : "not as expected"];
  if (drill.verdict_ms !== null) facts.push(`detected after ${shortTime(drill.verdict_ms * NS_PER_MS)}`);
  if (drill.outage_ms !== null) facts.push(drill.outage_ms > 0 ? `client outage of ${shortTime(drill.outage_ms * NS_PER_MS)}` : "no client outage");
  say(li.lastChild, facts.join(" · "));
}

async function loadDrills() {
  const drills = await fetchJson("drills").catch(() => null);
  if (!drills) return;
  byId("no-drills").hidden = drills.length > 0;
  reconcile(byId("drill-list"), drills, (drill) => drill.drill, createDrill, showDrill);
}
