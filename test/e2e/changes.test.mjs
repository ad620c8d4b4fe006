// Tests for the Changes API, with which the official clients receive notifications over a
// WebSocket. A subscription in this file is a request for such notifications. It is unrelated to
// the subscription tasks in subscriptions.test.mjs.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";

import WebSocket from "ws";

import { forEachClient, openStore, rawRequest, save, User } from "./clients.mjs";
import { Server, tempDir, within } from "./server.mjs";

// observe subscribes, waits for the server's confirmation, and collects the notifications. In the
// result, list holds the notifications, and stop unsubscribes. until(n) waits until there are n
// notifications, and returns them as "<type> <document ID>".
async function observe(observable) {
  const list = [];
  let wake = () => {};
  const onChange = (change) => { list.push(change); wake(); };
  observable.on("data", onChange);
  await within(5000, "the confirmation", observable.ensureSubscribedNow());
  return {
    list,
    stop: () => observable.off("data", onChange),
    async until(n) {
      while (list.length < n) await within(5000, `${n} changes, but got ${list.length}`, new Promise((resolve) => { wake = resolve; }));
      return list.map(({ type, id }) => `${type} ${id}`);
    },
  };
}

// connectChanges opens a store's Changes API connection, which is closed when the test ends.
async function connectChanges(t, store) {
  const changes = store.changes();
  t.after(() => changes.dispose());
  changes.on("error", () => {}); // the client reconnects after an error
  await within(5000, "the connection", changes.ensureConnectedNow());
  // After the server's first message, the client subscribes to changes of the topology. If the
  // server stops before it confirms that subscription, the client throws an uncatchable error, so
  // wait for the confirmation. The client keeps its subscriptions in the private map _counters,
  // which is unrelated to the counters of documents.
  while (!changes._counters.has("Topology")) await new Promise(setImmediate);
  await within(5000, "the topology subscription", changes._counters.get("Topology").ensureSubscribedNow());
  return changes;
}

forEachClient((client, newStore) => {
  test("notifies of document changes by ID, prefix, collection, and for all documents", async (t) => {
    const store = await newStore(t);
    const changes = await connectChanges(t, store);
    const byId = await observe(changes.forDocument("users/1"));
    const byPrefix = await observe(changes.forDocumentsStartingWith("users/1"));
    const byCollection = await observe(changes.forDocumentsInCollection("users"));
    const all = await observe(changes.forAllDocuments());
    await save(store, { "users/1": new User({ name: "Ada" }) });
    await save(store, { "users/10": new User({ name: "Grace" }), "users/2": new User({ name: "Barbara" }), "things/1": { a: 1 } });
    const session = store.openSession();
    await session.delete("users/1");
    await session.saveChanges();

    assert.deepEqual(await all.until(5), ["Put users/1", "Put users/10", "Put users/2", "Put things/1", "Delete users/1"]);
    assert.deepEqual(await byId.until(2), ["Put users/1", "Delete users/1"]);
    assert.deepEqual(await byPrefix.until(3), ["Put users/1", "Put users/10", "Delete users/1"]);
    assert.deepEqual(await byCollection.until(4), ["Put users/1", "Put users/10", "Put users/2", "Delete users/1"]);
    assert.match(all.list[0].changeVector, /^A:\d+-/);
    assert.equal(all.list[0].collectionName, "Users");
  });

  test("sends no notifications after unsubscribing", async (t) => {
    const store = await newStore(t);
    const changes = await connectChanges(t, store);
    const byId = await observe(changes.forDocument("users/1"));
    const all = await observe(changes.forAllDocuments());
    await save(store, { "users/1": new User({}) });
    await byId.until(1);
    byId.stop();
    // The server handles messages in order, so once it confirms this subscription, it has also
    // ended the previous one.
    const otherDocument = await observe(changes.forDocument("users/3"));
    await save(store, { "users/1": new User({}), "users/3": new User({}) });
    assert.deepEqual(await otherDocument.until(1), ["Put users/3"]);
    assert.equal((await all.until(3)).length, 3);
    assert.equal(byId.list.length, 1);
  });

  test("accepts subscriptions to indexes, counters, time series and operations", async (t) => {
    const store = await newStore(t);
    const changes = await connectChanges(t, store);
    for (const observable of [
      changes.forAllIndexes(), changes.forIndex("Users/ByName"), changes.forAllOperations(), changes.forOperationId(7),
      changes.forAllCounters(), changes.forCounter("likes"), changes.forCounterOfDocument("users/1", "likes"), changes.forCountersOfDocument("users/1"),
      changes.forAllTimeSeries(), changes.forTimeSeries("HR"), changes.forTimeSeriesOfDocument("users/1", "HR"), changes.forTimeSeriesOfDocument("users/1"),
    ]) await observe(observable);
  });

  test("notifies of changes to the priority and lock mode of an index", async (t) => {
    const store = await newStore(t);
    const definition = Object.assign(new client.IndexDefinition(), { name: "ByName", maps: new Set(["map('Users', u => ({ name: u.name }))"]) });
    await store.maintenance.send(new client.PutIndexesOperation(definition));
    const byIndex = await observe((await connectChanges(t, store)).forIndex("byname"));
    await store.maintenance.send(new client.SetIndexesPriorityOperation("ByName", "High"));
    await store.maintenance.send(new client.SetIndexesLockOperation("ByName", "LockedError"));
    await byIndex.until(2);
    assert.deepEqual(byIndex.list.map(({ type, name }) => `${type} ${name}`), ["PriorityChanged ByName", "LockModeChanged ByName"]);
  });

  test("reconnects after a restart, and restores its subscriptions", async (t) => {
    const dir = tempDir(t);
    // An explicit ServerUrl turns off the recording proxy (see Server.start). server.url then has
    // the port of the server itself, which the restart reuses.
    let server = await Server.start(t, [`--DataDir=${dir}`, "--ServerUrl=http://127.0.0.1:0"]);
    const { port } = new URL(server.url);
    const store = await newStore(t, server.url);
    const changes = await connectChanges(t, store);
    const users = await observe(changes.forDocumentsInCollection("Users"));
    await save(store, { "users/1": new User({}) });
    await users.until(1);
    // If the client reconnects while the port is still closed, it throws an uncatchable error. Its
    // private method for connecting therefore waits for the restart.
    let markRestarted;
    const restarted = new Promise((resolve) => { markRestarted = resolve; });
    const connect = changes._doWorkInternal.bind(changes);
    changes._doWorkInternal = () => restarted.then(connect);
    assert.deepEqual(await server.shutdown(), { code: 0, signal: null });
    server = await Server.start(t, [`--DataDir=${dir}`, `--ServerUrl=http://127.0.0.1:${port}`]);
    markRestarted();
    // The client reconnects after a second or more. It is not notified of earlier writes, so keep
    // writing until a notification arrives.
    let n = 1;
    while (users.list.length < 2 && n < 100) {
      await save(openStore(t, client, server.url, store.database), { [`users/${++n}`]: new User({}) });
      await new Promise((resolve) => { setTimeout(resolve, 100); });
    }
    assert.ok(users.list.length > 1, "no notification arrived after the restart");
    assert.match(users.list[1].id, /^users\//);
  });
});

test("rejects a missing database, and closes the connection when the database is deleted", async (t) => {
  const { url } = await Server.start(t);
  const missing = new WebSocket(`${url.replace("http", "ws")}/databases/none/changes`);
  const [, response] = await within(5000, "the refusal", once(missing, "unexpected-response"));
  assert.equal(response.statusCode, 503);
  assert.equal(response.headers["database-missing"], "none");
  response.destroy();
  await rawRequest(url, "/admin/databases?name=shop", { method: "PUT", body: { DatabaseName: "shop" } });
  const socket = new WebSocket(`${url.replace("http", "ws")}/databases/shop/changes`);
  const closed = once(socket, "close");
  await within(5000, "the connection", once(socket, "open"));
  await rawRequest(url, "/admin/databases", { method: "DELETE", body: { DatabaseNames: ["shop"], HardDelete: true } });
  const [code, reason] = await within(5000, "the connection to close", closed);
  assert.equal(code, 1001); // the WebSocket close code "going away"
  assert.match(String(reason), /closed/);
});
