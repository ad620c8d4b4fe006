// Tests for hints: above results, in confirmations, in the statistics, and as errors.

import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessible, intercept } from "./browser.mjs";
import { assertLayout } from "./layout.mjs";
import { DB, viewUrl, button, openWithOddData } from "./odd-data.mjs";

test("hints", async (t) => {
  const { studio, open } = await openWithOddData(t);
  const MARKUP = "<img src=x>";
  const MISMATCH = `from Orders where Freight > '100' and Company != '${MARKUP}'`;
  const failOnHints = (value) => studio.call("PUT", `${DB}/admin/configuration/settings`, { "Query.FailOnHints": value });

  await t.test("a proposed query is shown as text, and applied with one click", async (t) => {
    const page = await open(t, viewUrl("query", { q: MISMATCH }));
    await page.getByRole("status").locator("code", { hasText: MARKUP }).waitFor();
    await assertLayout(page);
    await assertAccessible(page);
    await button(page, "Use this query").click();
    await page.getByText("290 results").waitFor();
    await page.goto(`${studio.url}/studio/${viewUrl("query-statistics")}`);
    await page.getByText("TypeMismatch in 1 call").waitFor();
  });

  await t.test("a refused query offers its correction, and filters still work", async (t) => {
    await failOnHints("true");
    t.after(() => failOnHints("false"));
    const page = await open(t, viewUrl("query", { q: MISMATCH }), { expected: (text) => /status of 400/.test(text) });
    await page.getByText("Query.FailOnHints refuses this query").waitFor();
    await button(page, "Use this query").click();
    await page.getByText("290 results").waitFor();
    await page.goto(`${studio.url}/studio/${viewUrl("documents", { collection: "Orders", filter: '[["Frieght",">",100]]' })}`);
    await button(page, "Use Freight").click();
    await page.getByText("290 documents").waitFor();
  });

  await t.test("the confirmation of a patch shows the count and the hints", async (t) => {
    await failOnHints("TypeMismatch");
    t.after(() => failOnHints("false"));
    const q = "from Orders where Freight > '100' or ShipTo.City = 'London' update { this.Seen = true; }";
    const page = await open(t, viewUrl("patch", { q }));
    await button(page, "Run on all…").click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("refuses a query with the hint TypeMismatch").waitFor();
    assert.ok(await dialog.getByRole("button", { name: /^Patch \d+ documents$/ }).isDisabled());
    await assertAccessible(page);
    await button(dialog, "Use this query").click();
    await page.getByText(/The query matches 3\d\d documents/).waitFor();
    await button(page, "Run on all…").click();
    await dialog.getByRole("button", { name: /^Patch 3\d\d documents$/ }).click();
    await page
      .getByText(/^Patched 3\d\d documents/)
      .first()
      .waitFor();
  });

  await t.test("the confirmation of a delete shows the count of a dry run", async (t) => {
    const page = await open(t, viewUrl("documents", { collection: "Places" }));
    await button(page, "Delete all").click();
    await page.getByText("This deletes 3 documents.").waitFor();
    await page.getByLabel(/Type Places/).fill("Places");
    await button(page, "Delete 3 documents").click();
    await page.getByText("No documents in Places.").waitFor();
  });

  await t.test("forms show the hints and warnings of a response", async (t) => {
    const json = { Name: "c", Hints: [{ Kind: "UnknownField", Name: "x", Message: `hint ${MARKUP}` }], Warnings: ["a warning"] };
    const page = await open(t, viewUrl("schema-validation"));
    const waitForNotes = async () => {
      await page.getByText(`hint ${MARKUP}`).waitFor();
      await page.getByText("a warning").waitFor();
    };
    await intercept(page, /admin\/(schema-validation\/config|unique-constraints|configuration\/settings)/, (route) =>
      route.fulfill({ json }),
    );
    await page.getByLabel("Validate writes").uncheck();
    await button(page, "Save").click();
    await waitForNotes();

    await page.goto(`${studio.url}/studio/${viewUrl("unique-fields")}`);
    await button(page, "New constraint").click();
    await page.getByLabel("Collection", { exact: true }).fill("Orders");
    await page.getByLabel("Fields, separated by commas").fill("x");
    await page.getByLabel(/Switch Northwind/).check();
    await button(page, "Add constraint").click();
    await waitForNotes();
  });

  await t.test("a new database refuses misleading queries", async (t) => {
    const page = await open(t, "#/databases");
    await button(page, "New database").click();
    await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("Shop");
    await button(page, "Create").click();
    await page.waitForURL(/Shop/);
    assert.deepEqual((await studio.call("GET", "/admin/databases?name=Shop")).Settings, { "Query.FailOnHints": "AmbiguousName,OpenRange" });
  });
});
