import { suite, test } from "node:test";

import { assertAccessible, skipInMainRun, Studio, setEditorText } from "./browser.mjs";

suite("indexes", () => {
  test("are created, corrected, monitored, inspected, paused and deleted", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/db/Northwind/index", { expected: (text) => text.includes("400") });
    await page.getByLabel("Name").fill("Orders/ByCity");
    await setEditorText(page, "Map 1", "from o in docs.Orders select new { o.ShipTo.City, ");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("alert").getByText("map 1 of 1: line 1").waitFor();
    await page.locator(".cm-lintRange-error").first().waitFor();
    await setEditorText(page, "Map 1", "from o in docs.Orders select new { o.ShipTo.City, Count = 1 }");
    await setEditorText(
      page,
      "Reduce",
      "from r in results group r by r.City into g select new { City = g.Key, Count = g.Sum(x => x.Count) }",
    );
    await assertAccessible(page);

    // The Test panel runs the definition without saving it. It shows the entries, the results and
    // the position of errors.
    await page.getByRole("button", { name: "Test" }).click();
    const testPanel = page.getByRole("region", { name: "Test" });
    await testPanel.getByRole("tab", { name: /^Results/ }).waitFor();
    await testPanel.getByRole("textbox", { name: "Query" }).fill("where Count > 100");
    await testPanel.getByRole("button", { name: "Run" }).click();
    await testPanel.getByRole("tab", { name: "Query (0)" }).click();
    await testPanel.getByRole("tab", { name: "Entries (100)" }).click();
    await testPanel.getByRole("link", { name: "orders/1-A" }).waitFor();
    await assertAccessible(page);
    // This map divides by zero for every city whose name has six letters.
    await setEditorText(page, "Map 1", "from o in docs.Orders select new { o.ShipTo.City, Count = 1 / (o.ShipTo.City.Length - 6) }");
    await testPanel.getByRole("button", { name: "Run" }).click();
    await testPanel.getByRole("tab", { name: /^Errors/ }).click();
    await testPanel.getByText("line 1, column").first().waitFor();
    await page.locator(".cm-lintRange-error").first().waitFor();
    await setEditorText(page, "Map 1", "from o in docs.Orders select new { o.ShipTo.City, Count = 1 }");
    await page.getByRole("button", { name: "Test" }).click();

    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("link", { name: "Terms" }).click();
    await page.getByRole("link", { name: "bristol" }).waitFor();

    await page.goto(`${studio.url}/studio/#/db/Northwind/indexes`);
    const row = page.getByRole("row", { name: /Orders\/ByCity/ });
    await row.getByText("Up to date").waitFor();
    await assertAccessible(page);
    await row.getByRole("checkbox").check();
    await page.getByRole("button", { name: "Pause" }).click();
    await row.getByText("Paused").waitFor();
    await page.getByRole("button", { name: "Resume" }).click();
    await row.getByText("Up to date").waitFor();
    await page.getByRole("button", { name: "Delete" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await row.waitFor({ state: "detached" });
  });

  test("have options, and terms that link to the matching documents", skipInMainRun, async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/db/Northwind/index");
    await page.getByLabel("Name").fill("Orders/Totals");
    await setEditorText(page, "Map 1", "map('Orders', o => ({ Company: o.Company, Lines: lines(o) }))");
    await setEditorText(
      page,
      "Reduce",
      "groupBy(x => x.Company).aggregate(g => ({ Company: g.key, Lines: g.values.reduce((n, v) => n + v.Lines, 0) }))",
    );
    await page.getByLabel("New additional source").fill("counting");
    await page.getByRole("button", { name: "Add source" }).click();
    await setEditorText(page, "Script counting", "function lines(o) { return o.Lines.length; }");
    await page.getByLabel("New setting").fill("Indexing.MaxStepsForScript");
    await page.getByRole("button", { name: "Add setting" }).click();
    await page.getByLabel("Indexing.MaxStepsForScript", { exact: true }).fill("20000");
    await page.getByLabel("Output reduce results to collection").fill("Totals");
    await assertAccessible(page);
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByText("Orders/Totals saved.").waitFor();
    await page.goto(`${studio.url}/studio/#/db/Northwind/documents?collection=Totals`);
    await page
      .getByRole("link", { name: /^Totals/ })
      .first()
      .waitFor();

    await studio.call("POST", "/databases/Northwind/queries", { Query: "from Employees where search(Notes, 'crate')" });
    const terms = new URLSearchParams({ name: "Auto/Employees/BySearch(Notes)", field: "search(Notes)" });
    await page.goto(`${studio.url}/studio/#/db/Northwind/terms?${terms}`);
    await page.getByRole("listitem").nth(2).waitFor();
    await assertAccessible(page);
    await page.getByRole("link", { name: "crate", exact: true }).click();
    await page.getByRole("link", { name: "employees/2-A" }).waitFor();
  });
});
