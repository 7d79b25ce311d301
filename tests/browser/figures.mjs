// What the dashboard costs and how soon it shows a change. Called by tests/bench/dashboard.
import { execFileSync } from "node:child_process";
import http from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { openBrowser } from "./browser.mjs";
import { startDemonstration } from "./demonstration.mjs";

const [root, build, screenshots] = process.argv.slice(2);
const CHANGES = 40;
const PAGES = 100;
const MEASURED_S = 30;

const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
const ms = (value) => `${value.toFixed(0)} ms`;
const cores = (from, to, seconds) => `${(((to - from) / 1e9 / seconds) * 100).toFixed(2)} %`;
const spent = (text) => text.trim().split("\n").reduce((sum, line) => sum + Number(line.split(" ")[0]), 0); // ns, of every thread

// From the record of a change, by its node's clock, to the frame in which the browser shows it: one machine, so one clock.
async function measureScreen(demonstration, browser) {
  const page = await browser.open(demonstration.pages.beta);
  await page.locator("#headline", { hasText: "The pair is healthy" }).waitFor({ timeout: 60000 });
  await page.evaluate(() => {
    globalThis.shown = {};
    new MutationObserver(() => {
      const mark = document.getElementById("todo").textContent.match(/change-\d+/)?.[0];
      if (mark && !globalThis.shown[mark]) {
        globalThis.shown[mark] = 1;
        requestAnimationFrame(() => (globalThis.shown[mark] = performance.timeOrigin + performance.now()));
      }
    }).observe(document.getElementById("todo"), { subtree: true, childList: true, characterData: true });
  });
  const took = [];
  for (let i = 1; i <= CHANGES; i += 1) {
    await pause(200 + Math.random() * 300);
    await demonstration.run("beta", ["hapair", "disable", "takeover", "--reason", `change-${i}.`]);
    await page.waitForFunction((mark) => globalThis.shown[mark] > 1, `change-${i}`);
    const shown = await page.evaluate((mark) => globalThis.shown[mark], `change-${i}`);
    const records = (await demonstration.run("beta", ["hapair", "events", "--json", "--last", "5"])).trim().split("\n").map((line) => JSON.parse(line));
    took.push(shown - records.find((record) => record.text.includes(`change-${i}.`)).wall_us / 1000);
  }
  await demonstration.run("beta", ["hapair", "enable", "takeover"]);
  await page.close();
  console.log(`a change on a node, to the screen: median ${ms(median(took))}, ${ms(Math.min(...took))} to ${ms(Math.max(...took))} (n ${took.length})`);
}

let closing = false;

function openPages(address) {
  const agent = new http.Agent({ maxSockets: Infinity });
  const lost = (error) => closing || console.error(`a page lost its connection: ${error.message}`);
  return Array.from({ length: PAGES }, () => http.get(`${address}events`, { agent }, (answer) => answer.on("error", lost).resume()).on("error", lost));
}

async function measureCost(demonstration, pages) {
  const pid = execFileSync("pgrep", ["-f", `^/var/tmp/hapair-demo/programs/hapair-dashboard .*/beta/`]).toString().trim();
  const look = async () => ({
    dashboard: spent(execFileSync("sh", ["-c", `cat /proc/${pid}/task/*/schedstat`]).toString()),
    hapaird: spent(await demonstration.run("beta", ["sh", "-c", "cat /proc/$(pgrep -x hapaird)/task/*/schedstat"])),
    rails: JSON.parse(await demonstration.run("beta", ["hapair", "rails", "--json"])),
    records: (await demonstration.run("beta", ["hapair", "events", "--json", "--last", "4096"])).match(/"kind":"verdict"/g)?.length || 0,
  });
  const from = await look();
  await pause(MEASURED_S * 1000);
  const to = await look();
  const seconds = (to.rails.now_ns - from.rails.now_ns) / 1e9;
  const beats = to.rails.beats.count - from.rails.beats.count;
  const due = (seconds * 1e6) / to.rails.beats.pace_us;
  const late = to.rails.judgement.limits.reduce((sum, limit, i) => sum + limit.forgiven - from.rails.judgement.limits[i].forgiven, 0);
  const [page, agent] = ["dashboard", "hapaird"].map((name) => cores(from[name], to[name], seconds));
  console.log(`${String(pages).padStart(3)} pages open: hapair-dashboard ${page} of a core, hapaird ${agent}; ` +
    `${beats} of ${due.toFixed(0)} beats, ${late} looks at the partner late, ${to.records - from.records} verdicts (${seconds.toFixed(0)} s)`);
}

const demonstration = await startDemonstration(root, build);
const browser = await openBrowser(root, screenshots);
let status = 1;
try {
  await measureScreen(demonstration, browser);
  await browser.browser.close();
  await measureCost(demonstration, 0);
  const open = openPages(demonstration.pages.beta);
  await pause(3000);
  await measureCost(demonstration, open.length);
  closing = true;
  for (const request of open) request.destroy();
  status = 0;
} catch (error) {
  console.error(error);
}
await browser.browser.close();
process.exit((await demonstration.end()) || status);
