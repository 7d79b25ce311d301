// --- decisions ---

function createDecision(decision) {
  const summary = make("summary", "", dot(), make("time"), make("span", "text"), make("span", "took"));
  const why = make("div", "why");
  why.tabIndex = 0; // it may scroll
  why.setAttribute("role", "region");
  why.setAttribute("aria-label", `Why: decision ${decision.decision}`);
  const details = make("details", "", summary, why);
  details.addEventListener("toggle", () => details.open && openWhy(details, decision.decision));
  return make("li", "", details);
}

function showDecision(li, decision) {
  const details = li.firstChild;
  tone(details.firstChild, { error: "bad", warning: "wary" }[decision.severity] || "good");
  showTime(li.querySelector("time"), decision.wall_us);
  say(li.querySelector(".text"), decision.text);
  say(li.querySelector(".took"), decision.took_ms >= 1 ? shortTime(decision.took_ms * NS_PER_MS) : "");
  if (decision.decision === opensNext) {
    opensNext = 0;
    details.open = true;
  } else if (details.open && details.dataset.steps !== String(decision.steps)) {
    openWhy(details, decision.decision);
  }
  details.dataset.steps = decision.steps;
}

const openWhy = (details, number) => loadWhy(details.querySelector(".why"), status.node, status.partner, number);

async function loadDecisions() {
  try {
    const decisions = await fetchJson("decisions");
    say(byId("no-decisions"), decisions.length ? "" : "No decisions yet.");
    reconcile(byId("decision-list"), decisions, (decision) => decision.decision, createDecision, showDecision);
  } catch (error) {
    say(byId("no-decisions"), `The latest decisions are unknown: ${error.message}`);
  }
}
