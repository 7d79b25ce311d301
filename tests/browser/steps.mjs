// What the browser's tests have in common.
import assert from "node:assert/strict";

export const PATIENCE = { timeout: 60000 };

export const see = (page, selector, text) => page.locator(selector).filter({ hasText: text }).first().waitFor(PATIENCE);

// Reaches an element with the Tab key, and presses `key` on it.
export async function pressOn(page, target, key = "Enter") {
  await target.waitFor(PATIENCE);
  for (let tabs = 0; !await target.evaluate((element) => element === document.activeElement); tabs += 1) {
    assert.ok(tabs < 400, `the Tab key does not reach ${target}`);
    await page.keyboard.press("Tab");
  }
  if (key) await page.keyboard.press(key);
}

export async function logIn(page, name, password) {
  await pressOn(page, page.getByLabel("Name", { exact: true }), "Control+a");
  await page.keyboard.type(name);
  await pressOn(page, page.getByLabel("Password"), "Control+a");
  await page.keyboard.type(password);
  await page.keyboard.press("Enter");
}
