// Tests for revisions: configuration, reads, deletes, and forced creation from a session.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";

forEachClient((client, newStore) => {
  // configureRevisions enables revisions for the collection Users with the given settings. Without
  // settings, all revisions are kept.
  const configureRevisions = async (store, fields) => {
    const collection = Object.assign(new client.RevisionsCollectionConfiguration(), fields);
    const configuration = new client.RevisionsConfiguration();
    configuration.collections = new Map([["Users", collection]]);
    const response = await store.maintenance.send(new client.ConfigureRevisionsOperation(configuration));
    assert.ok(response.raftCommandIndex > 0);
  };
  const writeName = async (store, id, name) => {
    const session = store.openSession();
    const user = await session.load(id);
    if (user) user.name = name;
    else await session.store(new User({ name }), id);
    await session.saveChanges();
  };

  test("counts the revisions of each collection", { skip: !client.GetCollectionRevisionsStatisticsOperation }, async (t) => {
    const store = await newStore(t);
    const count = () => store.maintenance.send(new client.GetCollectionRevisionsStatisticsOperation());
    assert.deepEqual(await count(), { countOfRevisions: 0, collections: {} });
    await configureRevisions(store, {});
    for (const name of ["Ada", "Eve"]) await writeName(store, "users/1", name);
    await writeName(store, "users/2", "Joy");
    await save(store, { "others/1": { name: "without revisions" } });
    assert.deepEqual(await count(), { countOfRevisions: 3, collections: { Users: 3 } });
  });

  test("keeps a revision for each write", async (t) => {
    const store = await newStore(t);
    await configureRevisions(store, { minimumRevisionsToKeep: 10 });
    for (const name of ["Ada", "Eve", "Joy"]) await writeName(store, "users/1", name);
    const session = store.openSession();
    const revisions = await session.advanced.revisions.getFor("users/1");
    assert.deepEqual(revisions.map((r) => r.name), ["Joy", "Eve", "Ada"]);
    assert.equal((await session.advanced.revisions.getFor("users/1", { start: 1, pageSize: 1 }))[0].name, "Eve");
    assert.equal(await session.advanced.revisions.getCountFor("users/1"), 3);
    const metadata = await session.advanced.revisions.getMetadataFor("users/1");
    assert.equal(metadata[0]["@flags"], "HasRevisions, Revision");
    const byVector = await session.advanced.revisions.get(metadata[2]["@change-vector"]);
    assert.equal(byVector.name, "Ada");
    assert.equal(await session.advanced.revisions.get("A:1000-abc"), null);
    const stats = await store.maintenance.send(new client.GetStatisticsOperation());
    assert.equal(stats.countOfRevisionDocuments, 3);
  });

  test("assigns an etag to a document, and the next etag to its revision", async (t) => {
    const store = await newStore(t);
    await configureRevisions(store, {});
    await save(store, { "users/1": new User({ name: "a" }), "users/2": new User({ name: "b" }) });
    const stats = await store.maintenance.send(new client.GetStatisticsOperation());
    const session = store.openSession();
    // A revision has the change vector of the document that it copies. users/1 got the etag 1 and
    // its revision 2, so users/2 has 3. Ten more writes take two etags each: 5, 7 and so on up to
    // 23.
    assert.equal((await session.advanced.revisions.get(`A:3-${stats.databaseId}`)).name, "b");
    for (let i = 0; i < 10; i++) await writeName(store, "users/1", `name ${i}`);
    assert.equal((await store.openSession().advanced.revisions.get(`A:23-${stats.databaseId}`)).name, "name 9");
  });

  test("keeps the newest revisions, finds one by date, and records deletes", async (t) => {
    const store = await newStore(t);
    await configureRevisions(store, { minimumRevisionsToKeep: 4 });
    for (let i = 0; i < 6; i++) await writeName(store, "users/1", `name ${i}`);
    const session = store.openSession();
    const kept = await session.advanced.revisions.getFor("users/1");
    assert.deepEqual(kept.map((r) => r.name), ["name 5", "name 4", "name 3", "name 2"]);
    assert.equal((await session.advanced.revisions.get("users/1", new Date(Date.now() + 60_000))).name, "name 5");
    assert.equal(await session.advanced.revisions.get("users/1", new Date(0)), null);
    await session.delete("users/1");
    await session.saveChanges();
    const after = await store.openSession().advanced.revisions.getMetadataFor("users/1");
    assert.equal(after.length, 4);
    assert.match(after[0]["@flags"], /DeleteRevision/);
  });

  test("purgeOnDelete deletes the revisions with their document", async (t) => {
    const store = await newStore(t);
    await configureRevisions(store, { purgeOnDelete: true });
    await writeName(store, "users/1", "a");
    await writeName(store, "users/1", "b");
    const session = store.openSession();
    await session.delete("users/1");
    await session.saveChanges();
    assert.deepEqual(await store.openSession().advanced.revisions.getFor("users/1"), []);
  });

  test("a session can force the creation of a revision", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "a" }) });
    const session = store.openSession();
    const user = await session.load("users/1");
    user.name = "b";
    // Revisions are not configured. The forced revision holds the document as it was before this
    // session changed it.
    session.advanced.revisions.forceRevisionCreationFor(user);
    await session.saveChanges();
    const revisions = await store.openSession().advanced.revisions.getFor("users/1");
    assert.deepEqual(revisions.map((r) => r.name), ["a"]);

    const again = store.openSession();
    again.advanced.revisions.forceRevisionCreationFor("users/1");
    await again.saveChanges();
    assert.deepEqual((await store.openSession().advanced.revisions.getFor("users/1")).map((r) => r.name), ["b", "a"]);

    const unsaved = store.openSession();
    unsaved.advanced.revisions.forceRevisionCreationFor("users/404");
    await assert.rejects(unsaved.saveChanges(), /Can't force revision creation - the document was not saved on the server yet/);
  });

  test("deletes forced revisions only on request", { skip: !client.DeleteRevisionsOperation }, async (t) => {
    const store = await newStore(t);
    await writeName(store, "users/1", "forced");
    const session = store.openSession();
    session.advanced.revisions.forceRevisionCreationFor("users/1");
    await session.saveChanges();
    await configureRevisions(store, {});
    await writeName(store, "users/1", "regular");
    const names = async () => (await store.openSession().advanced.revisions.getFor("users/1")).map((r) => r.name);
    await store.maintenance.send(new client.DeleteRevisionsOperation("users/1"));
    assert.deepEqual(await names(), ["forced"]);
    await store.maintenance.send(new client.DeleteRevisionsOperation("users/1", true));
    assert.deepEqual(await names(), []);
  });

  test("includes revisions that a document references", async (t) => {
    const store = await newStore(t);
    await configureRevisions(store, {});
    await writeName(store, "users/1", "a");
    const [first] = await store.openSession().advanced.revisions.getMetadataFor("users/1");
    await writeName(store, "users/1", "b");
    await save(store, { "users/2": new User({ contract: first["@change-vector"] }) });
    const session = store.openSession();
    // The field contract holds the change vector of the revision to include.
    await session.load("users/2", { includes: (i) => i.includeRevisions("contract") });
    const revision = await session.advanced.revisions.get(first["@change-vector"]);
    assert.equal(revision.name, "a");
    assert.equal(session.advanced.numberOfRequests, 1);
  });

  // runOperation starts an operation and waits for its result.
  const runOperation = async (store, path, body) => {
    const databasePath = `/databases/${store.database}`;
    const started = await rawRequest(store.urls[0], databasePath + path, { method: "POST", body });
    assert.equal(started.status, 202, started.text);
    for (;;) {
      const { json } = await rawRequest(store.urls[0], `${databasePath}/operations/state?id=${started.json.OperationId}`);
      if (json.Status !== "InProgress") {
        assert.equal(json.Status, "Completed", JSON.stringify(json));
        return json.Result;
      }
      await new Promise((resolve) => { setTimeout(resolve, 20); });
    }
  };

  test("reverts a document, and a whole database", async (t) => {
    const store = await newStore(t);
    await configureRevisions(store, {});
    await writeName(store, "users/1", "a");
    await save(store, { "users/2": new User({ name: "stays" }) });
    const attachSession = store.openSession();
    attachSession.advanced.attachments.store("users/1", "note.txt", Buffer.from("hello"), "text/plain");
    attachSession.countersFor("users/1").increment("likes", 3);
    await attachSession.saveChanges();
    // target is the revision to which users/1 is reverted. revertTime is just after it, and the
    // pause ensures that all further writes are later than revertTime.
    const [target] = await store.openSession().advanced.revisions.getMetadataFor("users/1");
    const revertTime = new Date(Date.parse(target["@last-modified"]) + 1).toISOString();
    await new Promise((resolve) => { setTimeout(resolve, 5); });

    const session = store.openSession();
    session.advanced.attachments.delete("users/1", "note.txt");
    session.countersFor("users/1").delete("likes");
    await session.saveChanges();
    await writeName(store, "users/1", "b");
    await writeName(store, "users/3", "new");
    const reverted = await rawRequest(store.urls[0], `/databases/${store.database}/revisions/revert/docs`, {
      method: "POST", body: { IdToChangeVector: { "users/1": target["@change-vector"] } },
    });
    assert.equal(reverted.status, 204, reverted.text);
    const assertReverted = async () => {
      const reader = store.openSession();
      const user = await reader.load("users/1");
      assert.equal(user.name, "a");
      assert.equal(await reader.countersFor("users/1").get("likes"), 3);
      assert.deepEqual(reader.advanced.attachments.getNames(user).map((a) => a.name), ["note.txt"]);
      assert.match(reader.advanced.getMetadataFor(user)["@flags"], /Reverted/);
    };
    await assertReverted();

    const deleteSession = store.openSession();
    await deleteSession.delete("users/1");
    await deleteSession.saveChanges();
    const result = await runOperation(store, "/revisions/revert", { Time: revertTime });
    assert.equal(result.RevertedDocuments, 2); // users/1 is restored, and users/3 is deleted
    await assertReverted();
    const reader = store.openSession();
    assert.equal(await reader.load("users/3"), null);
    assert.equal((await reader.load("users/2")).name, "stays");
  });

  test("a lowered limit removes existing revisions when it is enforced, and the rest can be deleted", async (t) => {
    const store = await newStore(t);
    await configureRevisions(store, {});
    for (let i = 0; i < 5; i++) await writeName(store, "users/1", `name ${i}`);
    await configureRevisions(store, { minimumRevisionsToKeep: 2 });
    const count = () => store.openSession().advanced.revisions.getCountFor("users/1");
    assert.equal(await count(), 5);
    assert.equal((await runOperation(store, "/admin/revisions/config/enforce", {})).RemovedRevisions, 3);
    assert.equal(await count(), 2);
    const deleted = await rawRequest(store.urls[0], `/databases/${store.database}/admin/revisions`, { method: "DELETE", body: { DocumentIds: ["users/1"] } });
    assert.deepEqual(deleted.json, { TotalDeletes: 2 });
    assert.equal(await count(), 0);
  });
});
