// --- drills: a report opens as a page of its own ---

function createDrill(drill) {
  const link = make("a", "", drill.fault.replaceAll("-", " "));
  link.href = `drills/${drill.drill}`;
  link.target = "_blank";
  link.rel = "noopener";
  return make("li", "", dot(), make("time"), link, make("span", "dim"));
}

function showDrill(li, drill) {
  const when = new Date(drill.began_wall_us / 1000);
  const time = li.querySelector("time");
  tone(li, drill.ok ? "good" : "bad");
  say(time, when.toLocaleString([], { dateStyle: "medium", timeStyle: "short" }));
  time.dateTime = when.toISOString();
  const facts = [drill.ok ? "as expected" : "not as expected"];
  if (drill.verdict_ms !== null) facts.push(`detected after ${shortTime(drill.verdict_ms * NS_PER_MS)}`);
  if (drill.outage_ms !== null) facts.push(drill.outage_ms > 0 ? `client outage of ${shortTime(drill.outage_ms * NS_PER_MS)}` : "no client outage");
  say(li.lastChild, facts.join(" · "));
}

async function loadDrills() {
  if (document.hidden) return;
  const answer = await fetch("api/drills").catch(() => null);
  if (!answer?.ok) return;
  const drills = await answer.json();
  byId("no-drills").hidden = drills.length > 0;
  reconcile(byId("drill-list"), drills, (drill) => drill.drill, createDrill, showDrill);
}
