// Tests for managing subscriptions, for opening strategies, and for the ways in which a worker
// stops.
//
// The opening strategy decides what happens to a new worker if another one is connected.
// OpenIfFree, the default, is refused. WaitForFree waits for its turn. TakeOver replaces an
// OpenIfFree or WaitForFree worker. Concurrent shares the documents, but only with other Concurrent
// workers.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";

import { forEachClient, openStore, rawRequest, save } from "./clients.mjs";
import { until } from "./nodes.mjs";
import { freePort } from "./recorder.mjs";
import { Server, tempDir } from "./server.mjs";
import { users, Worker } from "./workers.mjs";

forEachClient((client, newStore) => {
  // newStoreWithFeed returns a store with count users, and a subscription to them that is named
  // "feed". definition has further properties of the subscription, and url selects an existing
  // server.
  const newStoreWithFeed = async (t, count, definition, url) => {
    const store = await newStore(t, url);
    await store.subscriptions.create({ name: "feed", query: "from Users", ...definition });
    if (count > 0) await save(store, users(1, count));
    return store;
  };
  // api calls an HTTP route below /subscriptions/ of the store's database, and returns the JSON.
  const api = async (store, path, options) => (await rawRequest(store.urls[0], `/databases/${store.database}/subscriptions/${path}`, options)).json;
  // waitForWorkerCount waits until the server lists count workers for "feed", including those that
  // wait for their turn.
  const waitForWorkerCount = (store, count) => until(`${count} workers`, async () => (await api(store, "status?name=feed")).Results[0].Workers.length === count);
  // gate returns a batch handler, handle, that blocks until open is called.
  const gate = () => {
    let open;
    const opened = new Promise((resolve) => { open = resolve; });
    return { open, handle: () => opened };
  };

  test("create, list, update and delete", async (t) => {
    const { subscriptions } = await newStore(t);
    for (const name of ["a", "b b/😀", "c"]) assert.equal(await subscriptions.create({ name, query: "from Users" }), name);
    const names = async (start, take) => (await subscriptions.getSubscriptions(start, take)).map((s) => s.subscriptionName);
    assert.deepEqual(await names(0, 10), ["a", "b b/😀", "c"]);
    assert.deepEqual(await names(1, 1), ["b b/😀"]);
    const state = await subscriptions.getSubscriptionState("b b/😀");
    assert.deepEqual([state.query, state.changeVectorForNextBatchStartingPoint, state.disabled], ["from Users", null, false]);

    assert.equal(await subscriptions.update({ name: "a", query: "from Users" }), "a"); // nothing changes
    // An update by ID can rename the subscription. The query is stored as it is, with its two
    // spaces.
    assert.equal(await subscriptions.update({ id: state.subscriptionId, name: "b", query: "from  Orders" }), "b");
    const updated = await subscriptions.getSubscriptionState("b");
    assert.deepEqual([updated.subscriptionId, updated.query], [state.subscriptionId, "from  Orders"]);
    const missing = { name: "SubscriptionDoesNotExistException" };
    await assert.rejects(subscriptions.update({ id: 99_999, name: "a", query: "from Orders" }), missing);
    await assert.rejects(subscriptions.update({ name: "d", query: "from Orders" }), missing);
    assert.equal(await subscriptions.update({ name: "d", query: "from Orders", createNew: true }), "d");
    await subscriptions.delete("a");
    await assert.rejects(subscriptions.getSubscriptionState("a"), missing);
    assert.deepEqual((await names(0, 10)).sort(), ["b", "c", "d"]);
  });

  test("a worker that connects to an empty collection receives several rounds of writes", async (t) => {
    const store = await newStore(t);
    const worker = new Worker(t, store, await store.subscriptions.create({ name: "100% a/b 😀", query: "from Users" }));
    for (let round = 0; round < 3; round++) {
      await save(store, users(round * 10 + 1, round * 10 + 10));
      await worker.waitForAcks(round * 10 + 10);
      await pause(round * 700); // the last pause exceeds the server's heartbeat interval of 1 s
    }
    assert.deepEqual(worker.ids, Object.keys(users(1, 30)));
    assert.deepEqual(worker.retries, []);
  });

  test("each opening strategy refuses, replaces or waits for a connected worker", async (t) => {
    const store = await newStoreWithFeed(t, 1);
    const start = (strategy) => new Worker(t, store, "feed", { strategy });
    const first = await start("OpenIfFree").waitForAcks(1);
    assert.equal(await start("OpenIfFree").waitForError(), "SubscriptionInUseException");
    assert.equal(await start("Concurrent").waitForError(), "SubscriptionInUseException");

    const second = start("TakeOver");
    assert.equal(await first.waitForError(), "SubscriptionInUseException");
    await save(store, users(2, 2));
    assert.deepEqual((await second.waitForAcks(1)).ids, ["users/2"]);
    // A TakeOver worker cannot be replaced by another one.
    assert.equal(await start("TakeOver").waitForError(), "SubscriptionInUseException");

    // The first waiting worker leaves before its turn, so the one after it gets the subscription.
    const impatient = start("WaitForFree");
    await waitForWorkerCount(store, 2);
    const third = start("WaitForFree");
    await waitForWorkerCount(store, 3);
    impatient.close();
    await waitForWorkerCount(store, 2);
    second.close();
    await waitForWorkerCount(store, 1);
    await save(store, users(3, 3));
    assert.deepEqual((await third.waitForAcks(1)).ids, ["users/3"]);
    assert.deepEqual(third.retries, []);

    const waiting = start("WaitForFree");
    await waitForWorkerCount(store, 2);
    await store.subscriptions.delete("feed");
    for (const worker of [third, waiting]) assert.match(await worker.waitForError(), /^Subscription(Closed|DoesNotExist)Exception$/);
  });

  test("a worker that is busy in its handler survives an update and detects a takeover", async (t) => {
    const store = await newStoreWithFeed(t, 1);
    // The handler blocks during the update, which closes the connection. The batch is therefore not
    // acknowledged, and is delivered again. The handler then blocks at a new gate during the
    // takeover.
    let handlerGate = gate();
    const first = new Worker(t, store, "feed", { handle: () => handlerGate.handle() });
    await first.until("a batch", () => first.items.length === 1);
    await store.subscriptions.update({ name: "feed", query: "from Users where age > 0" });
    await waitForWorkerCount(store, 0);
    handlerGate.open();
    handlerGate = gate();
    await first.until("the batch again", () => first.items.length === 2);

    assert.deepEqual((await new Worker(t, store, "feed", { strategy: "TakeOver" }).waitForAcks(1)).ids, ["users/1"]);
    handlerGate.open();
    assert.equal(await first.waitForError(), "SubscriptionInUseException");
  });

  test("disable and enable", async (t) => {
    const store = await newStoreWithFeed(t, 1);
    const worker = await new Worker(t, store, "feed").waitForAcks(1);
    await store.subscriptions.disable("feed");
    assert.equal(await worker.waitForError(), "SubscriptionClosedException");
    assert.ok((await store.subscriptions.getSubscriptionState("feed")).disabled);
    assert.equal(await new Worker(t, store, "feed").waitForError(), "SubscriptionClosedException");
    await save(store, users(2, 2));
    await store.subscriptions.enable("feed");
    const next = await new Worker(t, store, "feed").waitForAcks(1);
    assert.deepEqual([next.ids, next.retries], [["users/2"], []]);
  });

  test("a worker retries while its database is disabled, and stops when it is deleted", async (t) => {
    const store = await newStoreWithFeed(t, 1);
    const { server } = store.maintenance;
    const worker = await new Worker(t, store, "feed").waitForAcks(1);
    await server.send(new client.ToggleDatabasesStateOperation(store.database, true));
    await worker.until("two attempts", () => worker.retries.length > 1);
    await server.send(new client.ToggleDatabasesStateOperation(store.database, false));
    await save(store, users(2, 2));
    assert.deepEqual((await worker.waitForAcks(2)).ids, ["users/1", "users/2"]);
    await server.send(new client.DeleteDatabasesOperation({ databaseNames: [store.database], hardDelete: true }));
    assert.equal(await worker.waitForError(), "DatabaseDoesNotExistException");
  });

  test("a handler that throws stops its worker, unless errors are ignored", async (t) => {
    const store = await newStoreWithFeed(t, 2);
    const handle = () => { throw new Error("boom"); };
    assert.equal(await new Worker(t, store, "feed", { handle, throws: true }).waitForError(), "SubscriberErrorException");
    const ignoring = await new Worker(t, store, "feed", { handle, ignoreSubscriberErrors: true }).waitForAcks(2);
    ignoring.close();
    await save(store, users(3, 3));
    assert.deepEqual((await new Worker(t, store, "feed").waitForAcks(1)).ids, ["users/3"]);
  });

  test("a document whose handler always throws becomes a dead letter, and can be sent again", async (t) => {
    // A dead letter is a document that the subscription has set aside after its retries failed.
    const store = await newStoreWithFeed(t, 5, { retries: 2, retryAfter: "00:00:00.0100000" });
    const handled = new Set();
    let broken = true;
    const handle = ({ items }) => {
      if (broken && items.some((item) => item.id === "users/3")) throw new Error("boom");
      for (const item of items) handled.add(item.id);
    };
    let worker; // replaced after each failure, as a supervisor would do
    const superviseUntil = (what, condition) => until(what, () => {
      if (!worker || worker.error) worker = new Worker(t, store, "feed", { handle, throws: true });
      return condition();
    });
    const deadLetterIds = async () => (await api(store, "dead-letters?name=feed&state=Dead")).Results.map((r) => r.Id);
    await superviseUntil("the other documents are processed", async () => handled.size === 4 && (await deadLetterIds()).length > 0);
    assert.deepEqual(await deadLetterIds(), ["users/3"]);
    broken = false;
    assert.equal((await api(store, "dead-letters/retry?name=feed", { method: "POST", body: { All: true } })).Count, 1);
    await superviseUntil("the dead letter is processed", async () => handled.size === 5 && (await api(store, "dead-letters?name=feed")).TotalResults === 0);
  });

  test("a handler that exceeds the visibility timeout loses its batch, but the worker continues", async (t) => {
    // The visibility timeout is how long a batch may stay unacknowledged before it is delivered
    // again.
    const store = await newStoreWithFeed(t, 1, { visibilityTimeout: "00:00:01" });
    const handlerGate = gate();
    const slow = new Worker(t, store, "feed", { strategy: "Concurrent", handle: handlerGate.handle });
    await slow.until("a batch", () => slow.items.length === 1);
    const other = await new Worker(t, store, "feed", { strategy: "Concurrent" }).waitForAcks(1);
    other.close();
    await until("the other worker has disconnected", async () => (await api(store, "status?name=feed")).Results[0].Workers.length < 2);
    handlerGate.open();
    await save(store, users(2, 2));
    assert.deepEqual((await slow.waitForAcks(2)).ids, ["users/1", "users/2"]);
  });

  test("four concurrent workers share the documents, and receive each document's versions in order", async (t) => {
    const store = await newStoreWithFeed(t, 0);
    const inFlight = new Set(), versions = new Map(), handlerGate = gate();
    const handle = async ({ items }) => {
      for (const { id, result } of items) {
        assert.ok(!inFlight.has(id), `${id} is being processed by two workers`);
        assert.ok(result.version > (versions.get(id) ?? 0), `${id} was delivered in version ${result.version} after version ${versions.get(id)}`);
        inFlight.add(id);
        versions.set(id, result.version);
      }
      await handlerGate.handle();
      await pause(2);
      for (const { id } of items) inFlight.delete(id);
    };
    const workers = Array.from({ length: 4 }, () => new Worker(t, store, "feed", { strategy: "Concurrent", maxDocsPerBatch: 5, handle }));
    // The gate holds each worker in its first batch, so that all four get one. It opens only after
    // version 2 has been written while those batches are still in flight.
    await save(store, users(1, 100, () => ({ version: 1 })));
    for (const worker of workers) await worker.until("a batch for each", () => worker.items.length > 0);
    assert.equal(await new Worker(t, store, "feed").waitForError(), "SubscriptionInUseException");
    for (let version = 2; version <= 5; version++) {
      await save(store, users(1, 100, () => ({ version })));
      handlerGate.open();
    }
    await until("the last versions", () => {
      for (const worker of workers) assert.ifError(worker.error);
      return versions.size === 100 && [...versions.values()].every((v) => v === 5);
    });
    assert.deepEqual(workers.flatMap((w) => w.retries), []);

    const [{ Id }] = (await api(store, "status?name=feed")).Results[0].Workers;
    await api(store, `drop?name=feed&workerId=${encodeURIComponent(Id)}`, { method: "POST" });
    await until("one worker has stopped", () => workers.some((w) => w.error));
    await waitForWorkerCount(store, 3);
    assert.deepEqual(workers.filter((w) => w.error).map((w) => w.error.name), ["SubscriptionClosedException"]);
  });

  test("a worker resumes after the server is restarted or killed", async (t) => {
    const args = [`--ServerUrl=http://127.0.0.1:${await freePort()}`, `--DataDir=${tempDir(t)}`];
    let server = await Server.start(t, args);
    const store = await newStoreWithFeed(t, 1, {}, server.url);
    const worker = await new Worker(t, store, "feed").waitForAcks(1);
    for (const [n, stop] of [[2, "terminate"], [3, "kill"]]) {
      const { code } = await server[stop]();
      assert.equal(code, stop === "kill" ? null : 0); // a killed process has no exit code
      server = await Server.start(t, args);
      await save(openStore(t, client, server.url, store.database), users(n, n));
      await worker.waitForAcks(n);
    }
    assert.deepEqual(worker.ids, ["users/1", "users/2", "users/3"]);
    // Kill the server before the cleanup of the test removes its directory.
    await server.kill();
  });
});
