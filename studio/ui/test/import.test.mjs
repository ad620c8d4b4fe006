import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessibleInBothThemes, intercept, saveScreenshot, Studio } from "./browser.mjs";

test("an import is previewed, and can be resumed", async (t) => {
  const studio = await Studio.open(t);
  await studio.call("PUT", "/admin/databases?name=Shop", { DatabaseName: "Shop" });
  const collections = () => studio.call("GET", "/databases/Shop/collections/stats").then((stats) => stats.Collections);
  const choose = (page, name, text) =>
    page.getByLabel("File", { exact: true }).setInputFiles({ name, mimeType: "", buffer: Buffer.from(text) });
  const start = (page) => page.getByRole("button", { name: "Import into Shop" }).click();
  const waitForPreviewCell = (page, name) =>
    page.getByRole("table", { name: "First documents" }).getByRole("cell", { name, exact: true }).waitFor();

  await t.test("the preview reflects each option, and writes nothing", async () => {
    const page = await studio.page("#/db/Shop/import", { height: 1200 });
    const rows = ["Id;Name;Zip;Credit;Since", "7;<b>Ada</b>;01234;1.250,50;03/04/2024", "8;Grace;50667;80,00;05/06/2024"];
    await choose(page, "customers.csv", rows.join("\n"));
    await waitForPreviewCell(page, '"50667"');
    await waitForPreviewCell(page, '"<b>Ada</b>"');
    await page.getByRole("button", { name: "Use Id as the ID" }).click();
    await waitForPreviewCell(page, "customers/7");
    await page.getByLabel("Decimal separator").selectOption(",");
    await waitForPreviewCell(page, "1250.50");
    await page.getByLabel("Date order").selectOption("dmy");
    await page.getByLabel("Type of Name").selectOption("skip");
    await page.getByLabel("Name of Zip").fill("PostalCode");
    await page.getByRole("columnheader", { name: "PostalCode" }).waitFor();
    await saveScreenshot(page, "import");
    await assertAccessibleInBothThemes(page);
    await page.setViewportSize({ width: 390, height: 800 });
    assert.ok(await page.locator(".view .body").evaluate((body) => body.scrollWidth <= body.clientWidth), "the view scrolls horizontally");
    assert.deepEqual(await collections(), {});

    await start(page);
    await page.getByRole("article").getByText("2 documents").waitFor();
    const [{ Name, PostalCode, Since }] = (await studio.call("GET", "/databases/Shop/docs?id=customers/7")).Results;
    assert.deepEqual([Name, PostalCode, Since.slice(0, 10)], [undefined, "01234", "2024-04-03"]);
  });

  await t.test("importing a corrected file creates no duplicates", async () => {
    const page = await studio.page("#/db/Shop/import", { expected: (text) => text.includes("400") });
    await choose(page, "parts.jsonl", '{"n":1}\n{"n":1}\n{"n":}\n');
    await page.getByRole("table", { name: "Errors found" }).waitFor();
    await start(page);
    await page.getByText("The file is imported up to item 2.").waitFor();
    await assertAccessibleInBothThemes(page);
    await choose(page, "parts.jsonl", '{"n":1}\n{"n":1}\n{"n":3}\n');
    await page.getByText("1 new; 2 already there, unchanged").waitFor();
    await start(page);
    await page.getByRole("article").getByText("3 documents").waitFor();
    assert.equal((await collections()).Parts, 3);
  });

  await t.test("column types are inferred from all rows of a large CSV file, also when the import is resumed", async () => {
    const page = await studio.page("#/db/Shop/import", { expected: (text) => text.includes("ERR_CONNECTION_RESET") });
    // The padding makes the file too large for a full preview. Area looks like a number in every
    // row but the last, where the leading zero makes it text. The first rows must then be stored as
    // text too.
    await choose(page, "places.csv", `Area,Pad\n${`50667,${"x".repeat(500)}\n`.repeat(12_000)}01234,y\n`);
    await page.getByRole("button", { name: "Check the whole file" }).waitFor();
    await intercept(page, /smuggler\/import.*operationId/, (route) => route.abort("connectionreset"), { times: 1 });
    await start(page);
    await page.getByRole("button", { name: "Resume import" }).click();
    await page.getByRole("article").getByText("12,001 documents").waitFor();
    const { Results } = await studio.call("GET", "/databases/Shop/docs?startsWith=places/&pageSize=1");
    assert.equal(Results[0].Area, "50667");
  });
});
