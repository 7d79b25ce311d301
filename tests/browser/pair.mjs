// A node loses its power, and an operator sees all of it on the screen. Called by tests/browser/run.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { renameSync, statSync } from "node:fs";
import { openBrowser } from "./browser.mjs";
import { startDemonstration } from "./demonstration.mjs";
import { readPlannedOutages, readPoolPage, readTakeover, timeFullHistory } from "./history.mjs";
import { operate, showManyPools } from "./operations.mjs";
import { showTroubles } from "./troubles.mjs";

const [root, build, screenshots, extent] = process.argv.slice(2);
const short = extent === "short";
const PATIENCE_MS = 60000;
const began = Date.now();
const say = (text) => console.log(`${((Date.now() - began) / 1000).toFixed(1).padStart(6)} s  ${text}`);

const headline = (page) => page.locator("#headline");
const see = (page, text) => headline(page).filter({ hasText: text }).waitFor({ timeout: PATIENCE_MS });
const card = (page, node) => page.locator("#nodes article").filter({ has: page.locator("h2", { hasText: node }) });
const pool = (page, node, name) => card(page, node).locator(".pool").filter({ hasText: name });

// What the screen says of each pool, and what the command says at that moment. Each has an epoch, so both are of one time.
async function compare(page, status) {
  for (const each of status.pools) {
    const tile = pool(page, each.owner, each.name);
    await tile.waitFor();
    assert.match(await tile.locator(".facts").innerText(), new RegExp(`epoch ${each.epoch}$`));
  }
  assert.match(await page.locator("#verdict-since").innerText(), new RegExp(`^${status.partner_status.verdict} `));
  assert.equal(await page.locator("#channel-list > li").count(), status.ccm.rails.length + status.ccm.networks.length);
  const shown = await page.evaluate(async () => (await fetch("api/status")).json());
  // Without what moves by itself: times, counters, suspicion, monitors that run.
  const resting = (each) => ({ ...each, resources: each.resources.map(({ name, type, state, since_ns }) => ({ name, type, state, since_ns })) });
  const lasting = ({ pair, node, partner, state, version, started_ns, arbiter, fence_devices, inhibitions, pools }) =>
    ({ pair, node, partner, state, version, started_ns, arbiter, fence_devices, inhibitions, pools: pools.map(resting) });
  assert.deepEqual(Object.keys(shown), Object.keys(status));
  assert.deepEqual(lasting(shown), lasting(status));
}

async function play(demonstration, browser) {
  const page = await browser.open(demonstration.pages.beta);
  const victims = await browser.open(demonstration.pages.alpha);
  await see(page, "The pair is healthy");
  await page.locator("#health", { hasText: "each node can take over from the other" }).waitFor();
  await compare(page, await demonstration.status("beta"));
  await (short ? browser.check(page, "well") : browser.everyLook(page, "well"));
  say("all is well on the page, as in hapair status --json");
  if (!short) {
    await operate(demonstration, browser, page);
    say("each operation works from the page");
    await readPlannedOutages(demonstration, browser);
    await readPoolPage(browser, page);
    say("planned outages keep their person and reason, and a pool has its page");
    await showTroubles(demonstration, browser, build);
    say("logins, slow answers and other holds are shown as they are");
  }

  // So that the pool waits for the operator's hand.
  await demonstration.run("beta", ["hapair", "disable", "giveback", "--reason", "an operator gives it back on the page"]);
  await page.locator("#holds", { hasText: "automatic giveback is disabled" }).waitFor();
  const off = demonstration.cutPower("alpha", "beta");
  // alpha is powered on again automatically, so watch both pages before anything slow.
  await Promise.all([see(page, "alpha is unreachable"), see(victims, "hapaird on alpha does not answer")]);
  await browser.shoot(page, "unreachable");
  await page.locator("#evidence li").first().waitFor();
  say(`alpha lost its power: "${await headline(page).innerText()}"`);
  await browser.shoot(victims, "page-of-the-dead-node");
  await browser.check(victims, "page of the dead node");
  await off;
  await pool(page, "beta", "pool-a").locator(".state", { hasText: /^served$/ }).waitFor({ timeout: PATIENCE_MS });
  await browser.shoot(page, "taken-over");
  say("beta serves pool-a");

  const decision = page.locator("#decision-list details").filter({ hasText: /unreachable.*takeover of pool-a completed/ }).first();
  await decision.locator("summary").focus();
  await page.keyboard.press("Enter");
  const steps = decision.locator("tbody tr");
  await steps.filter({ hasText: /fence/i }).first().waitFor();
  await steps.filter({ hasText: /epoch/i }).first().waitFor();
  if (!short) await browser.everyLook(page, "why");
  say(`its why has ${await steps.count()} steps on the page`);

  const back = pool(page, "beta", "pool-a").getByRole("button", { name: "Give back to alpha" });
  for (const each of [page, victims]) {
    await see(each, "The pair is healthy");
    await each.locator("#detail", { hasText: "Away from home: pool-a" }).waitFor();
  }
  await back.click();
  await page.locator("#confirm-yes").waitFor();
  await browser.shoot(page, "confirm");
  await browser.check(page, "confirm");
  await page.getByRole("button", { name: "Cancel" }).click();
  assert.equal((await demonstration.status("beta")).pools[0].owner, "beta");
  await back.click();
  await page.locator("#confirm-yes").click();
  await page.locator("#answer", { hasText: "started" }).waitFor();
  await pool(page, "alpha", "pool-a").waitFor({ timeout: PATIENCE_MS });
  await see(page, "The pair is healthy");
  await browser.shoot(page, "given-back");
  await page.locator("#decision-list details").filter({ hasText: "giveback of pool-a completed" }).first().waitFor();
  assert.equal(await page.locator(".phases:visible").count(), 0, "a boot progress bar on a node that is up");
  await compare(page, await demonstration.status("beta"));
  const events = await demonstration.run("beta", ["hapair", "events", "--last", "200"]);
  assert.match(events, /giveback of pool-a.* for root at 127\.0\.0\.1 \(web\)/);
  say("given back by its button, recorded by whom");
  await readTakeover(demonstration, browser, page, !short);
  say("the takeover is on the timeline, as in hapair history");
  if (short) return;

  await demonstration.run("beta", ["hapair", "enable", "giveback"]);
  await demonstration.run("beta", ["hapair", "drill", "run", "agent-kill", "--yes", "demo", "--for", "1s"]);
  await page.reload();
  const drill = page.locator("#drill-list li").filter({ hasText: "as expected" });
  const [report] = await Promise.all([page.context().waitForEvent("page"), drill.getByRole("link", { name: "agent kill" }).click()]);
  await report.locator("h1", { hasText: "agent-kill" }).waitFor();
  await browser.shoot(report, "drill-report");
  await browser.check(report, "report of a drill");
  await report.close();
  await drill.scrollIntoViewIfNeeded();
  await browser.everyLook(page, "drills");
  say("a drill is listed, and its report opens");
  await showManyPools(demonstration, browser, page);
  await Promise.all([page.close(), victims.close()]);
  await timeFullHistory(demonstration, browser, (node, partner, pools) => {
    const file = demonstration.file(node, "var/lib/hapair/history.db");
    execFileSync(`${build}/tests/bench/history_fill`, [`${file}.new`, node, partner, ...pools]);
    for (const end of ["", "-wal"]) renameSync(`${file}.new${end}`, file + end);
    return statSync(file).size + statSync(`${file}-wal`).size;
  });
}

const demonstration = await startDemonstration(root, build);
let failure = null;
const browser = await openBrowser(root, screenshots);
try {
  await play(demonstration, browser);
  assert.deepEqual(browser.foreign, [], "requests to another host");
  assert.deepEqual(browser.violations, [], "serious violations that axe-core found");
  assert.deepEqual(browser.errors, [], "errors of the page's script");
} catch (error) {
  failure = error;
  // They end with the demonstration.
  for (const node of ["alpha", "beta"]) {
    console.error(`records of ${node}:\n${await demonstration.run(node, ["hapair", "events", "--last", "100"]).catch(String)}`);
  }
  for (const context of browser.browser.contexts()) for (const page of context.pages()) await browser.shoot(page, "at-the-failure").catch(() => {});
}
await browser.browser.close();
const status = await demonstration.end();
say(`screenshots: ${screenshots}`);
if (failure) console.error(failure);
if (status !== 0) console.error(`the demonstration ended with ${status}: a write was lost, or a pool had two owners`);
say(failure || status !== 0 ? "FAILED" : "passed");
process.exit(failure || status !== 0 ? 1 : 0);
