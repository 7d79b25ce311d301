// Chromium and axe-core, as the browser's tests use them: no other host, no serious violation, screenshots by number.
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";

const WIDE = { width: 1440, height: 1000 };
const PHONE = { width: 390, height: 844 };

export async function openBrowser(root, screenshots) {
  const packages = createRequire(`${root}/build/browser/package.json`);
  const { chromium } = packages("playwright-core");
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM || execFileSync("sh", ["-c", "command -v chromium"]).toString().trim(),
    args: ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"],
  });
  return new Watcher(browser, packages.resolve("axe-core/axe.min.js"), screenshots);
}

class Watcher {
  constructor(browser, axe, screenshots) {
    Object.assign(this, { browser, axe, screenshots, shots: 0, foreign: [], violations: [], errors: [] });
  }

  async open(address, options = {}) {
    // The page's own policy forbids axe as it forbids any other script; what the policy says is tested by itself.
    const context = await this.browser.newContext({ viewport: WIDE, bypassCSP: true, timezoneId: "Europe/Berlin", ...options });
    const page = await context.newPage();
    page.on("request", (request) => {
      if (!request.url().startsWith(address.split("#")[0]) && !request.url().startsWith("data:")) this.foreign.push(request.url());
    });
    page.on("pageerror", (error) => this.errors.push(error.message));
    page.on("console", (message) => /Content Security Policy/.test(message.text()) && this.errors.push(message.text()));
    await page.goto(address);
    return page;
  }

  async shoot(page, name, fullPage = true) {
    this.shots += 1;
    await page.screenshot({ path: `${this.screenshots}/${String(this.shots).padStart(2, "0")}-${name}.png`, fullPage, animations: "disabled" });
  }

  async check(page, where) {
    await page.addScriptTag({ path: this.axe });
    const { violations } = await page.evaluate(() => globalThis.axe.run());
    for (const { id, impact, help, nodes } of violations) {
      if (impact !== "serious" && impact !== "critical") continue;
      this.violations.push(`${where}: ${id} (${impact}): ${help}: ${nodes.map((node) => node.target).join(", ")}`);
    }
  }

  // The same moment in both schemes and both sizes.
  async everyLook(page, name) {
    for (const [size, viewport] of Object.entries({ wide: WIDE, phone: PHONE })) {
      await page.setViewportSize(viewport);
      for (const colorScheme of ["light", "dark"]) {
        await page.emulateMedia({ colorScheme });
        await page.waitForTimeout(900); // for a plot in the scheme's colours
        await this.shoot(page, `${name}-${size}-${colorScheme}`);
        await this.check(page, `${name}, ${size}, ${colorScheme}`);
        if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) this.violations.push(`${name}, ${size}: wider than the screen`);
      }
    }
    await page.setViewportSize(WIDE);
    await page.emulateMedia({ colorScheme: "light" });
  }
}
