// What the page says when it does not know: logins, slow answers, lost connections and other pairs.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { PATIENCE, logIn, pressOn, see } from "./steps.mjs";

// A further dashboard for beta, which reaches hapaird through a proxy that can delay the answers.
class Dashboard {
  constructor(build, socket) {
    Object.assign(this, { program: `${build}/agent/dashboard/hapair-dashboard`, folder: mkdtempSync(`${tmpdir()}/hapair-page-`), delayMs: 0, port: 0 });
    this.proxy = createServer((client) => {
      const daemon = connect(socket).on("error", () => client.destroy());
      client.on("error", () => {}).on("close", () => daemon.destroy()).pipe(daemon);
      daemon.on("data", (bytes) => setTimeout(() => client.write(bytes), this.delayMs));
    }).listen(`${this.folder}/hapair.sock`);
  }

  hash(password) {
    return execFileSync(this.program, ["--hash-password"], { input: `${password}\n` }).toString().trim();
  }

  async start(dashboard, node = "beta") {
    await this.stop();
    const config = { pair: "demo", node, run_dir: this.folder, dashboard: { port: this.port, actions: true, ...dashboard } };
    writeFileSync(`${this.folder}/hapair.json`, JSON.stringify(config));
    this.child = spawn("setpriv", ["--pdeathsig", "TERM", this.program, "--config", `${this.folder}/hapair.json`], { stdio: ["ignore", "pipe", "inherit"] });
    const address = String(await once(this.child.stdout, "data")).trim().split(" ")[1];
    this.port = Number(new URL(address).port);
    return address;
  }

  async stop() {
    if (this.child?.kill()) await once(this.child, "exit");
  }
}

async function logins(dashboard, browser) {
  const users = (password) => ({ users: { anna: dashboard.hash(password), ben: dashboard.hash("pässword") }, viewers: ["ben"] });
  const page = await browser.open(`${await dashboard.start(users("first"))}#/pools/pool-a`);
  await logIn(page, "anna", "wrong");
  await see(page, "#login-note", "the name or the password is wrong");
  await browser.everyLook(page, "login");
  await logIn(page, "anna", "first");
  await see(page, "#user", /^anna$/);
  await page.getByRole("button", { name: "Actions for pool-a" }).waitFor();

  await dashboard.start(users("second"));
  await see(page, "#login-title", "Log in again");
  assert.equal(await page.locator("#pool-title").isVisible(), false);
  await logIn(page, "ben", "pässword");
  await see(page, "#user", "ben · read-only");
  await see(page, "#pool-head", "served");
  assert.equal(await page.locator("#pool-head button:visible").count(), 0);
  await pressOn(page, page.getByRole("button", { name: "Log out" }));
  await see(page, "#login-title:visible", /^Log in$/);
  assert.equal(await page.evaluate(async () => (await fetch("api/status")).status), 401);
  await page.context().close();
}

async function slowAnswers(dashboard, demonstration, page) {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.getByRole("button", { name: "Take over on beta" }).click(PATIENCE);
  dashboard.delayMs = 2600;
  await page.locator("#confirm-yes").click();
  await see(page, "#answer", "no answer yet");
  await see(page, "#answer", "started");
  dashboard.delayMs = 0;
  await see(page, "#decision-list", "takeover of pool-a completed");
  await see(page, '#nodes [data-key="alpha"] [data-key="pool-a"] .state', /^served$/);

  await page.route("**/api/status", () => {}, { times: 1 });
  await see(page, "#headline", "No answer from beta");
  await see(page, "#link-text", "live");

  dashboard.delayMs = 60000;
  await see(page, "#link-text", "hapaird does not answer");
  await page.reload();
  await see(page, "#detail", "The last known state");
  await see(page, "#nodes", "pool-b");
  assert.equal(await page.locator("#link").getAttribute("data-tone"), "bad");
  dashboard.delayMs = 0;
  await see(page, "#link-text", "live");
}

async function otherHolds(demonstration, page) {
  await page.getByRole("button", { name: "Actions for pool-b" }).click();
  await page.getByRole("button", { name: "Stop pool-b" }).click();
  await page.getByLabel("Ends").selectOption("1800");
  await demonstration.run("beta", ["hapair", "pool", "stop", "pool-b", "--reason", "fsck", "--wait"]);
  await page.locator("#confirm-yes").click();
  await see(page, "#answer", /^Refused: pool-b is held stopped without a time limit, .*"fsck"\. End that hold first$/);
  await see(page, "#decision-list", /pool-b was stopped by root/);
  await demonstration.run("beta", ["hapair", "pool", "start", "pool-b", "--wait"]);

  await demonstration.run("alpha", ["hapair", "maintenance", "on", "--reason", "test"]);
  await see(page, "#holds", "alpha is in maintenance");
  await page.getByRole("button", { name: "Actions for alpha" }).click();
  await see(page, "#menu-note", "End that on its own dashboard");
  await page.keyboard.press("Escape");
  await see(page, '#fleet-nodes li:not([data-tone="good"])', /alpha.*(warning|critical)/);
  await see(page, "#fleet-nodes li", "its pools are unknown");
  await page.getByRole("button", { name: "Actions for pool-b" }).click();
  await page.getByRole("button", { name: "Move pool-b to alpha" }).click();
  await page.locator("#confirm-yes").click();
  await see(page, '#decision-list summary[data-tone="wary"]', "refused");
  await demonstration.run("alpha", ["hapair", "maintenance", "off"]);
}

export async function showTroubles(demonstration, browser, build) {
  const dashboard = new Dashboard(build, demonstration.file("beta", "agent.sock"));
  const closedPort = createServer((client) => client.destroy()).listen(0, "127.0.0.1");
  await once(closedPort, "listening");
  try {
    await logins(dashboard, browser);
    const pages = [demonstration.pages.alpha.slice(0, -1), `http://127.0.0.1:${closedPort.address().port}`];
    const page = await browser.open(await dashboard.start({ fleet: { pages } }));
    await slowAnswers(dashboard, demonstration, page);
    await otherHolds(demonstration, page);
    await dashboard.start({}, "gamma");
    await page.reload();
    await see(page, "#todo", "belongs to beta of the pair demo");
    assert.equal(await page.locator("#nodes article").count(), 0);
    await page.context().close();
  } finally {
    await dashboard.stop();
    dashboard.proxy.close();
    closedPort.close();
    rmSync(dashboard.folder, { recursive: true });
  }
}
