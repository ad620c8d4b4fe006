// Tests for the smaller views of the data in a database: the revisions bin, compare-exchange
// values, identities and conflicts.

import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessible, Studio } from "./browser.mjs";

const isRejectedRequest = (text) => /status of (400|404|409)/.test(text);

test("deleted documents, cluster-wide values and conflicts", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  const db = "/databases/Northwind";
  const fetchText = async (route) => (await fetch(studio.url + db + route)).text();
  const open = (view) => studio.page(`#/db/Northwind/${view}`, { expected: isRejectedRequest, theme: "dark" });
  const replaceText = async (page, text) => {
    await page.locator(".cm-content").last().click();
    await page.keyboard.press("Control+a");
    await page.keyboard.insertText(text);
  };

  await t.test("deleted documents are restored or permanently deleted", async (t) => {
    await studio.call("POST", `${db}/admin/revisions/config`, { Default: { Disabled: false } });
    for (const id of ["notes/1", "notes/2"]) {
      await studio.call("PUT", `${db}/docs?id=${id}`, { Text: `of ${id}`, "@metadata": { "@collection": "Notes" } });
      await fetch(`${studio.url}${db}/docs?id=${id}`, { method: "DELETE" });
    }
    const page = await open("revisions-bin");
    const grid = page.getByRole("grid", { name: "Deleted documents" });
    await grid.getByRole("link", { name: "notes/1" }).waitFor();
    await assertAccessible(page);
    await grid
      .getByRole("row", { name: /notes\/1/ })
      .getByRole("checkbox")
      .click();
    await page.getByRole("button", { name: "Restore" }).click();
    await grid.getByRole("link", { name: "notes/1" }).waitFor({ state: "detached" });
    assert.match(await fetchText("/docs?id=notes/1"), /of notes\/1/);
    await grid
      .getByRole("row", { name: /notes\/2/ })
      .getByRole("checkbox")
      .click();
    await page.getByRole("button", { name: "Delete permanently" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete permanently" }).click();
    await page.getByText("The revisions bin is empty.").waitFor();
  });

  await t.test("compare-exchange values are written only if unchanged since they were read", async (t) => {
    await fetch(`${studio.url}${db}/cmpxchg?key=limit&index=0`, { method: "PUT", body: '{"Object":{"Max":3.50}}' });
    const page = await open("compare-exchange");
    await page.getByRole("button", { name: "limit" }).click();
    await page.getByRole("dialog").getByText("3.50").waitFor();
    await assertAccessible(page);
    // Another client changes the value while the dialog is open.
    const [{ Index }] = JSON.parse(await fetchText("/cmpxchg?key=limit")).Results;
    await fetch(`${studio.url}${db}/cmpxchg?key=limit&index=${Index}`, { method: "PUT", body: '{"Object":1}' });
    await replaceText(page, "4.50");
    await page.getByRole("button", { name: "Save" }).click();
    await page
      .getByRole("alert")
      .getByText(/This value has changed since you opened it/)
      .waitFor();
    await page.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: "New value" }).click();
    await page.getByRole("textbox", { name: "Key" }).fill("spare");
    await replaceText(page, "[12345678901234567890]");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("grid").getByText("[12345678901234567890]").waitFor();
    await page.getByLabel("Filter by key prefix").fill("li");
    await page.getByRole("button", { name: "spare" }).waitFor({ state: "detached" });
    await page.getByRole("button", { name: "limit" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await page.getByText("No keys start with “li”.").waitFor();
  });

  await t.test("identities are listed and set", async (t) => {
    const page = await open("identities");
    await page.getByLabel("Prefix").fill("notes|");
    await page.getByLabel("Latest value").fill("41");
    await page.getByRole("button", { name: "Set" }).click();
    await page.getByRole("cell", { name: "notes|", exact: true }).waitFor();
    await assertAccessible(page);
    assert.equal((await studio.call("PUT", `${db}/docs?id=notes|`, {})).Id, "notes/42");
  });

  await t.test("versions of a document in conflict are merged", async (t) => {
    const page = await open("conflicts");
    await page.getByText("No conflicts.").waitFor();
    // Writes to a single node never conflict, so the list of conflicts is mocked until the page
    // saves the resolved document. That write goes to the real server.
    const version = (node, second, doc) =>
      `{"Id":"notes/9","LastModified":"2026-01-02T03:04:0${second}.0000000Z","ChangeVector":"${node}:7-AAAAAAAAAAAAAAAAAAAAAA","Doc":${doc}}`;
    const versions = [
      version("A", 1, '{"Text":"old","Price":3.50,"@metadata":{"@collection":"Notes","@id":"notes/9"}}'),
      version("B", 2, '{"Text":"new","City":"Graz","@metadata":{"@collection":"Notes","@id":"notes/9"}}'),
    ];
    let resolved = false;
    page.on("request", (request) => (resolved ||= request.method() === "PUT"));
    await page.route(/replication\/conflicts/, (route) =>
      resolved
        ? route.continue()
        : route.fulfill({ contentType: "application/json", body: `{"TotalResults":2,"Results":[${versions}],"LargestEtag":9}` }),
    );
    // Drop the headers, because If-Match names the mocked versions, which the server does not have.
    await page.route(/\/docs\?/, (route) => route.continue({ headers: {} }));
    await page.reload();
    await page.getByText("The versions differ in Text, City, Price").waitFor();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Resolve and save" }).click();
    await page.getByText("No conflicts.").waitFor();
    assert.match(await fetchText("/docs?id=notes/9"), /"Text":\s*"new",\s*"City":\s*"Graz",\s*"Price":\s*3\.50/);
  });
});
