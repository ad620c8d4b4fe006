import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { assertAccessible, skipInMainRun, Studio } from "./browser.mjs";

const documentsUrl = (collection) => `#/db/Northwind/documents${collection ? `?collection=${collection}` : ""}`;

test("documents", async (t) => {
  const studio = await Studio.open(t, { sample: true });

  await t.test("collections are listed with live counts, their documents in a table", async (t) => {
    const page = await studio.page(documentsUrl(), { height: 1000 }); // tall enough to reach the first order
    const collections = page.getByRole("navigation", { name: "Collections" });
    await collections.getByRole("link", { name: "Orders 830" }).waitFor();
    await page.getByRole("grid", { name: "All documents" }).getByText("Company: companies/").first().waitFor();
    await assertAccessible(page);

    await collections.getByRole("link", { name: "Orders 830" }).click();
    const grid = page.getByRole("grid", { name: "Orders" });
    await grid.getByRole("columnheader", { name: "Freight" }).waitFor();
    await grid.getByRole("link", { name: "orders/830-A" }).waitFor();
    await assertAccessible(page);

    // Writes by other clients appear automatically, with their numbers exactly as written.
    await studio.call("PUT", "/databases/Northwind/docs?id=orders/new", { Freight: 1, "@metadata": { "@collection": "Orders" } });
    await fetch(`${studio.url}/databases/Northwind/docs?id=orders/exact`, {
      method: "PUT",
      body: '{"Freight":3.50,"Company":12345678901234567890,"@metadata":{"@collection":"Orders"}}',
    });
    await grid.getByText("3.50", { exact: true }).waitFor();
    await grid.getByText("12345678901234567890").waitFor();
    await collections.getByRole("link", { name: "Orders 832" }).waitFor();

    // The end of the table loads without the rows in between.
    await grid.focus();
    await page.keyboard.press("End");
    await grid.getByRole("link", { name: "orders/1-A", exact: true }).waitFor();
  });

  await t.test("columns are chosen, and remembered", skipInMainRun, async (t) => {
    const page = await studio.page(documentsUrl("Orders"), { theme: "dark" });
    await page.getByRole("button", { name: "Columns" }).click();
    await page.getByRole("checkbox", { name: "Company" }).uncheck();
    // Nested fields are among the suggestions of "Add a field".
    await page.locator('#fields option[value="ShipTo.City"]').waitFor({ state: "attached" });
    await page.getByLabel("Add a field").fill("ShipTo.City");
    await page.getByRole("button", { name: "Add" }).click();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Apply" }).click();
    for (const _ of ["now", "after a reload"]) {
      await page.getByRole("columnheader", { name: "ShipTo.City" }).waitFor();
      await page.getByRole("gridcell", { name: "Bologna" }).first().waitFor();
      assert.equal(await page.getByRole("columnheader", { name: "Company" }).count(), 0);
      await page.reload();
    }
  });

  await t.test("selected documents are exported and deleted, and a whole collection is deleted", async (t) => {
    const page = await studio.page(documentsUrl("Shippers"));
    await page.getByRole("checkbox", { name: "Select row 1" }).click();
    await page.getByRole("checkbox", { name: "Select row 2" }).click({ modifiers: ["Shift"] });
    await page.getByText("2 documents selected").waitFor();
    await page.getByRole("button", { name: "Export" }).click();
    const download = page.waitForEvent("download");
    await page.getByRole("dialog").getByRole("button", { name: "Export" }).click();
    const lines = readFileSync(await (await download).path(), "utf8")
      .trim()
      .split(/\r?\n/);
    // The CSV file has a header and two rows. An apostrophe precedes each "@" at the start of a
    // cell, so that a spreadsheet does not take the cell for a formula.
    assert.equal(lines.length, 3, lines.join("\n"));
    assert.match(lines[0], /^'@id,Name,.*'@metadata\.@last-modified$/);

    // A JSON Lines export has the selected documents, with their IDs in the metadata.
    await page.getByRole("button", { name: "Export" }).click();
    await page.getByLabel("JSON Lines").check();
    const second = page.waitForEvent("download");
    await page.getByRole("dialog").getByRole("button", { name: "Export" }).click();
    const ids = readFileSync(await (await second).path(), "utf8")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line)["@metadata"]["@id"]);
    assert.deepEqual(ids.sort(), ["shippers/2-A", "shippers/3-A"]);

    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete", exact: true }).click();
    await page.getByRole("link", { name: "Shippers 1" }).waitFor();
    await page.getByRole("button", { name: "Delete all" }).click();
    await page.getByLabel(/Type Shippers/).fill("Shippers");
    await page.getByRole("button", { name: "Delete 1 document" }).click();
    await page.getByText("No documents in Shippers.").waitFor();
  });
});
