// --- acting ---

// What the button of a pool does; nothing while it moves.
function moveOf(pool) {
  if (pool.state === "elsewhere") return { path: "takeover", from: status.partner, to: status.node, label: `Take over on ${status.node}` };
  if (pool.state === "serving" && pool.home === status.partner) {
    return { path: "giveback", from: status.node, to: status.partner, label: `Give back to ${status.partner}` };
  }
  return null;
}

async function askToMove(name) {
  const pool = status.pools.find((each) => each.name === name);
  const move = pool && moveOf(pool);
  if (!move) return;
  const dialog = byId("confirm");
  say(byId("confirm-title"), `${move.path === "takeover" ? "Take over" : "Give back"} ${name}?`);
  const later = move.path === "takeover" && pool.home === status.partner ? ` Unless automatic giveback is disabled, it returns to ${move.from} shortly afterwards.` : "";
  say(byId("confirm-text"), `${name} stops on ${move.from} and starts on ${move.to}. Its clients will see a short outage.${later}`);
  say(byId("confirm-yes"), move.label);
  dialog.returnValue = "";
  dialog.showModal();
  await new Promise((done) => dialog.addEventListener("close", done, { once: true }));
  if (dialog.returnValue !== "confirm") return;
  const answer = byId("answer");
  try {
    const response = await fetch(`api/${move.path}`, {
      method: "POST", headers: { "Content-Type": "application/json", "X-Hapair-Token": greeting.token }, body: JSON.stringify({ pools: [name] }),
    });
    const reply = await response.json();
    const accepted = response.ok && reply.accepted;
    tone(answer, accepted ? "blue" : "bad");
    say(answer, accepted ? `${move.label}: started, decision ${reply.decision}.` : `Refused: ${reply.reason || reply.error}`);
    if (accepted) opensNext = reply.decision;
  } catch (error) {
    tone(answer, "bad");
    say(answer, `No answer (${error.message}). Check the pool's state before you try again.`);
  }
  const text = answer.textContent;
  setTimeout(() => answer.textContent === text && say(answer, ""), 20000);
}
