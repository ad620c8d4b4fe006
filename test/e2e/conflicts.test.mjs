// Tests for documents with unresolved conflicting versions. The conflicts are created by importing
// a dump.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { forEachClient, save, User } from "./clients.mjs";
import { tempDir } from "./server.mjs";

// timestamp returns a fixed time whose seconds are the digit second. user returns a document of the
// dump that was modified at that time.
const timestamp = (second) => `2024-01-01T00:00:0${second}.0000000Z`;
const user = (name, id, second) => ({ name, "@metadata": { "@collection": "Users", "@id": id, "@last-modified": timestamp(second) } });
// version returns a conflicting version from another node, B. A doc of null is a delete.
const version = (id, doc, second) => ({ Id: id, Collection: "Users", ChangeVector: "B:1-1123456789012345678901", LastModified: timestamp(second), Doc: doc });

// After DUMP is imported, users/1 has the conflicting versions Ada and Eve, and users/2 has Max and
// a delete. things/1 has no conflict, and references users/1.
const DUMP = JSON.stringify({
  BuildVersion: 54117,
  Docs: [user("Ada", "users/1", 1), user("Max", "users/2", 1), { friend: "users/1", "@metadata": { "@id": "things/1", "@collection": "Things" } }],
  CounterGroups: [{ Id: "users/1", Collection: "Users", Counters: { likes: 7 } }],
  Conflicts: [version("users/1", user("Eve", "users/1", 2), 2), version("users/2", null, 2)],
});

// names returns the name in each conflicting version, or null for a delete.
const names = (results) => results.map(({ doc }) => doc && doc.name);

forEachClient((client, newStore) => {
  const newStoreWithConflicts = async (t) => {
    const store = await newStore(t);
    const file = path.join(tempDir(t), "conflicts.ravendbdump");
    writeFileSync(file, DUMP);
    await (await store.smuggler.import(new client.DatabaseSmugglerImportOptions(), file)).waitForCompletion();
    return store;
  };
  const getConflicts = async (store, id) => {
    const command = new client.GetConflictsCommand(id, store.conventions);
    await store.getRequestExecutor().execute(command);
    return command.result;
  };

  test("loading a conflicted document fails, and queries omit it", async (t) => {
    const store = await newStoreWithConflicts(t);
    await assert.rejects(() => store.openSession().load("users/1"), { name: "DocumentConflictException" });
    const session = store.openSession();
    // An include of a conflicted document does not fail the load.
    const thing = await session.include("friend").load("things/1");
    assert.equal(thing.friend, "users/1");
    assert.equal((await store.openSession().query({ collection: "Users" }).all()).length, 0);
    const statistics = await store.maintenance.send(new client.GetStatisticsOperation());
    assert.deepEqual([statistics.countOfDocumentsConflicts, statistics.countOfDocuments], [2, 1]);
  });

  test("conflicting versions are listed, and writing one resolves the conflict", async (t) => {
    const store = await newStoreWithConflicts(t);
    const { results } = await getConflicts(store, "users/1");
    assert.deepEqual(names(results), ["Ada", "Eve"]);
    assert.deepEqual(results.map((result) => result.lastModified.getUTCSeconds()), [1, 2]);
    assert.deepEqual(names((await getConflicts(store, "users/2")).results), ["Max", null]);
    await save(store, { "users/1": new User({ name: results[1].doc.name }) });

    const session = store.openSession();
    assert.equal((await session.load("users/1", User)).name, "Eve");
    assert.equal(await session.countersFor("users/1").get("likes"), 7, "the document must keep its counters");
    assert.deepEqual((await getConflicts(store, "users/1")).results, []);
    // The versions that were in conflict are kept as revisions.
    const revisions = await session.advanced.revisions.getFor("users/1");
    assert.deepEqual(revisions.map(({ name }) => name).sort(), ["Ada", "Eve"]);
  });

  test("a delete resolves a conflict", async (t) => {
    const store = await newStoreWithConflicts(t);
    const session = store.openSession();
    await session.delete("users/1");
    await session.delete("users/2");
    await session.saveChanges();
    assert.deepEqual(await store.openSession().load(["users/1", "users/2"]), { "users/1": null, "users/2": null });
    assert.deepEqual((await getConflicts(store, "users/1")).results, []);
  });

  test("an export includes conflicts", async (t) => {
    const store = await newStoreWithConflicts(t);
    const file = path.join(tempDir(t), "again.ravendbdump");
    await (await store.smuggler.export(new client.DatabaseSmugglerExportOptions(), file)).waitForCompletion();
    const copy = await newStore(t, store.urls[0]);
    await (await copy.smuggler.import(new client.DatabaseSmugglerImportOptions(), file)).waitForCompletion();
    assert.deepEqual(names((await getConflicts(copy, "users/1")).results), ["Ada", "Eve"]);
    assert.deepEqual(names((await getConflicts(copy, "users/2")).results), ["Max", null]);
  });

  test("a collection's resolution script resolves conflicts", async (t) => {
    const store = await newStoreWithConflicts(t);
    const merge = "if (hasTombstone) return resolveToTombstone; return { name: docs.map(d => d.name).sort().join(' and '), '@metadata': docs[0]['@metadata'] };";
    // The last argument is resolveToLatest.
    const solver = new client.ModifyConflictSolverOperation(store.database, { Users: { script: merge } }, true);
    const result = await store.maintenance.server.send(solver);
    assert.equal(result.solver.resolveToLatest, true);
    // Conflicts are resolved in the background, so load retries until the document has none.
    const load = async (id) => {
      for (;;) {
        try {
          return await store.openSession().load(id, User);
        } catch (error) {
          assert.equal(error.name, "DocumentConflictException");
        }
      }
    };
    assert.equal((await load("users/1")).name, "Ada and Eve");
    assert.equal(await load("users/2"), null);
  });
});
