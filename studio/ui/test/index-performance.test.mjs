import assert from "node:assert/strict";
import { suite, test } from "node:test";

import { assertAccessible, Studio } from "./browser.mjs";

const ORDERS = { Name: "Orders/Lines", Maps: ["from o in docs.Orders from l in o.Lines select new { l.Product, l.Quantity }"] };

suite("indexing performance", () => {
  test("shows batches live, and again from a link", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/db/Northwind/index-performance?span=30");
    await studio.call("PUT", "/databases/Northwind/indexes", { Indexes: [ORDERS] });
    // The index was created after the page had loaded, so its row, with 830 documents, can only
    // have come from the live feed.
    const row = page.getByRole("row", { name: /^Orders\/Lines .*830/ });
    await row.waitFor();
    const { Results } = await studio.call("GET", "/databases/Northwind/indexes/performance?name=Orders/Lines");
    const entries = Results[0].Performance.reduce((sum, b) => sum + b.OutputCount, 0);
    assert.match(await row.innerText(), new RegExp(`830\\s+${entries.toLocaleString("en-US")}`));
    await assertAccessible(page);

    // "Show all" puts the visible time range into the URL ("at"), and a reload restores it.
    // Hovering over a bar of the timeline then shows the details of that batch.
    await page.getByRole("button", { name: "Show all" }).click();
    await page.waitForURL(/at=/);
    await page.reload();
    await row.waitFor();
    const canvas = page.locator('canvas[data-name="Orders/Lines"]');
    // paintedX is the middle one of the painted pixels in the bottom row of the canvas, in CSS
    // pixels. A pixel has four bytes, of which the last is its opacity.
    const paintedX = await canvas.evaluate((canvas) => {
      const { data } = canvas.getContext("2d").getImageData(0, canvas.height - 1, canvas.width, 1);
      const columns = Array.from({ length: canvas.width }, (_, x) => x).filter((x) => data[x * 4 + 3] > 0);
      return (columns[Math.floor(columns.length / 2)] * canvas.clientWidth) / canvas.width;
    });
    await canvas.hover({ position: { x: paintedX, y: 30 } });
    await page.getByRole("tooltip").getByText("830 documents").waitFor();
    await page.getByRole("tooltip").getByText("Map").waitFor();
    await row.getByRole("link", { name: "Orders/Lines" }).click();
    await page.getByRole("navigation", { name: "Parts of the index" }).waitFor();
    await page.getByRole("button", { name: "Dark theme" }).click();
    await assertAccessible(page);
  });
});
