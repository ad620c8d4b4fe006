// Tests for compaction, which the official clients start and wait for as an operation.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";
import { Server, tempDir } from "./server.mjs";

// directorySize returns the total size of all files under dir, in bytes.
function directorySize(dir) {
  return readdirSync(dir, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, entry) => sum + statSync(path.join(entry.parentPath ?? entry.path, entry.name)).size, 0);
}

forEachClient((client, newStore) => {
  test("compaction shrinks a database and preserves its content", async (t) => {
    const dir = tempDir(t);
    const { url } = await Server.start(t, [`--DataDir=${dir}`]);
    const store = await newStore(t, url);
    // Write 1,000 documents with random padding, which compresses poorly, and delete 900 of them.
    for (let batch = 0; batch < 20; batch++) {
      const users = {};
      for (let i = 0; i < 50; i++) users[`users/${batch}-${i}`] = new User({ name: `user ${i}`, pad: randomBytes(2000).toString("hex") });
      await save(store, users);
    }
    const session = store.openSession();
    for (let batch = 0; batch < 18; batch++) {
      for (let i = 0; i < 50; i++) session.delete(`users/${batch}-${i}`);
    }
    await session.saveChanges();
    const before = await store.maintenance.send(new client.GetStatisticsOperation());
    const documentBefore = (await rawRequest(url, `/databases/${store.database}/docs?id=users/19-7`)).text;

    const operation = await store.maintenance.server.send(
      new client.CompactDatabaseOperation({ databaseName: store.database, documents: true, indexes: [] }));
    await operation.waitForCompletion();

    const { json: { Result: sizes } } = await rawRequest(url, `/operations/state?id=${operation.id}`);
    assert.ok(sizes.BytesAfter < sizes.BytesBefore / 3, JSON.stringify(sizes));
    assert.ok(directorySize(path.join(dir, "Databases")) < sizes.BytesAfter + (1 << 20), "the files exceed the reported size by 1 MiB or more");
    const after = await store.maintenance.send(new client.GetStatisticsOperation());
    for (const name of ["countOfDocuments", "countOfTombstones", "lastDocEtag", "lastDatabaseEtag", "databaseChangeVector", "databaseId"]) {
      assert.equal(after[name], before[name], name);
    }
    assert.equal((await rawRequest(url, `/databases/${store.database}/docs?id=users/19-7`)).text, documentBefore);
    await save(store, { "users/new": new User({ name: "new" }) });
    assert.equal((await store.openSession().load("users/19-7")).name, "user 7");
  });

  test("compaction fails for an in-memory database", async (t) => {
    const store = await newStore(t);
    const operation = await store.maintenance.server.send(
      new client.CompactDatabaseOperation({ databaseName: store.database, documents: true, indexes: [] }));
    // The server's message ends with this phrase, because clients recognize the error by it.
    await assert.rejects(operation.waitForCompletion(),
      /Unable to cast object of type 'PureMemoryStorageEnvironmentOptions' to type 'DirectoryStorageEnvironmentOptions'/);
    // The database still responds.
    assert.equal(await store.openSession().load("users/1"), null);
  });
});
