import assert from "node:assert/strict";
import { test } from "node:test";

import { Studio } from "./browser.mjs";

// ROOKERY_SOAK_SECONDS is how long the load lasts between two measurements.
const SECONDS = Number(process.env.ROOKERY_SOAK_SECONDS ?? 1);
// The allowed growth of each of Chrome's metrics: heap bytes, DOM nodes and event listeners.
const GROWTH_MAX = { JSHeapUsedSize: 1 << 20, Nodes: 300, JSEventListeners: 30 };
// The I/O view grows until its history is full, so the first measurement waits until the view has
// received this many events. The view divides its limit (HISTORY_MAX in recording.ts) among the
// storage environments of Northwind, and this number is well above the share of the documents.
const EVENTS_TO_FILL = 50_000;
// This many queries fill the list of ended queries (ENDED_MAX in RunningQueries.svelte).
const QUERIES_PER_ROUND = 20;

// Each view, and how many times each message of its feeds is repeated.
const VIEWS = {
  "#/db/Northwind/io?span=5": 1000,
  "#/db/Load/index-performance": 20,
  "#/db/Load/statistics": 20,
  "#/running-queries": 20,
};

// repeatFeeds runs in the page. It delivers each WebSocket message many times, so that a few
// seconds simulate hours. The events in each copy get new sequence numbers, so that the page treats
// them as new. eventCount counts these events.
//
// The I/O events of indexes are left out. The history of each environment varies by a tenth of its
// share, and if all of them were full, that variation alone could exceed GROWTH_MAX.
function repeatFeeds(times) {
  globalThis.eventCount = 0;
  globalThis.WebSocket = class extends WebSocket {
    set onmessage(handler) {
      super.onmessage = ({ data }) => {
        if (data.includes('"Environments"')) {
          data = JSON.stringify(JSON.parse(data), (_, value) => (value?.Type === "Index" ? { ...value, Events: [] } : value));
        }
        for (let i = 0; i < times; i++) handler({ data: data.replace(/"Sequence":\d+/g, () => `"Sequence":${++globalThis.eventCount}`) });
      };
    }
  };
}

// measureRetained measures the memory that a page retains after garbage collection.
async function measureRetained(page) {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send("Performance.enable");
  // One garbage collection may make more memory collectable, so run several.
  for (let i = 0; i < 3; i++) await devtools.send("HeapProfiler.collectGarbage");
  const { metrics } = await devtools.send("Performance.getMetrics");
  await devtools.detach();
  return Object.fromEntries(metrics.filter((m) => m.name in GROWTH_MAX).map((m) => [m.name, m.value]));
}

test("views that are left open under load do not grow", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  await studio.call("PUT", "/admin/databases?name=Load", { DatabaseName: "Load" });
  // This query creates an auto-index, whose batches the performance view shows.
  await studio.call("POST", "/databases/Load/queries", { Query: "from Notes where Round > 0" });
  // Stop indexing, so that queries wait long enough to appear among the running queries.
  await studio.call("POST", "/databases/Northwind/admin/indexes/stop");
  const pages = {};
  for (const view in VIEWS) {
    pages[view] = await studio.page(view, { prepare: (page) => page.addInitScript(repeatFeeds, VIEWS[view]) });
  }
  const [io, , , queries] = Object.values(pages);

  // generateLoad writes and queries for SECONDS. Each round overwrites the same documents, and
  // cancels its queries only when the view shows them all. Afterward, no query is running and the
  // list of ended queries is full, so the views have no reason to show more than after the last call.
  async function generateLoad() {
    const slow = { Query: "from Orders where Freight > 1", WaitForNonStaleResults: true, WaitForNonStaleResultsTimeout: "00:03:00" };
    const end = Date.now() + SECONDS * 1000;
    for (let round = 0; Date.now() < end; round++) {
      const controller = new AbortController();
      const request = { method: "POST", body: JSON.stringify(slow), signal: controller.signal };
      const queriesEnded = Promise.allSettled(
        Array.from({ length: QUERIES_PER_ROUND }, () => fetch(`${studio.url}/databases/Northwind/queries`, request)),
      );
      for (let i = 0; i < 50; i++) {
        const note = { Round: round, "@metadata": { "@collection": "Notes" } };
        await studio.call("PUT", `/databases/Northwind/docs?id=notes/${i}`, note);
        await studio.call("PUT", `/databases/Load/docs?id=notes/${i}`, note);
      }
      const killButtons = queries.getByRole("button", { name: "Kill" });
      await killButtons.nth(QUERIES_PER_ROUND - 1).waitFor();
      controller.abort();
      await queriesEnded;
      await queries.getByText("No running queries").waitFor();
    }
  }
  const measureAll = async () =>
    Object.fromEntries(await Promise.all(Object.entries(pages).map(async ([view, page]) => [view, await measureRetained(page)])));

  do await generateLoad();
  while ((await io.evaluate(() => globalThis.eventCount)) < EVENTS_TO_FILL);
  const before = await measureAll();
  await generateLoad();
  const after = await measureAll();
  const grown = [];
  for (const view in VIEWS) {
    t.diagnostic(`${view}: ${JSON.stringify(before[view])}, then ${JSON.stringify(after[view])}`);
    for (const metric in GROWTH_MAX) {
      const growth = after[view][metric] - before[view][metric];
      if (growth > GROWTH_MAX[metric]) grown.push(`${view}: ${metric} by ${growth}`);
    }
  }
  assert.deepEqual(grown, []);
});
