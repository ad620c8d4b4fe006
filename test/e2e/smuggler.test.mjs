// Tests for export and import, which the official clients call the smuggler: to a file, from a
// file, and between databases. The last two tests use HTTP and the command line instead of a
// client.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";

import * as client5 from "ravendb-5";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";
import { BINARY, Server, tempDir } from "./server.mjs";

forEachClient((client, newStore) => {
  const exportOptions = (fields) => Object.assign(new client.DatabaseSmugglerExportOptions(), fields);
  const importOptions = (fields) => Object.assign(new client.DatabaseSmugglerImportOptions(), fields);
  // createCopyDatabase creates an empty database to import into, and returns its name.
  const createCopyDatabase = async (store) => {
    const name = `${store.database}-copy`;
    await store.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: name }));
    return name;
  };
  const seed = async (store) => {
    await save(store, {
      "users/1": new User({ name: "Ada", age: 36 }),
      "users/2": new User({ name: "Eve", age: 17 }),
      "plain/1": { n: 1 },
    });
    const session = store.openSession();
    session.advanced.attachments.store("users/1", "photo", Buffer.from([1, 2, 3]), "image/png");
    session.countersFor("users/1").increment("likes", 7);
    session.timeSeriesFor("users/1", "HeartRate").append(new Date(Date.UTC(2024, 0, 1)), 61, "watches/1");
    await session.saveChanges();
  };
  // assertCopied checks that the named database has users/1 as seed wrote it, with its counter,
  // time series and attachment.
  const assertCopied = async (store, database) => {
    const session = store.openSession(database);
    const user = await session.load("users/1");
    assert.equal(user.name, "Ada");
    assert.equal(await session.countersFor("users/1").get("likes"), 7);
    const [entry] = await session.timeSeriesFor("users/1", "HeartRate").get();
    assert.deepEqual([entry.value, entry.tag], [61, "watches/1"]);
    assert.deepEqual(session.advanced.attachments.getNames(user).map((a) => [a.name, a.contentType, a.size]), [["photo", "image/png", 3]]);
    const original = await store.openSession().load("users/1", { documentType: User });
    assert.equal(original.name, user.name);
  };

  test("exports to a file, and imports it", async (t) => {
    const store = await newStore(t);
    await seed(store);
    const file = path.join(tempDir(t), "all.ravendbdump");
    const exported = await store.smuggler.export(exportOptions({}), file);
    await exported.waitForCompletion();
    assert.match(gunzipSync(readFileSync(file)).toString(), /"Docs":\[/);

    const copy = await createCopyDatabase(store);
    const imported = await store.smuggler.forDatabase(copy).import(importOptions({}), file);
    await imported.waitForCompletion();
    await assertCopied(store, copy);
  });

  const skip = client !== client5 && "this client exports to files only";
  test("exports directly into another database", { skip }, async (t) => {
    const store = await newStore(t);
    await seed(store);
    const copy = await createCopyDatabase(store);
    const operation = await store.smuggler.export(exportOptions({}), store.smuggler.forDatabase(copy));
    await operation.waitForCompletion();
    await assertCopied(store, copy);
  });

  test("exports only the selected item types and collections", async (t) => {
    const store = await newStore(t);
    await seed(store);
    const copy = await createCopyDatabase(store);
    const file = path.join(tempDir(t), "some.ravendbdump");
    await (await store.smuggler.export(exportOptions({ operateOnTypes: ["Documents"], collections: ["users"] }), file)).waitForCompletion();
    await (await store.smuggler.forDatabase(copy).import(importOptions({}), file)).waitForCompletion();
    const session = store.openSession(copy);
    assert.equal(await session.load("plain/1"), null);
    const user = await session.load("users/1");
    assert.equal(user.name, "Ada");
    assert.equal(session.advanced.getMetadataFor(user)["@flags"], undefined, "attachments and counters must not be exported");
  });

  test("a transform script changes and skips documents", async (t) => {
    const store = await newStore(t);
    await seed(store);
    const file = path.join(tempDir(t), "all.ravendbdump");
    await (await store.smuggler.export(exportOptions({}), file)).waitForCompletion();
    const copy = await createCopyDatabase(store);
    const transformScript = "if (this.age < 18) throw 'skip'; this.adult = true; delete this.age;";
    const imported = await store.smuggler.forDatabase(copy).import(importOptions({ transformScript }), file);
    await imported.waitForCompletion();
    const session = store.openSession(copy);
    const user = await session.load("users/1");
    assert.deepEqual([user.name, user.adult, user.age], ["Ada", true, undefined]);
    assert.equal(await session.load("users/2"), null);
  });

  test("reports the position of an error in a dump, keeps the items before it, and can skip it", async (t) => {
    const store = await newStore(t);
    const file = path.join(tempDir(t), "broken.ravendbdump");
    writeFileSync(file, '{"BuildVersion":54117,\n"Docs":[\n{"n":1,"@metadata":{"@id":"a"}},\n{"n":1,"n":2,"@metadata":{"@id":"b"}}\n]}');
    await assert.rejects(store.smuggler.import(importOptions({}), file), /line 4, column 8.*appears twice/s);
    assert.equal((await store.openSession().load("a")).n, 1);
    const lenient = await store.smuggler.import(importOptions({ skipCorruptedData: true }), file);
    await lenient.waitForCompletion();
  });
});

test("imports CSV, and exports CSV and JSON Lines", async (t) => {
  const { url } = await Server.start(t);
  await rawRequest(url, "/admin/databases?name=shop", { method: "PUT", body: { DatabaseName: "shop" } });
  const csv = "Sku,Name,Price.Amount\n7,Tea,1.50\n8,\"Milk, fresh\",0.99\n";
  const done = await rawRequest(url, "/databases/shop/smuggler/import?collection=Products&id=Sku&idPrefix=products/", { method: "POST", body: csv });
  assert.equal(done.status, 200, done.text);
  assert.equal(done.json.Items.Documents.WrittenCount, 2);
  const csvExport = await rawRequest(url, "/databases/shop/smuggler/export?format=csv", { method: "POST" });
  assert.equal(csvExport.text, "@id,@collection,Sku,Name,Price.Amount\nproducts/7,Products,7,Tea,1.50\nproducts/8,Products,8,\"Milk, fresh\",0.99\n");
  const linesExport = await rawRequest(url, "/databases/shop/smuggler/export?format=lines&collections=products", { method: "POST" });
  assert.deepEqual(linesExport.text.trim().split("\n").map((line) => JSON.parse(line).Price.Amount), [1.5, 0.99]);
});

test("exports and imports from the command line, and resumes a stopped import", async (t) => {
  const { url } = await Server.start(t);
  for (const name of ["shop", "copy"]) await rawRequest(url, `/admin/databases?name=${name}`, { method: "PUT", body: { DatabaseName: name } });
  const run = (args, input) => spawnSync(BINARY, args, { input, encoding: "utf8" });
  const lines = '{"n":1,"@metadata":{"@id":"a"}}\n{"n":1,}\n{"n":3,"@metadata":{"@id":"c"}}\n';
  const stopped = run(["import", `${url}/shop`, "-"], lines);
  assert.equal(stopped.status, 1);
  // The error is reported as file:line:column, and "-" is standard input.
  assert.match(stopped.stderr, /-:2:8: Documents/);
  // The marker says where the stopped import continues. "--errors 1" lets it skip the invalid line.
  const [, marker] = stopped.stderr.match(/resume=(\d+:\d+)/);
  const done = run(["import", `${url}/shop`, "-", "--errors", "1", "--resume", marker], lines);
  assert.equal(done.status, 0, done.stderr);

  const file = path.join(tempDir(t), "shop.ravendbdump");
  assert.equal(run(["export", `${url}/databases/shop`, file]).status, 0);
  assert.equal(run(["import", `${url}/copy`, file]).status, 0);
  const out = run(["export", `${url}/copy`, "-", "--format", "csv"]);
  // @empty is the collection of documents that have none.
  assert.equal(out.stdout, "@id,@collection,n\na,@empty,1\nc,@empty,3\n", out.stderr);
  assert.match(run(["export", `${url}/none`, "-"]).stderr, /does not exist/);
});
