import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessible, Studio } from "./browser.mjs";

const cart = (Item) => ({ Item, "@metadata": { "@collection": "Carts" } });

test("conflicts are resolved by hand and by script", async (t) => {
  const studio = await Studio.open(t);
  const db = "/databases/Shop";
  await studio.call("PUT", "/admin/databases?name=Shop", { DatabaseName: "Shop" });
  // importConflict creates a conflict on a single node, by importing a dump with a version that
  // another node is supposed to have written. A null Doc is a deletion. The change vector ends in a
  // made-up database ID of 22 characters.
  const importConflict = async (Id, node, Doc) => {
    const Conflicts = [
      { Id, Collection: "Carts", LastModified: "2026-01-02T03:04:05.0000000Z", ChangeVector: `${node}:7-${node.repeat(21)}A`, Doc },
    ];
    const body = new FormData();
    body.append("importOptions", "{}");
    body.append("file", new Blob([JSON.stringify({ BuildVersion: 54117, Conflicts })]), "conflicts.ravendbdump");
    const response = await fetch(`${studio.url}${db}/smuggler/import`, { method: "POST", body });
    assert.ok(response.ok, await response.text());
  };
  const item = async (id) => (await studio.call("GET", `${db}/docs?id=${id}`)).Results[0].Item;
  for (const id of ["carts/1", "carts/2"]) {
    await studio.call("PUT", `${db}/docs?id=${id}`, cart("tea"));
    await importConflict(id, "B", cart("milk"));
  }
  const page = await studio.page("#/db/Shop/conflicts", { expected: (text) => /status of (409|500)/.test(text) });
  const click = (name) => page.getByRole("button", { name, exact: true }).click();

  await page.getByText("The versions differ in Item").waitFor();
  // A third version arrives while the view is open, so the first attempt to save is rejected.
  await importConflict("carts/1", "C", null);
  await click("Resolve and save");
  await page.getByText(/The conflict has changed/).waitFor();
  await page.getByRole("region", { name: "Version 2" }).getByRole("button", { name: "Use this version" }).click();
  await page.getByLabel("Resolved version", { exact: true }).getByText("milk").waitFor();
  await click("Resolve and save");
  await page.getByText("Conflict in carts/1 resolved.").waitFor();
  assert.equal(await item("carts/1"), "milk");

  await click("Conflict resolution");
  await click("Add script");
  await page.getByRole("textbox", { name: "Collection" }).fill("Carts");
  await page.getByRole("textbox", { name: "Script" }).click();
  await page.keyboard.press("Control+a");
  await page.keyboard.insertText("return { Item: docs.map((d) => d.Item).sort().join() };");
  await assertAccessible(page);
  await click("Save");
  await page.getByText("No conflicts.").waitFor();
  assert.equal(await item("carts/2"), "milk,tea");

  // Resolving a conflict saves the conflicting versions as revisions, which the Storage view
  // counts.
  await (await studio.page("#/db/Shop/storage")).getByText("4 conflict revisions").waitFor();
});
