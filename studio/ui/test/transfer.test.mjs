import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { assertAccessibleInBothThemes, Studio, setEditorText } from "./browser.mjs";

test("export and import", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  await studio.call("PUT", "/admin/databases?name=Copy", { DatabaseName: "Copy" });
  // countsOf returns the number of documents in each collection of a database.
  const countsOf = (name) => studio.call("GET", `/databases/${name}/collections/stats`).then((stats) => stats.Collections);

  // runExport starts an export, and returns the path of the file that the browser saved.
  const runExport = async (page) => {
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Export", exact: true }).click();
    return (await download).path();
  };
  // runImport imports a file into the database Copy, and returns the table of written items.
  const runImport = async (page, file) => {
    await page.getByLabel("File").setInputFiles(file);
    await page.getByRole("button", { name: "Import into Copy" }).click();
    return page.getByRole("table", { name: "Items" });
  };
  // The first subtest exports all of Northwind into dump, and the second one imports it.
  let dump;

  await t.test("an export contains the selected and transformed items, or by default all items", async () => {
    let page = await studio.page("#/db/Northwind/export?format=lines");
    await page.getByRole("checkbox", { name: /^Shippers/ }).check();
    await page.getByRole("checkbox", { name: "Use transform script" }).check();
    await setEditorText(page, "Script", "if (id(this) === 'shippers/1-A') throw 'skip'; this.Seen = true;");
    // The script skips one of the three shippers, and marks the other two.
    const lines = readFileSync(await runExport(page), "utf8")
      .trim()
      .split("\n");
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).Seen),
      [true, true],
    );
    await assertAccessibleInBothThemes(page);

    page = await studio.page("#/db/Northwind/export");
    dump = readFileSync(await runExport(page));
    await page.getByRole("region", { name: "Exports" }).getByText("1,059 documents").waitFor();
  });

  await t.test("importing a dump copies the database", async () => {
    const page = await studio.page("#/db/Copy/import", { theme: "dark" });
    const items = await runImport(page, { name: "Northwind.ravendbdump", mimeType: "", buffer: dump });
    await items.getByRole("row", { name: /^Documents/ }).waitFor();
    assert.deepEqual(await countsOf("Copy"), await countsOf("Northwind"));
    await assertAccessibleInBothThemes(page);
  });

  await t.test("an invalid item is reported with its line and can be skipped; CSV is imported with a decimal comma", async () => {
    const page = await studio.page("#/db/Copy/import", { expected: (text) => text.includes("400") });
    const buffer = Buffer.from('{"name":"Nail","size":3}\n{"name":"Screw","size":}\n{"name":"Nut","size":5}\n');
    await runImport(page, { name: "parts.jsonl", mimeType: "", buffer });
    const problems = page.getByRole("table", { name: "Problems" });
    await page.getByRole("region", { name: "Interruption" }).getByText("line 2").waitFor();
    await page.getByRole("button", { name: "Skip invalid items and resume" }).click();
    await page.getByRole("article").getByText("1 document, 1 problem").waitFor();
    // The row of a problem starts with its line number.
    await problems.getByRole("row", { name: /^2 / }).waitFor();
    await assertAccessibleInBothThemes(page);
    assert.equal((await countsOf("Copy")).Parts, 2);

    const csv = Buffer.from("Code;Name;Area\nDE;Germany;357.588,5\nFR;France;551.695\n");
    await page.getByLabel("File").setInputFiles({ name: "countries.csv", mimeType: "", buffer: csv });
    await page.getByLabel("ID field").fill("Code");
    await page.getByLabel("Decimal separator").selectOption(",");
    await page.getByRole("button", { name: "Import into Copy" }).click();
    await page.getByRole("article").getByText("2 documents").waitFor();
    assert.equal((await studio.call("GET", "/databases/Copy/docs?id=DE")).Results[0].Area, 357588.5);
  });
});
