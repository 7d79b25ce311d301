// The dashboard's operations, from beta's page.
import assert from "node:assert/strict";
import { PATIENCE, see } from "./steps.mjs";

const NODES = ["alpha", "beta"];

const servedBy = (page, node, pool) => page.locator(`#nodes [data-key="${node}"] [data-key="${pool}"] .state`, { hasText: /^served$/ }).waitFor(PATIENCE);

async function healthy(page) {
  await servedBy(page, "alpha", "pool-a");
  await servedBy(page, "beta", "pool-b");
  await see(page, "#headline", "The pair is healthy");
  await page.locator("#holds li").waitFor({ state: "detached", ...PATIENCE });
}

// Chooses an operation, checks that it explains its effect on clients, and confirms it.
async function act(page, subject, label, fill = async () => {}) {
  await page.getByRole("button", { name: `Actions for ${subject}` }).click();
  await page.locator("#menu").getByRole("button", { name: label }).click();
  await page.locator("#confirm-yes").waitFor();
  assert.match(await page.locator("#confirm-text").innerText(), /clients|working pool/i);
  await fill();
  const [response] = await Promise.all([page.waitForResponse(/api\/operation$/), page.locator("#confirm-yes").click()]);
  assert.equal(response.status(), 200, await response.text());
}

async function holds(browser, page) {
  await act(page, "pool-a", "Start maintenance of pool-a", async () => {
    await page.getByLabel("Reason").fill("<b>new disk</b>");
    await page.getByLabel("Ends").selectOption("7200");
    await browser.everyLook(page, "confirm-hold");
  });
  await see(page, "#holds", "pool-a is in maintenance for another 1 h 59 min: <b>new disk</b>");
  await see(page, "#health", "beta cannot take over pool-a");
  await act(page, "pool-a", "End maintenance of pool-a");
  await healthy(page);

  await act(page, "pool-a", "Move pool-a to beta", () => page.getByLabel("Reason").fill("new fan"));
  await servedBy(page, "beta", "pool-a");
  await see(page, ".pool .service", "pinned to beta");
  await act(page, "pool-a", "Clear the pin of pool-a");
  await healthy(page);

  await act(page, "alpha", "Put alpha in standby", () => page.getByLabel("Reason").fill("firmware"));
  await servedBy(page, "beta", "pool-a");
  await see(page, "#health", "alpha cannot take over from beta");
  await browser.everyLook(page, "degraded");
  await act(page, "alpha", "End standby of alpha");
  await healthy(page);

  await act(page, "beta", "Start maintenance of beta", () => page.getByLabel("Reason").fill("test"));
  await see(page, "#health", "neither node");
  await act(page, "beta", "End maintenance of beta");
  await healthy(page);
}

// pool-b's disk is missing on both nodes when it is started again.
async function failure(demonstration, browser, page) {
  const rename = (from, to) => Promise.all(NODES.map((node) => demonstration.run(node, ["mv", `/run/disks/${from}`, `/run/disks/${to}`])));
  await act(page, "pool-b", "Stop pool-b");
  await see(page, ".pool .state", "stopped by root for root at 127.0.0.1");
  await rename("pool-b", "hidden");
  await act(page, "pool-b", "Start pool-b");
  await see(page, "#headline", /pool.b is not served/);
  await see(page, "#todo", "the disk /run/disks/pool-b does not exist");
  assert.equal(await page.locator("#now").getAttribute("data-tone"), "bad");
  await browser.everyLook(page, "failed");
  await rename("hidden", "pool-b");
  await act(page, "pool-b", "Clean up pool-b");
  await healthy(page);
}

export async function operate(demonstration, browser, page) {
  await holds(browser, page);
  await failure(demonstration, browser, page);
  await act(page, "pool-a", "Restart a resource of pool-a", () => page.locator("#confirm-resource").selectOption("address"));
  await page.getByRole("link", { name: "Timeline", exact: true }).click();
  await see(page, "#event-list li", /alpha.*restart of pool-a\/address .* \(web\)/);
  await page.getByRole("link", { name: "Overview" }).click();
  await act(page, "beta", "Test the fence devices of beta");
  await see(page, "#answer", "Fence test: power is ok");
  await see(page, "#uncovered", "would need an operator");
  await healthy(page);
}

export async function showManyPools(demonstration, browser, page) {
  const script = `import json
path = "/etc/hapair/hapair.json"
config = json.load(open(path))
config["pools"] += [{"name": f"volume-{n}", "home": ["alpha", "beta"][n % 2], "resources": [
    {"name": "ip", "type": "address", "parameters": {"ip": f"10.86.0.{120 + n}"}}]} for n in range(14)]
json.dump(config, open(path, "w"))`;
  for (const node of NODES) {
    await demonstration.run(node, ["python3", "-c", script]);
    await demonstration.run(node, ["hapair", "reload"]);
  }
  await see(page, "#detail", "alpha serves 8 pools and beta serves 8 pools");
  await browser.everyLook(page, "many-pools");
}
