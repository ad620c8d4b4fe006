import assert from "node:assert/strict";

import { assertAccessible } from "./browser.mjs";

const PHONE = { width: 390, height: 800 };

// assertLayout checks the current page in a wide window and at phone size: it must be accessible,
// and no control may overflow the window.
export async function assertLayout(page) {
  const wide = page.viewportSize();
  await assertAccessible(page);
  await page.setViewportSize(PHONE);
  await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
  const overflowing = await page.evaluate(() =>
    [...document.querySelectorAll("html, main, main :is(.view, .bar, .body), dialog[open]")]
      .filter((e) => e.scrollWidth > e.clientWidth + 1)
      .map((e) => `${e.tagName}.${e.className}`),
  );
  assert.deepEqual(overflowing, [], "wider than a phone");
  await assertAccessible(page);
  await page.setViewportSize(wide);
}
