// Tests the Conflicts view with real conflicts: each of two replicas accepts writes while the other
// one is down.

import assert from "node:assert/strict";
import { test } from "node:test";

import { startCluster, until } from "../../../test/e2e/nodes.mjs";
import { Studio, setEditorText } from "./browser.mjs";
import { assertLayout } from "./layout.mjs";

const DB = "/databases/Shop";
// IDS has one document for each way of resolving a conflict that the test tries below.
const IDS = ["proposal", "typed", "copied", "used", "deleted", "kept", "raced", "edited"].map((name) => `carts/${name}`);

test("each way of resolving a conflict saves or deletes the document as the user chose", async (t) => {
  const studio = await Studio.openBrowserOnly(t);
  const [a, b] = await startCluster(t);
  t.after(() => assert.deepEqual(studio.errors, [], "errors on the console"));
  studio.url = a.url;
  await studio.call("PUT", "/admin/databases?name=Shop", { DatabaseName: "Shop", Topology: { Members: ["A", "B"] } });
  await studio.call("POST", "/admin/replication/conflicts/solver?name=Shop", { ResolveToLatest: false });
  // send repeats a request to a node until it succeeds. With GET, it waits until the node has the
  // document.
  const send = (node, method, route, body) =>
    until(`${node.tag} accepts ${route}`, async () => (await fetch(node.url + DB + route, { method, body })).ok);
  const put = (node, id, fields) => send(node, "PUT", `/docs?id=${id}`, `{${fields},"@metadata":{"@collection":"Carts"}}`);
  for (const id of IDS) await put(a, id, '"Item":"none"');
  await send(b, "GET", `/docs?id=${IDS.at(-1)}`);
  // A writes "tea" while B is down. Then B writes "milk", or deletes the document, while A is down.
  await b.kill();
  for (const id of IDS) await put(a, id, '"Item":"tea","Price":3.50');
  await send(a, "PUT", "/attachments?id=carts/proposal&name=note.txt", "hello");
  await a.kill();
  await b.start();
  for (const id of IDS) await (/deleted|kept/.test(id) ? send(b, "DELETE", `/docs?id=${id}`) : put(b, id, '"Item":"milk","City":"Graz"'));
  await a.start();
  await until(
    "all documents are in conflict",
    async () => (await (await fetch(`${a.url}${DB}/stats`)).json()).CountOfDocumentsConflicts === IDS.length,
  );

  const page = await studio.page("#/db/Shop/conflicts", { expected: (text) => /status of (400|409)/.test(text) });
  const click = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
  // The view lists the newest version first, so version 1 is the one that B wrote or deleted.
  const version = (n) => page.getByRole("region", { name: `Version ${n}` });
  const open = async (id) => {
    await page.getByRole("navigation", { name: "Documents in conflict" }).getByRole("link", { name: id }).click();
    await page.locator("b", { hasText: id }).waitFor();
    await page.getByRole("textbox", { name: "Resolved version" }).waitFor();
  };
  // assertSaved waits until the resolved document can be loaded from B too, and then matches its
  // JSON on A against pattern.
  const assertSaved = async (id, pattern) => {
    await page.getByText(`Conflict in ${id} resolved.`).waitFor();
    await send(b, "GET", `/docs?id=${id}`);
    assert.match(await (await fetch(`${a.url}${DB}/docs?id=${id}`)).text(), pattern);
  };

  // The view proposes a merge of the versions, which has the fields and the attachment of both.
  await open("carts/proposal");
  await version(1).getByText("Version 1 from node B").waitFor();
  await version(2).getByText("Version 2 from node A").waitFor();
  await assertLayout(page);
  await click("Resolve and save");
  await assertSaved("carts/proposal", /"Item":"milk","City":"Graz","Price":3\.50,.*note\.txt/);

  // Invalid JSON is rejected and stays in the editor. A document without metadata stays in its
  // collection.
  await open("carts/typed");
  await setEditorText(page, "Resolved version", '{"Item": both}');
  await click("Resolve and save");
  await page.getByRole("alert").getByText("line 1, column 10").waitFor();
  await page.getByRole("textbox", { name: "Resolved version" }).getByText("both").waitFor();
  await setEditorText(page, "Resolved version", '{"Item": "both"}');
  await page.keyboard.press("Control+s");
  await assertSaved("carts/typed", /"Item":"both".*"@collection":"Carts"/);

  await open("carts/copied");
  await page.getByRole("button", { name: "Copy this change" }).first().press("Enter");
  await page.getByRole("textbox", { name: "Resolved version" }).getByText("tea").waitFor();
  await click("Resolve and save");
  await assertSaved("carts/copied", /"Item":"tea"/);

  await open("carts/used");
  await click("Use this version", version(1));
  await version(1).getByRole("radio").check();
  await click("Resolve and save");
  await assertSaved("carts/used", /"Item":"milk","City":"Graz","@metadata"/);

  // Using the version that is a deletion deletes the document.
  await open("carts/deleted");
  await click("Use this version", version(1));
  await click("Delete", page.getByRole("dialog"));
  await page.getByText("carts/deleted deleted.").waitFor();

  // If one version is a deletion, the proposal is the other version.
  await open("carts/kept");
  await click("Resolve and save");
  await assertSaved("carts/kept", /"Item":"tea"/);

  // A document can also be deleted if neither version is a deletion.
  await open("carts/edited");
  await click("Delete document");
  await click("Delete", page.getByRole("dialog"));
  await page.getByText("carts/edited deleted.").waitFor();

  // Another user resolves the conflict first. Nothing is overwritten, and the draft can still be
  // copied.
  await open("carts/raced");
  await setEditorText(page, "Resolved version", '{"Item": "mine"}');
  await put(a, "carts/raced", '"Item":"theirs"');
  await page.getByRole("navigation", { name: "Documents in conflict" }).getByRole("link").waitFor({ state: "detached" });
  await click("Resolve and save");
  await page.getByText("The conflict was resolved elsewhere.").waitFor();
  await page.getByLabel("Your unsaved version").getByText("mine").waitFor();
  assert.equal((await studio.call("GET", `${DB}/docs?id=carts/raced`)).Results[0].Item, "theirs");
});
