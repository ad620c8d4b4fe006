import assert from "node:assert/strict";
import { suite, test } from "node:test";

import { assertAccessible, Studio } from "./browser.mjs";

const SHIPPERS = {
  Name: "Shippers",
  Maps: ["from o in docs.Orders select new { o.ShipVia, Count = 1, o.Freight }"],
  Reduce:
    "from r in results group r by r.ShipVia into g select new { ShipVia = g.Key, Count = g.Sum(x => x.Count), Freight = g.Sum(x => x.Freight) }",
};

suite("map-reduce", () => {
  test("drills down from results to documents, and finds the results of a document", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    await studio.call("PUT", "/databases/Northwind/indexes", { Indexes: [SHIPPERS] });
    const queryResult = await studio.call("POST", "/databases/Northwind/queries", {
      Query: "from index 'Shippers' order by Count desc",
      WaitForNonStaleResults: true,
    });
    const page = await studio.page("#/db/Northwind/map-reduce?name=Shippers", { theme: "dark" });
    await page.getByRole("button", { name: queryResult.Results[0].ShipVia }).click();

    // The first table lists the partial results of the selected reduce result. Each has a button
    // whose label starts with its number of map results, and these numbers add up to Count.
    // Expanding the second partial result lists that many map results in the last table.
    const numbers = async (table) => (await table.getByRole("row").locator("button").allInnerTexts()).map((text) => parseInt(text));
    const firstTable = page.getByRole("table").first();
    await firstTable.getByRole("button").nth(1).click();
    const lastTable = page.getByRole("table").last();
    await lastTable.getByRole("link", { name: "orders/" }).first().waitFor();
    const mapResultCounts = await numbers(firstTable);
    assert.equal(
      mapResultCounts.reduce((sum, n) => sum + n, 0),
      queryResult.Results[0].Count,
    );
    assert.equal(await lastTable.getByRole("link").count(), mapResultCounts[1]);
    await assertAccessible(page);

    await page.getByLabel("Document").fill("orders/7-A");
    await page.getByLabel("Document").press("Enter");
    await page.getByText("orders/7-A contributes to:").waitFor();
    await page.getByRole("table").last().locator("tr.selected").getByRole("link", { name: "orders/7-A", exact: true }).waitFor();
    await assertAccessible(page);
  });
});
