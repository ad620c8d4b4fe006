// Measures how long some views take until they are ready for input (the time to interactive),
// starting from an empty cache. "make bench-studio" prints the medians. This is not a test: the
// numbers are meaningful only on an idle machine.

import { Studio } from "./browser.mjs";

const ROUNDS = Number(process.env.ROUNDS ?? 3);
const CPU_SLOWDOWNS = [1, 4]; // CPU throttling factors for the browser

// For each view, its URL hash and an element that shows that it has loaded.
const VIEWS = {
  "the first page": ["", (page) => page.getByRole("link", { name: "Northwind" })],
  documents: ["#/db/Northwind/documents?collection=Orders", (page) => page.getByRole("link", { name: "orders/830-A" })],
  query: ["#/db/Northwind/query?q=from+Orders", (page) => page.getByRole("textbox", { name: "Query" })],
};

// measureLoad returns the milliseconds until a view is painted and the page can handle the next
// click.
async function measureLoad(studio, [hash, readyLocator], slowdown) {
  const page = await studio.page(hash, {
    prepare: async (page) => {
      const devtools = await page.context().newCDPSession(page);
      await devtools.send("Emulation.setCPUThrottlingRate", { rate: slowdown });
    },
  });
  await readyLocator(page).first().waitFor();
  // A timer that is set in an animation frame fires after that frame is painted. performance.now
  // counts from the start of the navigation.
  const ms = await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(() => resolve(performance.now())))));
  await page.context().close();
  return ms;
}

// Studio.open expects a test context, and gets a substitute that only collects the cleanup hooks.
const cleanups = [];
const studio = await Studio.open({ after: (cleanup) => cleanups.push(cleanup) }, { sample: true });
const times = new Map();
for (let round = 0; round <= ROUNDS; round++) {
  for (const slowdown of CPU_SLOWDOWNS) {
    for (const view in VIEWS) {
      const ms = await measureLoad(studio, VIEWS[view], slowdown);
      const name = view + (slowdown > 1 ? `, processor ${slowdown} times slower` : "");
      if (round > 0) times.set(name, [...(times.get(name) ?? []), ms]); // the first round warms up the server and the browser
    }
  }
}
for (const [name, list] of times) {
  list.sort((a, b) => a - b);
  const [median, min, max] = [list[list.length >> 1], list[0], list.at(-1)].map(Math.round);
  console.log(`${name.padEnd(44)} ${median} ms   ${min} to ${max}`);
}
for (const cleanup of cleanups) await cleanup();
