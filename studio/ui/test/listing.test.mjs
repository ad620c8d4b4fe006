// Tests for exploring unfamiliar documents in the document list: filters, links, columns and the
// schema. odd-data.mjs describes the documents that the tests use.

import assert from "node:assert/strict";
import { test } from "node:test";

import { until } from "../../../test/e2e/nodes.mjs";
import { setEditorText } from "./browser.mjs";
import { assertLayout } from "./layout.mjs";
import { viewUrl, button, DB, link, ODD_FIELD_NAMES, ODD_COLLECTION, openWithOddData, ODD_TEXT } from "./odd-data.mjs";

// waitForRows waits until the table has exactly the rows with these IDs, in this order.
async function waitForRows(page, ids) {
  let got;
  const read = () => page.locator(".row").evaluateAll((rows) => rows.map((row) => row.querySelector("a")?.textContent));
  await until("the rows are shown", async () => (got = await read()).join() === ids.join()).catch(() => assert.deepEqual(got, ids));
}

// addFilter adds a condition to the filter of the document list.
async function addFilter(page, field, operator, value) {
  if ((await button(page, "Filter").getAttribute("aria-expanded")) === "false") await button(page, "Filter").click();
  await page.getByLabel("Field", { exact: true }).fill(field);
  await page.getByLabel("Operator").selectOption({ label: operator });
  if (value !== undefined) await page.getByLabel("Value").fill(value);
  await button(page, "Apply filter").click();
}

test("documents and their schema", async (t) => {
  const { studio, runQuery, open } = await openWithOddData(t);

  await t.test("saving a new or cloned document under an existing ID prompts the user, and keeps the draft", async (t) => {
    // The URL parameter "like" names the document to clone.
    for (const query of [{ new: "Shippers" }, { new: "Shippers", like: "shippers/2-A" }]) {
      const page = await open(t, viewUrl("document", query), { expected: (text) => text.includes("status of 409") });
      await setEditorText(page, "New document", '{"Name": "Draft", "@metadata": {"@collection": "Drafts"}}');
      const id = page.getByRole("textbox", { name: "ID", exact: true });
      await id.fill("SHIPPERS/1-A");
      await id.press("Enter");
      await page.getByText("A document with the ID SHIPPERS/1-A already exists. Do you want to open it?").waitFor();
      if (query.like) await assertLayout(page);
      const [other] = await Promise.all([page.context().waitForEvent("page"), link(page, "Open document").click()]);
      await other.getByRole("link", { name: "Shippers", exact: true }).waitFor();
      await other.close();
      await button(page, "Save").click();
      await button(page, "Change the ID").click();
      await page.keyboard.type(`draft${query.like ? 2 : 1}\n`);
      await page.getByText(/^SHIPPERS\/draft\d saved/).waitFor();
      if (query.like) await assertLayout(page);
    }
    assert.equal((await runQuery("from Drafts where Name = 'Draft'")).TotalResults, 2);
  });

  await t.test("filter and sort cover the whole collection, and are kept in the URL", async (t) => {
    const page = await open(t, viewUrl("documents", { collection: "Orders" }));
    await page.getByRole("checkbox", { name: "Select row 1", exact: true }).click();
    await addFilter(page, "freight", ">", "100");
    await page.getByText(/290 documents, from the new auto-index\s+Auto\/Orders\/ByFreight/).waitFor();
    assert.equal(await page.getByRole("button", { name: /^Delete/ }).count(), 0, "a filtered list must not offer Delete");
    await addFilter(page, "ShipTo.Country", "starts with", "fra");
    // Activating the column header twice sorts in descending order.
    await button(page, "Freight").press("Space");
    await button(page, "Freight").press("Enter");
    const { Results } = await runQuery("from Orders where Freight > 100 and ShipTo.Country = 'France' order by Freight desc limit 5");
    await addFilter(page, "Freight", "≥", String(Results.at(-1).Freight));
    const ids = Results.map((doc) => doc["@metadata"]["@id"]);
    await waitForRows(page, ids);
    await page.getByRole("gridcell", { name: "France" }).first().waitFor();
    await assertLayout(page);
    await page.waitForURL(/%3E%3D/); // the operator ">="
    await page.reload();
    await waitForRows(page, ids);
    assert.equal(await page.getByRole("columnheader", { name: "Freight" }).getAttribute("aria-sort"), "descending");
    await link(page, "Open as query").click();
    await page.getByText("5 results").waitFor();
    await page.getByLabel("Query").getByText("Freight > $Freight and startsWith(ShipTo.Country, $Country)").waitFor();

    await page.goto(`${studio.url}/studio/${viewUrl("documents", { collection: "Orders", sort: "Freight" })}`);
    await page.getByText("830 documents, from").waitFor();
    await page.getByRole("checkbox", { name: "Select row 1", exact: true }).click();
    await page.getByRole("grid").press("End");
    await link(page, (await runQuery("from Orders order by Freight desc limit 1")).Results[0]["@metadata"]["@id"]).waitFor();
    await page.keyboard.press("Shift+Space");
    await page.getByText("830 documents selected").waitFor();
    await button(page, "Remove: Sorted by Freight").click();
    await link(page, "orders/830-A").waitFor();
  });

  await t.test("names and values of a filter are never parsed as RQL", async (t) => {
    const page = await open(t, viewUrl("documents", { collection: ODD_COLLECTION }));
    const assertFilterFinds = async (field, operator, value, ids) => {
      await addFilter(page, field, operator, value);
      await page.getByText(/^\d+ documents?/).waitFor();
      await until("the result is up to date", async () => (await page.getByText("Stale").count()) === 0);
      await waitForRows(page, ids);
      await page.getByRole("button", { name: /^Remove/ }).click();
    };
    await waitForRows(page, ["odd/2", "odd/1"]);
    for (const name of ODD_FIELD_NAMES) await assertFilterFinds(name, "=", ODD_TEXT, ["odd/1"]);
    await assertFilterFinds("select", "contains", ".*", ["odd/1"]);
    await link(page, "Places 3").click();
    await assertFilterFinds("Zip", "=", "01234", ["ALFKI"]);
    await assertFilterFinds("Zip", ">", "9", ["places/2"]);
    await assertFilterFinds("Seen", "≤", "2024-03-08", ["ALFKI"]);
    await assertFilterFinds("Seen", "=", "2024-03-08 10:30:00Z", ["ALFKI"]);
    await assertFilterFinds("Seen", "is missing", undefined, ["places/3"]);
    await page.getByRole("link", { name: /^All documents/ }).click();
    await assertFilterFinds("id", "starts with", "odd/", ["odd/1", "odd/2"]);
    await page.goto(`${studio.url}/studio/${viewUrl("documents", { collection: ODD_COLLECTION, filter: '[["a","constructor",1]]' })}`);
    await page.getByText("The filter in this link is not valid").waitFor();
  });

  await t.test("a URL update does not cancel a navigation that has begun", async (t) => {
    const page = await open(t, viewUrl("documents", { collection: "Orders", sort: "Freight" }));
    // The browser reports the navigation in a later task, so the click comes before that report.
    await button(page, "Remove: Sorted by Freight").evaluate(
      (remove, hash) => {
        location.hash = hash;
        remove.click();
      },
      viewUrl("documents", { collection: ODD_COLLECTION }),
    );
    await waitForRows(page, ["odd/2", "odd/1"]);
  });

  await t.test("a large collection is indexed only if the user agrees, and a stale result is marked", async (t) => {
    let isStale = true;
    const editResponse = (edit) => async (route) => route.fulfill({ json: edit(await (await route.fetch()).json()) });
    const page = await open(t, viewUrl("documents", { collection: "Suppliers", sort: "Name" }), {
      async prepare(page) {
        await page.route(
          /collections\/stats/,
          editResponse((s) => ({ ...s, Collections: { ...s.Collections, Suppliers: 2_000_000 } })),
        );
        await page.route(
          /\/queries\?metadataOnly=false/,
          editResponse((response) => ({ ...response, IsStale: isStale })),
        );
      },
    });
    await page.getByText("Creating one reads 2,000,000 documents").waitFor();
    assert.doesNotMatch(JSON.stringify((await studio.call("GET", `${DB}/stats`)).Indexes), /Auto\/Suppliers/);
    await button(page, "Create auto-index").click();
    await page.getByText("Stale: some changes").waitFor();
    isStale = false;
    await page.getByText("Stale: some changes").waitFor({ state: "detached" });
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await t.test("IDs of other documents are links, looked up in batches; columns can be filtered", async (t) => {
    for (const hash of [viewUrl("documents", { collection: "Places" }), viewUrl("query", { q: "from Places" })]) {
      const page = await open(t, hash);
      if (hash.includes("documents")) await link(page, "alfki").waitFor();
      else
        await page
          .getByRole("row", { name: /places\/2/ })
          .getByRole("link", { name: "places/3" })
          .waitFor();
      const links = await page.locator(".row a").allInnerTexts();
      assert.deepEqual(links.sort(), ["ALFKI", "alfki", "places/2", "places/3", "places/3"]);
      await page.getByRole("grid").press("ArrowDown");
      while ((await page.evaluate(() => document.activeElement.textContent)) !== "alfki") await page.keyboard.press("Tab");
      await page.keyboard.press("Enter");
      await page.getByLabel("Document alfki").getByText("01234").waitFor();
    }
    // The Studio checks which values are IDs of documents with a query that has the parameter $ids.
    // lookups counts these queries.
    let lookups = 0;
    const prepare = (page) => page.on("request", (request) => (lookups += request.postData()?.includes("$ids") ? 1 : 0));
    const page = await open(t, viewUrl("documents", { collection: "Orders" }), { prepare, theme: "dark" });
    await page
      .getByRole("link", { name: /^employees\// })
      .nth(15)
      .waitFor();
    assert.ok(lookups <= 2, `${lookups} requests`);

    await button(page, "Columns").click();
    await button(page, "Hide all").click();
    await page.getByLabel("Filter columns").fill("shipto.c");
    await page.getByRole("checkbox", { name: "ShipTo.Country" }).waitFor();
    await button(page, "Show all").click();
    await assertLayout(page);
    await button(page, "Apply").click();
    const columnHeaders = async () => (await page.getByRole("columnheader").allInnerTexts()).map((text) => text.trim()).filter(Boolean);
    assert.deepEqual(await columnHeaders(), ["ID", "ShipTo.City", "ShipTo.Country"]);
    await page.goto(`${studio.url}/studio/${viewUrl("query", { q: "from Orders" })}`);
    await page.getByLabel("Filter columns").fill("frei, via");
    assert.deepEqual((await columnHeaders()).sort(), ["Freight", "ID", "ShipVia"]);
    await assertLayout(page);
  });

  await t.test("the schema shows types and percentages, and links to the documents", async (t) => {
    const page = await open(t, viewUrl("documents", { collection: "Orders" }), { theme: "dark" });
    await link(page, "View schema").click();
    await page.getByText("Based on all 830 documents").waitFor();
    await link(page, "Lines[].Product").waitFor();
    await assertLayout(page);
    await link(page, "Places 3").click();
    const row = (name) => page.getByRole("row").filter({ has: link(page, name) });
    await row("Zip").getByText("Mixed types").waitFor();
    await assertLayout(page);
    // Each case has a field, the name of a link in that field's row, and the documents that the
    // link must list.
    for (const [field, name, ids] of [
      ["Zip", "number 33%", ["places/2"]],
      ["Zip", "string 67%", ["ALFKI", "places/3"]],
      ["Tags[]", "number 100%", ["ALFKI"]],
      ["Far", "array 50%", ["places/2"]],
      ["Zip", '"01234"', ["ALFKI"]],
      ["Seen", "missing in 1", ["places/3"]],
      ["Tags[]", "Tags[]", ["ALFKI"]],
    ]) {
      await link(row(field), name).click();
      await waitForRows(page, ids);
      await page.goBack();
    }
    await page.getByLabel("Only mixed types (3)").check();
    await page.getByLabel("Filter fields").fill("z");
    assert.equal(await page.getByRole("row").count(), 2);
  });
});
