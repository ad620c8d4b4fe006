// Tests for encrypted databases: no plaintext reaches the disk, and only the correct master key can
// decrypt the data.

import assert from "node:assert/strict";
import { chmodSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { forEachClient, openStore, rawRequest, save, User } from "./clients.mjs";
import { Server, tempDir } from "./server.mjs";

// By default, encryption requires TLS, and that memory can be locked so that it is not swapped out.
// ALLOW_ENCRYPTION_ARGS lifts both requirements, because the test server has no TLS, and the test
// machine may not allow locking memory.
const ALLOW_ENCRYPTION_ARGS = ["--Security.UnsecuredEncryption.Allowed=true", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true"];
// MARKER is the secret text that must not appear in any file.
const MARKER = "Clark Kent is Superman";

// filesContaining returns the names of the files under dir that contain text.
function filesContaining(dir, text) {
  return readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && readFileSync(path.join(entry.parentPath ?? entry.path, entry.name)).includes(text))
    .map((entry) => entry.name);
}

forEachClient((client) => {
  test("an encrypted database leaves no plaintext on disk, and is readable after restarts", async (t) => {
    const dir = tempDir(t);
    let server = await Server.start(t, [`--DataDir=${dir}`, ...ALLOW_ENCRYPTION_ARGS]);
    let store = openStore(t, client, server.url, "Secret");
    await store.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Secret", encrypted: true }));
    await store.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Plain" }));
    const record = await store.maintenance.server.send(new client.GetDatabaseRecordOperation("Secret"));
    assert.equal(record.encrypted, true);
    await save(store, { "users/1": new User({ name: MARKER }), "users/2": new User({ name: MARKER, friend: "users/1" }) });
    await save(openStore(t, client, server.url, "Plain"), { "users/1": new User({ name: "everybody may know" }) });
    // Cluster-wide writes and identities are also stored outside the database, in the Raft log, so
    // they could leak there.
    const clusterSession = store.openSession({ transactionMode: "ClusterWide" });
    await clusterSession.store(new User({ name: MARKER }), `secrets/${MARKER}`);
    clusterSession.advanced.clusterTransaction.createCompareExchangeValue(MARKER, MARKER);
    await clusterSession.saveChanges();
    await store.maintenance.send(new client.NextIdentityForOperation(`${MARKER}|`));
    store.dispose();

    for (const stop of ["shutdown", "terminate"]) {
      assert.deepEqual(await server[stop](), { code: 0, signal: null }, server.output);
      assert.deepEqual(filesContaining(dir, MARKER), [], "plaintext was found on disk");
      assert.ok(filesContaining(dir, "everybody may know").length > 0, "the search must find the unencrypted database's text");
      server = await Server.start(t, [`--DataDir=${dir}`]); // an existing database opens without ALLOW_ENCRYPTION_ARGS
      store = openStore(t, client, server.url, "Secret");
      const session = store.openSession();
      assert.equal((await session.load("users/1")).name, MARKER);
      const found = await session.advanced.rawQuery("from Users where id() = 'users/2' include friend").first();
      assert.equal(found.name, MARKER);
      assert.equal((await session.load(`secrets/${MARKER}`)).name, MARKER);
      assert.equal((await store.operations.send(new client.GetCompareExchangeValueOperation(MARKER))).value, MARKER);
      store.dispose();
    }
  });

  test("a master key that is wrong fails only the encrypted database, and one that other users can read is refused", async (t) => {
    const dir = tempDir(t);
    let server = await Server.start(t, [`--DataDir=${dir}`, ...ALLOW_ENCRYPTION_ARGS]);
    const admin = openStore(t, client, server.url, "Plain");
    await admin.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Plain" }));
    await admin.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Secret", encrypted: true }));
    await save(admin, { "users/1": new User({ name: "Ada" }) });
    await save(openStore(t, client, server.url, "Secret"), { "users/1": new User({ name: MARKER }) });
    await server.terminate();

    const masterKeyFile = path.join(dir, "master.key");
    renameSync(masterKeyFile, masterKeyFile + ".kept");
    writeFileSync(masterKeyFile, Buffer.alloc(32, 7), { mode: 0o600 });
    server = await Server.start(t, [`--DataDir=${dir}`]);
    assert.equal((await openStore(t, client, server.url, "Plain").openSession().load("users/1")).name, "Ada");
    await assert.rejects(openStore(t, client, server.url, "Secret").openSession().load("users/1"), /master key|AllTopologyNodesDown/);
    const response = await rawRequest(server.url, "/databases/Secret/docs?id=users%2F1");
    assert.equal(response.status, 503);
    assert.match(response.json.Message, /wrapped under master key/);
    await server.terminate();

    renameSync(masterKeyFile + ".kept", masterKeyFile);
    if (process.platform !== "win32") {
      chmodSync(masterKeyFile, 0o644);
      server = await Server.start(t, [`--DataDir=${dir}`]);
      assert.match((await rawRequest(server.url, "/databases/Secret/stats")).json.Message, /chmod 600/);
      await server.terminate();
      chmodSync(masterKeyFile, 0o600);
    }
    server = await Server.start(t, [`--DataDir=${dir}`]);
    assert.equal((await openStore(t, client, server.url, "Secret").openSession().load("users/1")).name, MARKER);
  });

  test("without TLS, creating an encrypted database requires an explicit setting", async (t) => {
    const server = await Server.start(t);
    const store = openStore(t, client, server.url, "Secret");
    await assert.rejects(
      store.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Secret", encrypted: true })),
      /Security\.UnsecuredEncryption\.Allowed/,
    );
  });
});
