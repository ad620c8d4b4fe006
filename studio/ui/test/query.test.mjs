import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { suite, test } from "node:test";

import { createServer } from "vite";

import {
  assertAccessible,
  assertAccessibleInBothThemes,
  intercept,
  skipInMainRun,
  saveScreenshot,
  Studio,
  setEditorText,
} from "./browser.mjs";

// CORPUS is the directory with the test cases of the server's RQL parser. In each file, a line
// "====" separates the cases, and a line "----" separates a query from its expected result. Lines
// that start with "#" are comments.
const CORPUS = fileURLToPath(new URL("../../../internal/query/rql/testdata/", import.meta.url));

suite("the grammar of RQL", () => {
  test("accepts the test queries of the server's parser", async (t) => {
    // Vite compiles the TypeScript module and its grammar, which Node cannot import directly.
    const vite = await createServer({
      root: fileURLToPath(new URL("..", import.meta.url)),
      server: { middlewareMode: true, watch: null },
      logLevel: "error",
    });
    t.after(() => vite.close());
    const { rqlLanguage } = await vite.ssrLoadModule("/src/editor/rql.ts");
    let queries = 0;
    for (const name of readdirSync(CORPUS)) {
      for (const entry of readFileSync(CORPUS + name, "utf8").split("\n====\n")) {
        const [annotated, result = ""] = entry.split("\n----\n");
        const text = annotated.replace(/^#.*\n/gm, "");
        // Skip the queries that the server rejects, and those with nested template literals or
        // braces in regular expressions: finding the end of such a script would require
        // JavaScript's own grammar.
        if (result.startsWith("error") || text.includes("`nested")) continue;
        queries++;
        rqlLanguage.parser.parse(text).iterate({
          enter: (node) => assert.ok(!node.type.isError, `${name}: syntax error at character ${node.from} of:\n${text}`),
        });
      }
    }
    assert.ok(queries > 50, `only ${queries} queries were found`);
  });
});

suite("queries", () => {
  test("with reports are completed, drawn and explained", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const source = "from Orders as o join Shippers as s on id(s) = o.ShipVia unnest o.Lines as l";
    const report = `${source}\nwhere o.OrderedAt.Year = 1997 group by Month, s.Name
select date_trunc('month', o.OrderedAt) as Month, s.Name, sum(l.Quantity * l.PricePerUnit) as Revenue`;
    const page = await studio.page("#/db/Northwind/query?tab=chart&q=" + encodeURIComponent(report));
    const lines = page.getByRole("img", { name: "Line chart of Revenue for each Month" });
    await lines.waitFor();
    assert.equal(await lines.locator("polyline").count(), 3);
    await assertAccessible(page);
    await saveScreenshot(page, "report");
    await page.getByLabel("Type").selectOption("Bar");
    assert.equal(
      await page
        .getByRole("img", { name: /^Bar chart/ })
        .locator("rect")
        .count(),
      36,
    );

    await page.getByRole("button", { name: "Explain" }).click();
    await page.getByRole("row", { name: /^join Shippers as s 451 / }).waitFor();

    for (const [typed, offered] of [
      ["l.Quan", "l.Quantity"],
      ["s.Pho", "s.Phone"],
      ["date_t", "date_trunc"],
    ]) {
      await setEditorText(page, "Query", `${source} select `);
      await page.keyboard.type(typed);
      await page.getByRole("option", { name: offered }).first().waitFor();
    }
  });

  test("are run, corrected, explained, saved and linked to", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page(
      "#/db/Northwind/query?q=" + encodeURIComponent("from Orders where Freight > 100 include Company, timings(), explanations()"),
      {
        expected: (text) => text.includes("400"), // caused by the invalid query
      },
    );
    const runQuery = async (text) => {
      await setEditorText(page, "Query", text);
      await page.keyboard.press("Control+Enter");
    };

    await page.getByText("290 results").waitFor();
    await page.getByRole("link", { name: "orders/100-A" }).waitFor();
    await assertAccessible(page);
    await saveScreenshot(page, "query");
    for (const tab of ["JSON", "Includes", "Explanations", "Timings", "Map"]) {
      await page.getByRole("tab", { name: tab }).click();
      await page.getByRole("tabpanel", { name: tab }).waitFor();
    }
    await page.locator("circle").first().waitFor();
    await page.waitForURL(/tab=map/i);
    const link = page.url();

    await runQuery("from Orders where Freight > ");
    await page.getByRole("alert").getByText("expected a value after '>'").waitFor();
    await page.locator(".cm-lintRange-error").first().waitFor();

    await runQuery("from Orders select facet(ShipTo.Country, sum(Freight)), facet(Freight < 50, Freight >= 50)");
    await page.getByRole("cell", { name: "argentina" }).waitFor();
    await assertAccessible(page);

    await runQuery("from Products select facet(Category, sum(PricePerUnit), sum(UnitsInStock))");
    await page.getByRole("cell", { name: "UnitsInStock" }).first().waitFor();

    await runQuery("from Employees where search(Notes, 'crate') include highlight(Notes, 60, 1)");
    await page.getByRole("tab", { name: "Highlights" }).click();
    await page.locator("mark", { hasText: "crate" }).waitFor();

    await page.getByRole("button", { name: "Explain" }).click();
    await page
      .getByRole("cell", { name: /Auto\/Employees/ })
      .first()
      .waitFor();
    await page.getByText(/^Auto\/\S+ answers this query\.$/).waitFor();
    await page.waitForURL(/explain/);
    await page.reload();
    await page.getByText(/^Auto\/\S+ answers this query\.$/).waitFor();
    // Hold the request back, so that the view can be seen while the query is running.
    let releaseRequest;
    await intercept(page, /\/queries(\?|$)/, (route) => (releaseRequest = () => route.continue()));
    await page.keyboard.press("Control+Enter"); // works wherever the focus is
    await page.getByText("Running the query…").waitFor();
    await releaseRequest();
    await page.unroute(/\/queries(\?|$)/);
    await page.getByRole("tab", { name: "Highlights" }).waitFor();

    // The word at the cursor is completed, without an extra space.
    const typeAndComplete = async (typed, name) => {
      await page.keyboard.type(typed);
      await page.getByRole("option", { name }).first().click();
    };
    // Select the old query, so that typing replaces it.
    await page.getByRole("textbox", { name: "Query" }).press("Control+a");
    await typeAndComplete("fr", "from");
    await typeAndComplete(" Ord", "Orders");
    await typeAndComplete(" wh", "where");
    await typeAndComplete("ShipTo.Cit", "ShipTo.City");
    await typeAndComplete(" = 'Lyon' order ", "by");
    assert.equal(await page.getByRole("textbox", { name: "Query" }).innerText(), "from Orders where ShipTo.City = 'Lyon' order by ");
    await setEditorText(page, "Query", "from index ");
    await typeAndComplete("'Orders/By", "Orders/ByCompanyName");
    assert.equal(await page.getByRole("textbox", { name: "Query" }).innerText(), "from index 'Orders/ByCompanyName'");

    // Rows load as they scroll into view.
    await runQuery("from Orders select Company, Freight");
    await page.getByText("830 results").waitFor();
    await page.getByRole("grid", { name: "Results" }).press("End");
    await page.locator('[aria-rowindex="831"]').getByText("companies/").waitFor(); // the header is row 1

    await page.getByRole("button", { name: "Saved and recent" }).click();
    await page.getByRole("textbox", { name: "Name" }).fill("Freight of all");
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.getByRole("button", { name: "Freight of all from Orders" }).waitFor();
    await page.keyboard.press("Escape");

    await page.goto(link);
    await page.reload();
    await page.getByRole("tab", { name: "Map", selected: true }).waitFor();

    // A download uses the given parameters.
    await page.goto(
      `${studio.url}/studio/#/db/Northwind/query?${new URLSearchParams({ q: "from Orders where id() = $id", p: '{"id":"orders/7-A"}' })}`,
    );
    await page.getByText("1 result in").waitFor(); // the query runs at once, in the open view
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: "CSV" }).click()]);
    assert.match(readFileSync(await download.path(), "utf8"), /^\ufeff'@id.*\r\norders\/7-A,.*\r\n$/);

    // The view prompts for parameters, and sends them exactly as written.
    await studio.call("PUT", "/databases/Northwind/docs?id=parcels/1", { "@metadata": { "@collection": "Parcels" } });
    await fetch(`${studio.url}/databases/Northwind/docs?id=parcels/2`, {
      method: "PUT",
      // too large for a JavaScript number
      body: '{"Number":9007199254740993,"@metadata":{"@collection":"Parcels"}}',
    });
    // The editor for parameters is open, because the link above had parameters. Clear and close it,
    // to check that a query with a missing parameter opens it again.
    await setEditorText(page, "Parameters as JSON", "");
    await page.getByRole("button", { name: "Parameters" }).click();
    await runQuery("from Parcels where Number = $number");
    await page.getByRole("alert").getByText("parameter $number has no value").waitFor();
    await setEditorText(page, "Parameters as JSON", "{number: 1}");
    await page.keyboard.press("Control+Enter");
    await page.getByRole("alert").getByText("The parameters are not valid JSON").waitFor();
    await setEditorText(page, "Parameters as JSON", '{"number": 9007199254740993}');
    await page.keyboard.press("Control+Enter");
    await page.getByRole("link", { name: "parcels/2" }).waitFor();
  });

  test("show whole IDs, and the scores of a vector search", skipInMainRun, async (t) => {
    const studio = await Studio.open(t);
    await studio.call("PUT", "/admin/databases?name=Shop", {});
    const { Id } = await studio.call("PUT", "/databases/Shop/docs?id=comments/", { V: [1, 0], "@metadata": { "@collection": "Comments" } });
    const page = await studio.page("#/db/Shop/documents?collection=Comments");
    const isWhole = () => page.getByRole("link", { name: Id }).evaluate((a) => a.scrollWidth <= a.clientWidth);
    assert.ok(await isWhole());

    await page.goto(`${studio.url}/studio/#/db/Shop/query`);
    await page.getByRole("button", { name: "Parameters" }).click();
    await setEditorText(page, "Parameters as JSON", '{"v": [1, 0]}');
    await setEditorText(page, "Query", "from Comments where vector.search(V, $v)");
    await page.keyboard.press("Control+Enter");
    await page.getByRole("gridcell", { name: "1.0000" }).waitFor();
    assert.ok(await isWhole());
  });

  test("draw time series", skipInMainRun, async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const startTime = Date.UTC(2026, 0, 5, 8);
    for (const [i, id] of ["employees/1-A", "employees/2-A"].entries()) {
      const Appends = Array.from({ length: 240 }, (_, k) => ({
        Timestamp: new Date(startTime + k * 60_000).toISOString(),
        Values: [70 + i * 8 + Math.round(12 * Math.sin(k / 17) + 4 * Math.sin(k / 3))],
      }));
      await studio.call("POST", `/databases/Northwind/timeseries?docId=${id}`, { Name: "HeartRate", Appends });
    }
    const query =
      "from Employees where id() in ('employees/1-A', 'employees/2-A') select timeseries(from HeartRate group by 10 min select min(), max(), average(), count()) as Heart";
    const page = await studio.page(`#/db/Northwind/query?${new URLSearchParams({ q: query, tab: "graph" })}`);
    const charts = page.getByRole("img", { name: /^Heart of employees\/[12]-A over time$/ });
    await charts.nth(1).waitFor();
    assert.deepEqual(await charts.first().locator(".u-series .u-label").allInnerTexts(), ["Time", "Min", "Max", "Average"]);
    await assertAccessibleInBothThemes(page);
  });
});
