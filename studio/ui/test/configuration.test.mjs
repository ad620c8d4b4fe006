import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessibleInBothThemes, Studio, setEditorText } from "./browser.mjs";

const DB = "/databases/Northwind";

test("pages that configure a database", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  const save = (page) => page.getByRole("button", { name: "Save", exact: true }).click();

  await t.test("time series get rollups, retention and names", async () => {
    const page = await studio.page("#/db/Northwind/time-series", { expected: (text) => /status of (400|500)/.test(text) });
    await page.getByText("No policies yet").waitFor();
    for (const name of ["employees", "Sensors"]) {
      await page.getByLabel("Collection to add").fill(name);
      await page.keyboard.press("Enter");
    }
    const employees = page.getByRole("region", { name: "Policies of Employees" });
    for (const _ of ["ByHour", "ByDay"]) await employees.getByRole("button", { name: "Add rollup" }).click();
    // Raw entries that are kept for only a minute would be deleted before the hourly rollup has
    // read them, so the server rejects this configuration.
    await employees.getByLabel("Unit: Retention of raw entries").selectOption("minute");
    await save(page);
    await page.getByRole("dialog").getByText("Raw entries in Employees older than 1 minute").waitFor();
    await page.getByRole("button", { name: "Save and delete" }).click();
    await employees.getByRole("alert").getByText("should be aggregated by policy 'ByHour'").waitFor();
    assert.equal(await page.getByRole("alert").count(), 1);

    await employees.getByLabel("Unit: Retention of raw entries").selectOption("year");
    await employees.getByRole("alert").waitFor({ state: "detached" });
    await employees.getByLabel("Retention of raw entries", { exact: true }).fill("50");
    await page.getByLabel("Apply policies every").fill("0.02"); // minutes; stored as one second
    await page.getByRole("button", { name: "Add names" }).click();
    await page.getByLabel("Collection", { exact: true }).fill("Employees");
    await page.getByLabel("Time series", { exact: true }).fill("Location");
    await page.getByRole("button", { name: "Add value" }).click();
    for (const label of ["Value 1", "Value 2"]) await page.getByLabel(label).fill("Latitude");
    await page.getByText("Two values are called Latitude").waitFor();
    await assertAccessibleInBothThemes(page);
    await page.getByLabel("Value 2").fill("Longitude");
    await save(page);
    await page.getByRole("button", { name: "Save and delete" }).click();
    await page.getByText("Time series configuration saved.").first().waitFor();

    const stored = await studio.call("GET", `${DB}/timeseries/config`);
    assert.deepEqual(stored.NamedValues, { Employees: { Location: ["Latitude", "Longitude"] } });
    assert.deepEqual(stored.Collections.Employees.RawPolicy.RetentionTime, { Value: 600, Unit: "Month" });
    assert.deepEqual(
      stored.Collections.Employees.Policies.map((p) => [p.Name, p.AggregationTime.Value, p.RetentionTime.Unit]),
      [
        ["ByHour", 3600, "None"],
        ["ByDay", 86_400, "None"],
      ],
    );
    assert.equal(stored.PolicyCheckFrequency, "00:00:01");

    // A concurrent change by a client is not overwritten, and a change that deletes nothing needs
    // no confirmation.
    await studio.call("POST", `${DB}/timeseries/names/config`, { Collection: "Sensors", TimeSeries: "Heat", ValueNames: ["Celsius"] });
    await page.getByRole("button", { name: "Remove ByDay" }).click();
    await save(page);
    await page.getByText("this configuration was changed elsewhere").waitFor();
    await page.getByRole("button", { name: "Discard changes" }).click();
    await page.getByRole("region", { name: "Names of Heat" }).waitFor();
    await page.getByRole("button", { name: "Remove Sensors" }).click();
    await save(page);
    await page.getByText("Unsaved").waitFor({ state: "detached" });
    const after = await studio.call("GET", `${DB}/timeseries/config`);
    assert.deepEqual(after.Collections, { Employees: stored.Collections.Employees });
    assert.deepEqual([Object.keys(after.NamedValues), after.PolicyCheckFrequency], [["Employees", "Sensors"], "00:00:01"]);
  });

  await t.test("compression is turned on for collections, and then for all", async () => {
    const page = await studio.page("#/db/Northwind/compression");
    const stored = () => studio.call("GET", `${DB}/documents-compression/config`);
    await page.getByRole("checkbox", { name: "Orders" }).check();
    await page.getByLabel("Collection to add").fill("Logs");
    await page.getByRole("button", { name: "Add collection" }).click();
    await page.getByRole("link", { name: "Overview" }).click();
    await page.getByRole("dialog", { name: "Leave without saving?" }).getByRole("button", { name: "Cancel" }).click();
    await assertAccessibleInBothThemes(page);
    await save(page);
    await page.getByText("Compression saved.").first().waitFor();
    // Revisions are compressed by default, and stay compressed once a configuration is saved.
    assert.deepEqual(await stored(), { Collections: ["Logs", "Orders"], CompressAllCollections: false, CompressRevisions: true });

    await page.reload();
    await page.getByRole("checkbox", { name: "Logs" }).uncheck();
    await page.getByLabel("Compress all collections").check();
    await page.getByLabel("Compress revisions").uncheck();
    assert.ok(await page.getByRole("checkbox", { name: "Products" }).isChecked());
    await save(page);
    await page.getByText("Unsaved").waitFor({ state: "detached" });
    assert.deepEqual(await stored(), { Collections: ["Orders"], CompressAllCollections: true, CompressRevisions: false });
  });

  await t.test("an analyzer is tested, saved, used, changed and deleted", async () => {
    const page = await studio.page("#/db/Northwind/analyzers", { expected: (text) => text.includes("status of 500") });
    // terms locates the list of terms if its items, joined without a separator, equal text.
    const terms = (text) => page.getByRole("list", { name: "Terms" }).filter({ hasText: new RegExp(`^${text}$`) });
    const analyzerDefinition = (...Filters) => JSON.stringify({ Tokenizer: "Whitespace", Filters });
    await page.getByText("No custom analyzers yet").waitFor();
    await page.getByRole("link", { name: "New analyzer" }).click();
    await page.getByRole("listitem").getByText("creme", { exact: true }).waitFor();
    await page.getByLabel("Name").fill("Folded");
    await setEditorText(page, "Code", analyzerDefinition("Lowercase"));
    await page.getByRole("alert").getByText('Unknown filter "Lowercase"').waitFor();
    await assertAccessibleInBothThemes(page);
    await setEditorText(page, "Code", analyzerDefinition("LowerCase", "AsciiFolding"));
    await page.getByLabel("Text to analyze").fill("<b>Ü</b> Ö");
    await terms("<b>u</b>o").waitFor();
    await save(page);
    await page.waitForURL(/analyzer\?name=Folded/);

    const Fields = { Name: { Indexing: "Search", Analyzer: "folded" } };
    await studio.call("PUT", `${DB}/indexes`, { Indexes: [{ Name: "Names", Maps: ["map('Products', p => ({ Name: p.Name }))"], Fields }] });
    await page.reload();
    await page.getByText("Saving rebuilds the indexes that use it: Names.").waitFor();
    await setEditorText(page, "Code", analyzerDefinition("Reverse"));
    await save(page);
    await page.getByText("Analyzer Folded saved. Rebuilding 1 index.").first().waitFor();

    await page.goto(`${studio.url}/studio/#/db/Northwind/analyzer`);
    await page.getByLabel("Name").fill("FOLDED");
    await page.getByText("Folded already exists").waitFor();
    await page.getByLabel("Name").fill("Standard"); // the name of a built-in analyzer
    await save(page);
    await page.getByText("Not saved.").waitFor();
    await page.getByLabel("Name").fill("Shared");
    await page.getByLabel("Define it for all databases").check();
    await save(page);
    await page.waitForURL(/name=Shared/);

    await page.getByRole("main").getByRole("link", { name: "Analyzers" }).click();
    await page.getByRole("row", { name: /^Folded This database Whitespace → Reverse Names/ }).waitFor();
    await page.getByRole("row", { name: /^Shared All databases/ }).waitFor();
    await assertAccessibleInBothThemes(page);
    for (const name of ["Folded", "Shared"]) {
      await page.getByRole("button", { name: `Delete ${name}` }).click();
      await page.getByRole("button", { name: "Delete analyzer" }).click();
      await page.getByRole("link", { name }).waitFor({ state: "detached" });
    }
    assert.deepEqual(await studio.call("GET", `${DB}/analyzers`), { Analyzers: [] });
  });
});
