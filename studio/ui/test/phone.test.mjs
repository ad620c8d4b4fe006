import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessible, Studio, tempDir } from "./browser.mjs";
import { VIEWS, visit } from "./views.mjs";

const PHONE = { width: 390, height: 780 };

// QUERIES holds query strings by the path of a view. Each view must fit the screen without a query
// string and with each of these. The view "terms" is opened only with one, because it shows a
// particular index.
const QUERIES = {
  documents: ["collection=Orders"],
  document: ["id=orders/1-A", "id=orders/1-A&tab=revisions"],
  index: ["name=Shippers"],
  terms: ["name=Shippers"],
  analyzer: ["name=Folded"],
  manual: ["page=rql.md", "page=settings.md"],
  "map-reduce": ["name=Shippers&docId=orders/7-A"],
  subscription: ["name=Orders to ship"],
};

const SHIPPERS = {
  Name: "Shippers",
  Maps: ["from o in docs.Orders select new { o.ShipVia, Count = 1, o.Freight }"],
  Reduce:
    "from r in results group r by r.ShipVia into g select new { ShipVia = g.Key, Count = g.Sum(x => x.Count), Freight = g.Sum(x => x.Freight) }",
  Fields: { ShipVia: { Indexing: "Exact" } },
};

// findOverflow lists the elements whose content overflows horizontally. A container with only a
// table may overflow, because the table scrolls in it.
const findOverflow = (page) =>
  page.evaluate(() =>
    [...document.querySelectorAll("html, .app-shell > header, .app-shell > footer, main, .view-container, .view, .toolbar, .body")]
      .filter((box) => box.scrollWidth > box.clientWidth)
      .filter((box) => !(box.matches(".body") && box.children.length === 1 && box.firstElementChild.matches("table")))
      .map((box) => `${box.localName}.${box.classList[0] ?? ""} by ${box.scrollWidth - box.clientWidth} px`),
  );

test("on a phone", async (t) => {
  const studio = await Studio.open(t, { sample: true, secured: true });
  // Give the views content, including long names, because an empty view would always fit. The
  // backup schedule is due only on February 29.
  const { Key } = await studio.key("ada.lovelace@example.com", "ClusterAdmin");
  await studio.call("PUT", "/databases/Northwind/indexes", { Indexes: [SHIPPERS] });
  await studio.call("POST", "/databases/Northwind/queries", { Query: "from index 'Shippers'", WaitForNonStaleResults: true });
  await studio.call("PUT", "/databases/Northwind/subscriptions", { Name: "Orders to ship", Query: "from Orders", Retries: 1 });
  await studio.call("POST", "/databases/Northwind/admin/expiration/config", { Disabled: false });
  await studio.call("PUT", "/databases/Northwind/docs?id=invoices-of-the-northern-branch|", {});
  const Code = JSON.stringify({ Tokenizer: "Standard", Filters: ["LowerCase", "AsciiFolding", "PorterStem"] });
  await studio.call("PUT", "/databases/Northwind/admin/analyzers", { Analyzers: [{ Name: "Folded", Code }] });
  const hour = { Value: 3600, Unit: "Second" };
  await studio.call("POST", "/databases/Northwind/admin/timeseries/config", {
    Collections: { Employees: { Policies: [{ Name: "ByHour", AggregationTime: hour, RetentionTime: hour }] } },
    NamedValues: { Employees: { Location: ["Latitude", "Longitude"] } },
  });
  const rareBackup = { Name: "Rare", FullBackupFrequency: "0 0 29 2 *", LocalSettings: { FolderPath: tempDir(t) } };
  await studio.call("POST", "/databases/Northwind/admin/periodic-backup", rareBackup);
  const page = await studio.page("#/db/Northwind/statistics", { ...PHONE, key: Key });

  await t.test("the menu is collapsed, opens over the view, and collapses again", async () => {
    const [button, menu] = [page.getByRole("button", { name: "Menu" }), page.getByRole("navigation", { name: "Views" })];
    await button.waitFor();
    assert.equal(await menu.count(), 0);
    await button.click();
    await assertAccessible(page);
    await menu.getByRole("link", { name: "Indexes" }).click();
    await page.getByRole("heading", { level: 1, name: "Indexes" }).waitFor();
    await menu.waitFor({ state: "detached" });
    await assertAccessible(page);

    const closeActions = [
      () => page.keyboard.press("Escape"),
      () => page.mouse.click(PHONE.width - 10, 300), // outside the menu
      () => page.getByRole("button", { name: "Close" }).click(),
      () => menu.getByRole("link", { name: "Indexes" }).click(), // the current view
    ];
    for (const closeMenu of closeActions) {
      await button.click();
      await menu.waitFor();
      await closeMenu();
      await menu.waitFor({ state: "detached" });
      assert.ok(await button.evaluate((b) => b === document.activeElement), `the focus is not on the button after ${closeMenu}`);
    }
  });

  await t.test("no view scrolls horizontally", async () => {
    const found = [];
    for (const view of VIEWS) {
      for (const query of view.path === "terms" ? QUERIES.terms : ["", ...(QUERIES[view.path] ?? [])]) {
        await visit(page, view, query);
        for (const what of await findOverflow(page)) found.push(`${view.title} ${query}: ${what}`);
      }
    }
    assert.deepEqual(found, []);
  });
});
