// --- decisions ---

function createDecision(decision) {
  const summary = make("summary", "", dot(), make("time"), make("span", "text"), make("span", "took"));
  const why = make("div", "why");
  why.tabIndex = 0; // it may scroll
  why.setAttribute("role", "region");
  why.setAttribute("aria-label", `Why: decision ${decision.decision}`);
  const details = make("details", "", summary, why);
  details.addEventListener("toggle", () => details.open && loadWhy(details, decision.decision));
  return make("li", "", details);
}

function showDecision(li, decision) {
  const details = li.firstChild;
  const when = new Date(decision.wall_us / 1000);
  const time = li.querySelector("time");
  tone(details.firstChild, { error: "bad", warning: "wary" }[decision.severity] || "good");
  const today = when.toDateString() === new Date().toDateString();
  say(time, today ? when.toLocaleTimeString([], { hour12: false }) : when.toLocaleDateString([], { day: "numeric", month: "short" }));
  time.dateTime = when.toISOString();
  time.title = `decision ${decision.decision}, ${when.toLocaleString()}`;
  say(li.querySelector(".text"), decision.text);
  say(li.querySelector(".took"), decision.took_ms >= 1 ? shortTime(decision.took_ms * NS_PER_MS) : "");
  if (decision.decision === opensNext) {
    opensNext = 0;
    details.open = true;
  } else if (details.open && details.dataset.steps !== String(decision.steps)) {
    loadWhy(details, decision.decision);
  }
  details.dataset.steps = decision.steps;
}

async function loadWhy(details, number) {
  const place = details.querySelector(".why");
  try {
    const answer = await fetch(`api/why/${number}`);
    const why = await answer.json();
    if (!answer.ok) throw new Error(why.error);
    place.replaceChildren(timeline(why));
  } catch (error) {
    place.replaceChildren(make("p", "dim", `Cannot load this decision: ${error.message}`));
  }
}

function timeline(why) {
  const first = why.records[0].when_ns;
  const whole = Math.max(1, why.records.at(-1).when_ns - first);
  const head = make("tr", "", ...["ms", "", "link or step", "event"].map((text) => {
    const th = make(text ? "th" : "td", "", text);
    if (text) th.scope = "col";
    return th;
  }));
  const body = make("tbody");
  for (const record of why.records) {
    const channel = record.fields.channel || "";
    const text = channel && record.text.startsWith(`${channel}: `) ? record.text.slice(channel.length + 2) : record.text;
    const mark = make("i");
    mark.style.left = `${((record.when_ns - first) / whole) * 96}%`;
    const row = make("tr", "", make("td", "", `+${((record.when_ns - first) / NS_PER_MS).toFixed(1)}`), make("td", "", make("div", "track", mark)),
      make("td", "", channel || record.kind), make("td", "", text));
    tone(row, { error: "bad", warning: "wary" }[record.severity] || "none");
    body.append(row);
  }
  const caption = `Decision ${why.decision} of ${why.node} (hapair why ${why.decision})`;
  return make("table", "", make("caption", "", caption), make("thead", "", head), body);
}

function showDecisions(decisions) {
  byId("no-decisions").hidden = decisions.length > 0;
  reconcile(byId("decision-list"), decisions, (decision) => decision.decision, createDecision, showDecision);
}
