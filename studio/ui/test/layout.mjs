import assert from "node:assert/strict";

import { assertAccessible } from "./browser.mjs";

const PHONE = { width: 390, height: 800 };

// assertLayout checks that the current page is accessible, both at its present size and at the size
// of a phone. At phone size, neither the page nor its toolbars, content or open dialog may overflow
// horizontally.
export async function assertLayout(page) {
  const wide = page.viewportSize();
  await assertAccessible(page);
  await page.setViewportSize(PHONE);
  // Wait two frames, so that the page has been laid out for the new size.
  await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
  const overflowing = await page.evaluate(() =>
    [...document.querySelectorAll("html, main, main :is(.view, .toolbar, .body), dialog[open]")]
      .filter((e) => e.scrollWidth > e.clientWidth + 1)
      .map((e) => `${e.tagName}.${e.className}`),
  );
  assert.deepEqual(overflowing, [], "wider than a phone");
  await assertAccessible(page);
  await page.setViewportSize(wide);
}
