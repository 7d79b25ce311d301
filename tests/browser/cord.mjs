// Watches both nodes of a VM pair while alpha loses mains power. Called by tests/vm/admin/dashboard.py, which gets a line for
// each thing that it must do, and answers with a line when that is done.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { openBrowser } from "./browser.mjs";
import { PATIENCE, logIn, see } from "./steps.mjs";

const [root, screenshots, alpha, beta, password] = process.argv.slice(2);
PATIENCE.timeout = 300000;
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
async function have(step) {
  console.log(step);
  await answers.next();
}

const browser = await openBrowser(root, screenshots);
try {
  const [victim, survivor] = [await browser.open(alpha, { ignoreHTTPSErrors: true }), await browser.open(beta, { ignoreHTTPSErrors: true })];
  for (const page of [victim, survivor]) {
    await logIn(page, "admin", password);
    await see(page, "#detail", "alpha serves pool-a");
  }
  await survivor.goto(`${beta}#/timeline?last=3600`);
  await have("mains-loss");
  await see(victim, "#headline", "No answer from alpha");
  await see(victim, "#detail", "The pair's state is unknown");
  await see(survivor, "#outages", /pool-a.*unplanned.*alpha stopped responding/);
  await see(survivor, "#history-problem", "the partner's history is missing");
  await have("mains-return");
  await see(victim, "#login-title", "Log in again");
  await victim.evaluate(() => location.assign("#/timeline?last=3600"));
  await logIn(victim, "admin", password);
  await see(victim, "#link-plots", "As alpha heard it");
  await browser.shoot(victim, "after-the-cord");
  await victim.locator("#outages tr", { hasText: "alpha stopped responding" }).getByRole("button").click(PATIENCE);
  await see(victim, "#details-why", "Decision");
  assert.deepEqual([...browser.errors, ...browser.foreign], []);
} catch (error) {
  for (const context of browser.browser.contexts()) await browser.shoot(context.pages()[0], "at-the-failure");
  throw error;
} finally {
  await browser.browser.close();
}
process.exit(0);
