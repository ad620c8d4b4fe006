import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessibleInBothThemes, saveScreenshot, Studio } from "./browser.mjs";

test("query statistics rank shapes, give advice, and show no values", async (t) => {
  const studio = await Studio.open(t, { sample: true, args: ["--RunInMemory=true", "--Monitoring.SlowQueryInMs=0"] });
  const page = await studio.page("#/db/Northwind/query-statistics");
  await page.getByText("No queries yet.").waitFor();

  const query = (Query) => studio.call("POST", "/databases/Northwind/queries", { Query, WaitForNonStaleResults: true });
  const index = (Name, fields) => ({ Name, Maps: [`from o in docs.Orders select new { ${fields} }`] });
  await studio.call("PUT", "/databases/Northwind/admin/indexes", {
    Indexes: [index("Orders/ByShipper", "o.ShipVia"), index("Orders/Shipping", "o.ShipVia, o.Freight")],
  });
  await query("from index 'Orders/ByShipper' limit 500");
  await query("from index 'Orders/Shipping' where Freight > 100 limit 25");
  for (let i = 0; i < 12; i++) await query(`from Orders filter ShipTo.City = 'secret${i}'`);
  for (let i = 0; i < 15; i++) await query(`from Products where id() = 'products/${i}-A'`);
  await page.reload();

  const shapes = page.getByRole("table", { name: "Most expensive queries" });
  const firstRow = shapes.locator("tbody tr").first();
  await shapes.getByText("from Orders where ShipTo.City = ?").waitFor();
  await page.getByText("Index Orders/Shipping has all fields of Orders/ByShipper.").waitFor();
  await saveScreenshot(page, "query-statistics");
  await assertAccessibleInBothThemes(page);

  await shapes.getByRole("button", { name: "Calls" }).click();
  await firstRow.getByText("from Products where id() = ?").waitFor();
  await shapes.getByRole("button", { name: "Results" }).click();
  await firstRow.getByRole("link", { name: "Orders/ByShipper" }).waitFor();

  const slowRows = page.getByRole("table", { name: "Slow queries" }).locator("tbody tr");
  await page.getByRole("button", { name: "Show all 29 slow queries" }).click();
  await slowRows.nth(28).waitFor();
  assert.doesNotMatch(await page.locator("main").innerText(), /secret/);

  await query("from Orders select Freight as '<img src=x>' limit 1");
  await page.getByLabel("Filter by query or index").fill("<IMG");
  await firstRow.getByText("'<img src=x>'").waitFor();
  assert.equal(await shapes.locator("tbody tr").count(), 1);
});
