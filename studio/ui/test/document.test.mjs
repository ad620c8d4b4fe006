// Tests for the view of a single document. documents.test.mjs tests the list of documents.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { assertAccessible, Studio } from "./browser.mjs";

const isRejectedRequest = (text) => /status of (400|404|409)/.test(text);

test("document", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  const docs = `${studio.url}/databases/Northwind/docs`;
  const put = (id, text) => fetch(`${docs}?id=${id}`, { method: "PUT", body: text });
  const fetchText = async (id) => (await fetch(`${docs}?id=${id}`)).text();
  const open = (id, extraQuery = "") => studio.page(`#/db/Northwind/document?id=${id}${extraQuery}`, { expected: isRejectedRequest });

  // replaceText replaces the whole text of the editor.
  async function replaceText(page, text) {
    await page.locator(".cm-content").last().click();
    await page.keyboard.press("Control+a");
    await page.keyboard.insertText(text);
  }

  await studio.call("POST", "/databases/Northwind/admin/revisions/config", { Default: { Disabled: false } });

  await t.test("keeps its exact JSON in the editor, and is saved with Ctrl+S", async (t) => {
    await put("notes/1", '{"Price":3.50,"Number":12345678901234567890,"Of":"companies/1-A","@metadata":{"@collection":"Notes"}}');
    const page = await open("notes/1");
    await page.getByText("12345678901234567890").waitFor();
    await replaceText(
      page,
      '{"Price":3.50,"Number":12345678901234567890,"Of":"companies/1-A","New":x,"@metadata":{"@collection":"Notes"}}',
    );
    await page.getByText("Unsaved").waitFor();
    await page.keyboard.press("Control+s");
    await page
      .getByRole("alert")
      .getByText(/line 1, column \d+: expected a value/)
      .waitFor();
    await page.locator(".cm-lintRange-error").waitFor();
    await replaceText(
      page,
      '{"Price":3.50,"Number":12345678901234567890,"Of":"companies/1-A","New":[1,2],"@metadata":{"@collection":"Notes"}}',
    );
    // The error disappears, because it referred to the previous text.
    await page.getByRole("alert").waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Format" }).click();
    await page.getByText("[1, 2]").waitFor();
    await page.keyboard.press("Control+s");
    await page.getByText("Unsaved").waitFor({ state: "detached" });
    assert.match(await fetchText("notes/1"), /"Price": ?3\.50,\s*"Number": ?12345678901234567890/);
    await page.getByRole("tab", { name: "Related" }).click();
    await page.getByRole("link", { name: "companies/1-A" }).waitFor();
    await assertAccessible(page);
  });

  await t.test("a concurrent change is shown, and is overwritten only if the user chooses to", async (t) => {
    const page = await open("notes/1");
    await page.getByText("12345678901234567890").waitFor();
    await put("notes/1", '{"Who":"others","@metadata":{"@collection":"Notes"}}');
    await page.getByText("This document was changed elsewhere.").waitFor();
    await page.getByRole("button", { name: "Reload" }).click();
    await replaceText(page, '{"Who":"me","@metadata":{"@collection":"Notes"}}');
    await put("notes/1", '{"Who":"others again","@metadata":{"@collection":"Notes"}}');
    await page.keyboard.press("Control+s");
    await page.getByText("others again").waitFor();
    await assertAccessible(page);
    assert.match(await fetchText("notes/1"), /others again/);
    await page.getByRole("button", { name: "Overwrite with mine" }).click();
    await page.getByText("Unsaved").waitFor({ state: "detached" });
    assert.match(await fetchText("notes/1"), /"me"/);

    // Following a link asks for confirmation before it discards unsaved changes.
    await replaceText(page, "{}");
    await page.getByRole("link", { name: "Notes" }).click();
    await page.getByRole("dialog", { name: "Leave without saving?" }).getByRole("button", { name: "Cancel" }).click();
    await page.getByText("Unsaved").waitFor();
  });

  await t.test("has attachments, counters, time series and revisions", async (t) => {
    const page = await open("employees/1-A", "&tab=attachments");
    const panel = page.getByRole("tabpanel");
    await panel.getByText("photo.svg").waitFor();
    await page.getByLabel("Files to add").setInputFiles({ name: "note.txt", mimeType: "text/plain", buffer: Buffer.from("hello") });
    const download = page.waitForEvent("download");
    await panel.getByRole("link", { name: "note.txt" }).click();
    assert.equal(readFileSync(await (await download).path(), "utf8"), "hello");
    await panel.getByRole("button", { name: "Delete note.txt" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await panel.getByRole("link", { name: "note.txt" }).waitFor({ state: "detached" });

    await page.getByRole("tab", { name: "Counters" }).click();
    await page.getByLabel("Counter name").fill("likes");
    await page.getByLabel("Value").fill("9007199254740993"); // too large for a JavaScript number
    await panel.getByRole("button", { name: "Set" }).click();
    await panel.getByRole("cell", { name: "9007199254740993" }).waitFor();
    await page.getByLabel("Counter name").fill("likes");
    await panel.getByRole("button", { name: "Increment" }).click();
    await panel.getByRole("cell", { name: "9007199254740994" }).waitFor();
    await assertAccessible(page);

    await page.getByRole("tab", { name: "Time series" }).click();
    const Appends = Array.from({ length: 300 }, (_, i) => ({
      Timestamp: new Date(Date.UTC(2026, 0, 1, i)).toISOString(),
      Values: [60 + 20 * Math.sin(i / 12)],
      Tag: "watches/1",
    }));
    await studio.call("POST", "/databases/Northwind/timeseries?docId=employees/1-A", { Name: "HeartRate", Appends });
    await panel.getByRole("img", { name: "Time series HeartRate" }).waitFor();
    await panel.getByRole("button", { name: "Add entry" }).click();
    await page.getByLabel("Time", { exact: true }).fill("2026-02-01T00:00:00Z");
    await page.getByLabel("Values").fill("123.25");
    await page.getByRole("dialog").getByRole("button", { name: "Add", exact: true }).click();
    await panel.getByRole("gridcell", { name: "123.25" }).waitFor();
    await assertAccessible(page);
    await page.setViewportSize({ width: 1440, height: 900 });
    const rows = await page.getByRole("tab").evaluateAll((tabs) => new Set(tabs.map((tab) => tab.offsetTop)).size);
    assert.equal(rows, 1, "the tabs must fit in one row");
    await panel.getByRole("checkbox", { name: "Select row 1", exact: true }).click();
    await panel.getByRole("button", { name: "Delete" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await panel.getByRole("gridcell", { name: "123.25" }).waitFor({ state: "detached" });

    // Row 2 is edited, and then rows 1 and 3 are deleted, which must leave the entry between them.
    // The grid shows the newest entry first, so these rows are the last three of entries(). select
    // toggles the selection of a row.
    const select = (row) => panel.getByRole("checkbox", { name: `Select row ${row}`, exact: true }).click();
    const entries = async () => (await studio.call("GET", "/databases/Northwind/timeseries?docId=employees/1-A&name=HeartRate")).Entries;
    const originalEntries = await entries();
    await select(2);
    await panel.getByRole("button", { name: "Edit" }).click();
    await page.getByLabel("Values").fill("7.5 bpm");
    await page.getByRole("dialog").getByRole("button", { name: "Save", exact: true }).click();
    await page.getByRole("alert").getByText("“bpm” is not a number").waitFor();
    await page.getByLabel("Values").fill("7.5");
    await page.getByRole("dialog").getByRole("button", { name: "Save", exact: true }).click();
    await panel.getByRole("gridcell", { name: "7.5", exact: true }).waitFor();
    await select(2);
    await select(1);
    await select(3);
    await panel.getByRole("button", { name: "Delete" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await panel.getByRole("option", { name: "HeartRate (298)" }).waitFor({ state: "attached" });
    assert.deepEqual(await entries(), [...originalEntries.slice(0, -3), { ...originalEntries.at(-2), Values: [7.5] }]);

    await replaceText(page, '{"FirstName":"Nobody","@metadata":{"@collection":"Employees"}}');
    await page.keyboard.press("Control+s");
    await page.getByText("Unsaved").waitFor({ state: "detached" });
    await page.getByRole("tab", { name: "Revisions" }).click();
    await panel
      .getByRole("button", { name: /20\d\d-/ })
      .nth(1)
      .click();
    await page.getByText("Sales Representative").waitFor();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Revert to this revision" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Revert" }).click();
    await page.getByRole("textbox", { name: "Document employees/1-A" }).getByText("Sales Representative").waitFor();
    assert.match(await fetchText("employees/1-A"), /Sales Representative/);
  });

  await t.test("starts from the fields of its collection or as a clone, and is deleted", async (t) => {
    const page = await studio.page("#/db/Northwind/document?new=Shippers", { expected: isRejectedRequest });
    await page.getByText('"Phone"').waitFor();
    assert.equal(await page.getByLabel("ID").inputValue(), "shippers/");
    await replaceText(page, '{"Name":"Quick","@metadata":{"@collection":"Shippers"}}');
    await page.keyboard.press("Control+s");
    await page.waitForURL(/id=shippers%2F\d+-A/);
    await page.getByRole("link", { name: "Clone" }).click();
    await page.getByText('"Quick"').waitFor();
    await page.getByLabel("ID").fill("shippers/1-A"); // this ID already exists
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("button", { name: "Change the ID" }).click();
    await page.getByLabel("ID").fill("shippers/copy");
    await page.getByRole("button", { name: "Save" }).click();
    await page.waitForURL(/id=shippers%2Fcopy/);
    await page.getByRole("button", { name: "Delete" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await page.waitForURL(/documents\?collection=Shippers/);
    await page.getByRole("grid").getByText("Quick").waitFor();
    assert.equal((await fetch(`${docs}?id=shippers/copy`)).status, 404);
  });
});
