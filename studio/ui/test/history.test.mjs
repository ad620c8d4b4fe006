// Tests that charts start with the history that the server has kept, instead of starting empty.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";

import { Studio } from "./browser.mjs";

const DB = "/databases/Northwind";

// readChartValues moves the pointer across a chart from left to right, and returns the values that
// the legend shows for the first data series. The classes .u-over (the plot area) and .u-value (a
// value in the legend, where the first is the time) belong to uPlot, the chart library.
async function readChartValues(page, title) {
  const chart = page.getByRole("img", { name: `${title} over time` });
  await chart.scrollIntoViewIfNeeded();
  const { x, y, width } = await chart.locator(".u-over").boundingBox();
  const values = [];
  for (let step = 0; step < 20; step++) {
    await page.mouse.move(x + 1 + (step * width) / 20, y + 10);
    values.push(parseFloat((await chart.locator(".u-value").nth(1).innerText()).replace(",", "")));
  }
  return values.filter((v) => !isNaN(v));
}

test("charts show what happened before they were opened", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  await studio.call("PUT", `${DB}/subscriptions`, { Name: "Notes", Query: "from Notes" });
  await studio.call("PUT", `${DB}/indexes`, { Indexes: [{ Name: "Notes", Maps: ["map('Notes', n => ({ N: n.N }))"] }] });
  const countSamples = async () => (await studio.call("GET", `${DB}/subscriptions/history?name=Notes`)).Results.length;
  async function waitForSample() {
    // Wait for the next sample of the subscription. The server takes one every five seconds.
    for (const before = await countSamples(); (await countSamples()) === before;) await setTimeout(500);
  }
  await waitForSample();
  for (let N = 0; N < 200; N++) await studio.call("PUT", `${DB}/docs?id=notes/${N}`, { N, "@metadata": { "@collection": "Notes" } });
  await studio.call("POST", `${DB}/queries`, { Query: "from index Notes", WaitForNonStaleResults: true });
  await waitForSample();
  await waitForSample();

  // openWithHistory opens a view, and waits for the response whose URL matches the pattern history.
  const openWithHistory = async (hash, history) => {
    let loaded;
    const page = await studio.page(hash, { prepare: (page) => void (loaded = page.waitForResponse(history)) });
    await (await loaded).finished();
    return page;
  };

  await t.test("traffic", async () => {
    const page = await studio.page("#/db/Northwind/traffic?kind=write");
    // There are the 200 document writes, and the few requests that set up the database.
    await page.getByRole("img", { name: /^20\d requests in 1 min/ }).waitFor();
    await page.getByLabel("Kind").selectOption("Queries");
    await page.getByRole("img", { name: /^1 request in 1 min/ }).waitFor();
    await studio.call("POST", `${DB}/queries`, { Query: "from Notes limit 1" });
    await page.getByRole("img", { name: /^2 requests in 1 min/ }).waitFor();
    // The history has no query texts, so a text filter counts only the query that was seen live.
    await page.getByLabel("Filter").fill("limit 1");
    await page.getByRole("img", { name: /^1 request in 1 min/ }).waitFor();
  });

  await t.test("overview", async () => {
    const page = await openWithHistory("#/db/Northwind/overview", /traffic-history/);
    await page.getByText("Pending writes").waitFor();
    const plot = await page.locator(".u-over").first().elementHandle();
    assert.ok((await readChartValues(page, "Requests per second (server-wide)"))[0] > 0, "no requests at the start of the chart");
    for (const title of ["Writes per second", "Documents indexed per second"]) {
      const values = await readChartValues(page, title);
      assert.ok(Math.max(...values) > 0, `${title}: ${values}`);
    }
    assert.ok(await plot.evaluate((p) => p.isConnected), "new data recreated the chart, which resets the zoom");
  });

  await t.test("subscription", async () => {
    const page = await openWithHistory("#/db/Northwind/subscription?name=Notes", /subscriptions\/history/);
    const values = await readChartValues(page, "Lag in documents");
    assert.deepEqual([values[0], values.at(-1)], [0, 200]);
  });
});
