// Tests for the aids to writing a query: samples, hints, completion and generated code.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import { setEditorText } from "./browser.mjs";
import { assertLayout } from "./layout.mjs";
import { viewUrl, button, openWithOddData, ODD_TEXT } from "./odd-data.mjs";

test("help with queries", async (t) => {
  const { studio, put, runQuery, open } = await openWithOddData(t);

  await t.test("sample queries run, and find something, in every collection", async (t) => {
    // The name of this collection and those of its fields are keywords or need quotes. The test of
    // completion below uses it too.
    await put("quirks/1", "select", {
      "v1.2": "a/1",
      "it's": 5,
      "my list": [{ "a.b": "x'y" }],
      limit: "2024-01-02",
      in: "some longer words here",
    });
    const page = await open(t, viewUrl("query"));
    const samples = page.getByRole("region", { name: "Sample queries" });
    await samples.getByText("Include related documents").waitFor();
    await assertLayout(page);
    for (const name of await samples.getByRole("option").allTextContents()) {
      await samples.getByLabel("Collection").selectOption(name);
      await samples
        .locator("code", { hasText: name.split(" ")[0] })
        .first()
        .waitFor();
      for (const text of await samples.locator("code").allTextContents()) {
        const { Results, Hints } = await runQuery(text);
        assert.ok(Results.length > 0 && !Hints, text);
        // A sample with a select clause must return a value in its first field, which shows that it
        // names the field correctly.
        assert.ok(!/^select/m.test(text) || Results.some((r) => Object.values(r)[0] !== null), text);
      }
    }
    await samples.getByLabel("Collection").selectOption("Orders");
    await samples.getByRole("button", { name: /^Count by group/ }).click();
    await page.getByRole("columnheader", { name: /count/i }).first().waitFor();

    await studio.call("PUT", "/admin/databases?name=New", { DatabaseName: "New" });
    const emptyPage = await open(t, "#/db/New/query");
    await emptyPage.getByText("This database is empty.").waitFor();
    await assertLayout(emptyPage);
    await button(emptyPage, "add the sample data").click();
    await emptyPage.getByText("Filter by a value").waitFor();
  });

  await t.test("a misspelled name is corrected with one click", async (t) => {
    // The correction must replace a name also where it is quoted, but not in a comment or a string
    // value.
    const q = "from Ordrs as o // Frieght\nwhere o.Frieght > 100 and ShipTo.Cty != 'Frieght' order by 'Frieght'";
    const page = await open(t, viewUrl("query", { q }));
    await button(page, "Use Orders").click();
    await button(page, "Use Freight").waitFor();
    await assertLayout(page);
    await button(page, "Use Freight").click();
    await button(page, "Use ShipTo.City").click();
    await page.getByText("290 results").waitFor();
    assert.equal(
      await page.getByRole("textbox", { name: "Query" }).innerText(),
      "from Orders as o // Frieght\nwhere o.Freight > 100 and ShipTo.City != 'Frieght' order by Freight",
    );
    await page.goto(`${studio.url}/studio/${viewUrl("documents", { collection: "Orders", filter: '[["Frieght",">",100]]' })}`);
    await button(page, "Use Freight").click();
    await page.getByText("290 documents").waitFor();
    await page.goto(`${studio.url}/studio/${viewUrl("patch", { q: "from Orders where Frieght > 100 update { var Frieght = 1; }" })}`);
    await button(page, "Test").click();
    await button(page, "Use Freight").click();
    await page.getByText("The query matches 290 documents").waitFor();
    await page.getByText("where Freight > 100 update { var Frieght = 1; }").waitFor();
  });

  await t.test("completion offers fields before functions", async (t) => {
    const page = await open(t, viewUrl("query"));
    const firstCompletion = async (text, typed) => {
      await setEditorText(page, "Query", text);
      await page.keyboard.type(typed);
      return (await page.locator(".cm-completionLabel").first().textContent()).trim();
    };
    assert.match(await firstCompletion("from Orders where ", "s"), /^Ship/);
    assert.equal(await firstCompletion("from Orders where Freight > 1 ", "or"), "or");
    assert.equal(await firstCompletion("from 'select' where ", "my"), "'my list'");
  });

  await t.test("the code from View as code quotes any query and parameters, and runs", async (t) => {
    const q = `from "Odd 'things' \\\\ or true" // \`\${x}\` $(x)\nwhere 'Unit Price' in ($list) and 'select' = $text`;
    const p = JSON.stringify({ text: ODD_TEXT, list: [ODD_TEXT, 1.5, true, null], unused: { a: [] } });
    const page = await open(t, viewUrl("query", { q, p }), { theme: "dark" });
    await page.getByText("1 result in").waitFor();
    const code = async (name) => {
      await page.getByRole("tab", { name, exact: true }).click();
      return page.getByRole("tabpanel", { name }).textContent();
    };
    const cwd = fileURLToPath(new URL("../../../test/e2e", import.meta.url));
    // runNodeSnippet runs the generated Node.js code in test/e2e, where the official client is
    // installed under the name ravendb-7.
    const runNodeSnippet = async () => {
      const input = (await code("Node.js")).replace('"ravendb"', '"ravendb-7"');
      return execFileSync(process.execPath, ["--input-type=module"], { cwd, input, encoding: "utf8" });
    };
    await button(page, "View as code").click();
    assert.equal(JSON.parse(await runNodeSnippet())[0]["Unit Price"], ODD_TEXT);
    await assertLayout(page);
    assert.equal(JSON.parse(execFileSync("sh", { input: await code("curl"), encoding: "utf8" })).Results[0]["Unit Price"], ODD_TEXT);
    assert.match(await code("Go"), /client\.Param\("list", \[\]any\{".*\\u2028.*", 1\.5, true, nil\}\),/);
    assert.match(await code("C#"), /\.AddParameter\("list", new object\[\] \{ ".*\\u2028.*", 1\.5, true, null \}\)/);
    assert.match(await code("Python"), /add_parameter\("list", \[".*", 1\.5, True, None\]\)/);

    for (const [text, pattern] of [
      ["from Orders select facet(ShipTo.Country)", /france/],
      ["from Orders group by ShipVia select ShipVia, count()", /shippers\/1-A/],
      ["from Shippers select Name", /"Name"/],
    ]) {
      await page.keyboard.press("Escape");
      await setEditorText(page, "Query", text);
      await button(page, "View as code").click();
      assert.match(await runNodeSnippet(), pattern);
    }
    await page.keyboard.press("Escape");
    await setEditorText(page, "Parameters as JSON", "[1]");
    await button(page, "View as code").click();
    await page.getByText("The parameters must be a JSON object").waitFor();
  });
});
