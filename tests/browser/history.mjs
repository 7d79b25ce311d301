// The timeline, the availability record and a pool's page.
import assert from "node:assert/strict";
import { PATIENCE, pressOn, see } from "./steps.mjs";

// The takeover of pool-a by beta is found with the keyboard alone, and its address opens the same details elsewhere.
export async function readTakeover(demonstration, browser, page, thorough) {
  await pressOn(page, page.getByRole("link", { name: "Timeline", exact: true }));
  await pressOn(page, page.getByRole("link", { name: "10 min" }));
  const row = page.locator("#outages tr", { hasText: "alpha stopped responding" }).first();
  await row.waitFor(PATIENCE);
  await see(page, '#lanes [data-key="pool-a"]', /\d+\.\d{4} %/);
  await see(page, "#link-plots", /As beta heard it: round trip usually .* longest silence \d+\.\d s/);
  await page.locator("#link-plots .dygraph-axis-label-y").first().waitFor();
  await see(page, "#period-text", /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC$/);
  const recorded = JSON.parse(await demonstration.run("beta", ["hapair", "history", "--json", "--since", "10m"]));
  const outage = recorded.pools[0].outages.findLast((each) => each.cause === "alpha stopped responding");
  assert.match(await row.innerText(), new RegExp(new Date(outage.from_wall_us / 1000).toISOString().slice(0, 16).replace("T", " ")));
  await (thorough ? browser.everyLook(page, "timeline") : browser.check(page, "timeline"));

  await pressOn(page, row.getByRole("button"));
  await see(page, "#details-why", /fence/i);
  if (thorough) await browser.everyLook(page, "outage");
  const shared = await browser.open(page.url(), { bypassCSP: false });
  await see(shared, "#details-facts", "alpha stopped responding");
  await shared.locator("#link-plots .dygraph-axis-label-y").first().waitFor();
  const began = Math.round(outage.from_wall_us / 1e6);
  await shared.goto(`${demonstration.pages.beta}#/timeline?from=${began - 20}&to=${began + 25}`);
  await see(shared, "#period-text", new Date((began - 20) * 1000).toISOString().slice(11, 19));
  await shared.waitForTimeout(500); // for the plots
  await browser.shoot(shared, "takeover", false);
  await shared.locator("#lanes .mark.unplanned").click();
  await see(shared, "#details-facts", "alpha stopped responding");
  await shared.context().close();
  await page.keyboard.press("Escape");
  await page.waitForURL((url) => !url.hash.includes("outage"));

  await pressOn(page, page.getByLabel("Search"), null);
  await page.keyboard.type("FENCE-CONFIRMED");
  await page.waitForURL(/text=FENCE-CONFIRMED/);
  await see(page, "#events-note", /^\d events?\./);
  await page.locator("#event-node").selectOption("alpha");
  await see(page, "#events-note", "No event matches");
  await pressOn(page, page.getByRole("link", { name: "Overview" }));
}

// Both are still there after the holds have ended, on the page of the node that did not get the command.
export async function readPlannedOutages(demonstration, browser) {
  const page = await browser.open(`${demonstration.pages.alpha}#/timeline?last=3600&pool=pool-a`);
  for (const [cause, reason, step] of [["moved to beta", "new fan", /move of pool-a requested by root for root/], ["alpha was put in standby", "firmware", /alpha.*in standby/]]) {
    await page.locator("#outages tr", { hasText: cause }).getByRole("button").click(PATIENCE);
    await see(page, "#details-facts", new RegExp(`planned.*root for root at 127.0.0.1.*${reason}`));
    await see(page, "#details-why", step);
    await page.getByRole("button", { name: "Close" }).click();
    await page.waitForURL((url) => !url.hash.includes("outage"));
  }
  await page.getByLabel("Time zone").selectOption("local");
  await see(page, "#period-text", /Europe\/Berlin$/);
  await page.context().close();
}

export async function readPoolPage(browser, page) {
  await pressOn(page, page.locator("#nodes").getByRole("link", { name: "pool-a" }));
  await see(page, "#pool-head", /on alpha for \d+ (s|min)/);
  await see(page, "#pool-resources tr", /address.*running.*stopped/);
  await see(page, "#pool-clients", /\d+\.\d+\.\d+\.\d+/);
  await see(page, "#pool-exports", /^1 \//);
  await see(page, "#pool-space", /used and .* free/);
  await see(page, "#pool-availability", /% of the observed time/);
  await browser.everyLook(page, "pool-page");
  await page.evaluate(() => location.assign("#/pools/<b>x"));
  await see(page, "#pool-problem", "no such pool");
  await page.getByRole("link", { name: "Overview" }).click();
}

// Gives both nodes a full history, and prints how long each view takes to appear.
export async function timeFullHistory(demonstration, browser, fill) {
  const pools = (await demonstration.status("beta")).pools.map((pool) => pool.name);
  for (const [node, partner] of [["alpha", "beta"], ["beta", "alpha"]]) {
    const bytes = await fill(node, partner, pools);
    assert.ok(bytes <= 50e6, `the history takes ${bytes} bytes`);
    console.log(`${node}'s history takes ${(bytes / 1e6).toFixed(1)} MB`);
    await demonstration.run(node, ["sh", "-c", "kill -9 $(cut -d' ' -f1 /var/lib/hapair/lock)"]);
  }
  const page = await browser.open(demonstration.pages.beta);
  await see(page, "#headline", "The pair is healthy");
  const drawn = () => ["#lanes li", "#event-list li", ".dygraph-axis-label-y"].every((each) => document.querySelector(each)) &&
    !document.querySelector("#history-problem").textContent;
  for (const [name, hash, isShown] of [["1 hour", "timeline?last=3600", drawn], ["7 days", "timeline?last=604800", drawn], ["90 days", "timeline?last=7776000", drawn],
    ["a pool", "pools/pool-a", () => document.querySelector("#pool-resources tr") && document.querySelector("#pool-availability").textContent]]) {
    const times = [];
    for (let i = 0; i < 5; i += 1) {
      await page.goto("about:blank");
      await page.goto(`${demonstration.pages.beta}#/${hash}`);
      await page.waitForFunction(isShown, null, { polling: 20, ...PATIENCE });
      times.push(Math.round(await page.evaluate(() => performance.now())));
    }
    times.sort((a, b) => a - b);
    console.log(`${name}: ${times[0]} / ${times[2]} / ${times[4]} ms until it is drawn (min / median / max, n = 5)`);
    if (name === "90 days") await browser.shoot(page, "90-days");
  }
}
