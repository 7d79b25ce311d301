// --- choosing, confirming and sending an operation ---

function closed(dialog) {
  dialog.returnValue = "";
  dialog.showModal();
  return new Promise((done) => dialog.addEventListener("close", () => done(dialog.returnValue), { once: true }));
}

async function choose(title, operations, note) {
  say(byId("menu-note"), note);
  say(byId("menu-title"), title);
  byId("menu-items").replaceChildren(...operations.map((each, i) => Object.assign(make("button", "", each.label), { value: String(i) })));
  const chosen = await closed(byId("menu"));
  if (chosen !== "") await confirmAndSend(operations[Number(chosen)]);
}

async function confirmAndSend(chosen) {
  if (!chosen) return;
  say(byId("confirm-title"), chosen.title);
  say(byId("confirm-text"), chosen.text);
  say(byId("confirm-yes"), chosen.label);
  byId("confirm").querySelector("form").reset();
  byId("confirm-hold").hidden = !chosen.hold;
  byId("confirm-reason").required = Boolean(chosen.needsReason);
  byId("confirm-resource-field").hidden = !chosen.resources;
  byId("confirm-resource").replaceChildren(...(chosen.resources ?? []).map((name) => make("option", "", name)));
  if (await closed(byId("confirm")) !== "confirm") return;
  const body = { ...chosen.body };
  if (chosen.hold) Object.assign(body, { reason: byId("confirm-reason").value, seconds: Number(byId("confirm-length").value) });
  if (chosen.resources) body.resource = byId("confirm-resource").value;
  await send(chosen, body);
}

function showAnswer(kind, text) {
  const answer = byId("answer");
  tone(answer, kind);
  say(answer, text);
  setTimeout(() => answer.textContent === text && say(answer, ""), 20000);
}

async function showFenceTest() {
  showAnswer("blue", "The fence devices are being tested.");
  let devices = [];
  do {
    await new Promise((done) => setTimeout(done, 250));
    devices = (await fetchJson("status")).fence_health;
  } while (devices.some((device) => device.testing));
  showAnswer(devices.some((device) => device.needs_repair) ? "bad" : "blue",
    `Fence test: ${devices.map((device) => `${device.name} is ${device.health}${device.problem && ` (${device.problem})`}`).join("; ")}.`);
}

// Only hapaird's own answer, or an error before the request reached it, is a refusal.
async function send(chosen, body) {
  const waiting = setTimeout(() => showAnswer("wary", `${chosen.label}: no answer yet.`), 1000);
  try {
    const { code, data: reply } = await request(chosen.path, { body }).finally(() => clearTimeout(waiting));
    if (code === 504) throw new Error(reply.error);
    if (code !== 200) return showAnswer("bad", `Refused: ${reply.reason || reply.error}`);
    if (body.action === "fence-test") return await showFenceTest();
    showAnswer("blue", reply.decision ? `${chosen.label}: started, decision ${reply.decision}.` : `${chosen.label}: ${reply.reason}.`);
    opensNext = reply.decision;
  } catch (error) {
    showAnswer("wary", `${chosen.label}: no answer yet, so the result is unknown. Check the pair's state before you try again. (${error.message})`);
  }
}

// Enter in the reason field would otherwise press the first button, which cancels.
byId("confirm-reason").addEventListener("keydown", (event) => {
  if (event.key !== "Enter") return;
  event.preventDefault();
  byId("confirm-yes").click();
});
