// --- who is logged in, the login form and the logout ---
/* global byId, greeting:writable, request, say */
/* exported askForLogin, greeting, loadSession, needsLogin */

let sessionState = "unknown"; // open, or closed while the form is shown
const needsLogin = () => sessionState === "closed";

// Nothing is polled meanwhile, so a page that is left open causes no failed logins.
function askForLogin() {
  if (needsLogin()) return;
  say(byId("login-title"), sessionState === "open" ? "Log in again" : "Log in");
  say(byId("login-note"), sessionState === "open" ? "Your session has ended, for example because the dashboard was restarted." : "");
  sessionState = "closed";
  document.title = "Log in · hapair";
  document.body.classList.add("logged-out");
  for (const dialog of document.querySelectorAll("dialog[open]")) dialog.close();
  byId("login-name").focus();
}

async function loadSession() {
  const { code, data } = await request("session", { timeoutMs: 8000 });
  if (code !== 200) return false;
  greeting = data;
  sessionState = "open";
  say(byId("user"), [data.user, !data.actions && "read-only"].filter(Boolean).join(" · "));
  say(byId("read-only"), data.actions ? "" : `You cannot act here: ${data.read_only}.`);
  byId("logout").hidden = !data.login;
  return true;
}

byId("login").addEventListener("submit", async (event) => {
  event.preventDefault();
  const body = { name: byId("login-name").value.trim(), password: byId("login-password").value };
  const { code, data } = await request("login", { body }).catch(() => ({ data: { error: "the dashboard does not answer" } }));
  if (code === 200) return location.reload();
  say(byId("login-note"), `Not logged in: ${data.error}.`);
  byId("login-password").select();
});

byId("logout").addEventListener("click", () => request("logout", { body: {} }).then(
  () => location.reload(), () => say(byId("user"), "not logged out: the dashboard does not answer")));
