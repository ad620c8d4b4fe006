// Managing subscriptions, strategies, and all the ways in which a worker ends.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";

import { forEachClient, openStore, raw, save } from "./clients.mjs";
import { until } from "./nodes.mjs";
import { freePort } from "./recorder.mjs";
import { Server, tempDir } from "./server.mjs";
import { users, Worker } from "./workers.mjs";

forEachClient((client, fresh) => {
  // feed returns a store with the subscription "feed" and some users.
  const feed = async (t, count, definition, url) => {
    const store = await fresh(t, url);
    await store.subscriptions.create({ name: "feed", query: "from Users", ...definition });
    if (count > 0) await save(store, users(1, count));
    return store;
  };
  const api = async (store, path, options) => (await raw(store.urls[0], `/databases/${store.database}/subscriptions/${path}`, options)).json;
  const connected = (store, count) => until(`${count} workers`, async () => (await api(store, "status?name=feed")).Results[0].Workers.length === count);
  // gate returns a handler that waits until it is opened.
  const gate = () => {
    let open;
    const opened = new Promise((resolve) => { open = resolve; });
    return { open, handle: () => opened };
  };

  test("create, list, update and delete", async (t) => {
    const { subscriptions } = await fresh(t);
    for (const name of ["a", "b b/😀", "c"]) assert.equal(await subscriptions.create({ name, query: "from Users" }), name);
    const names = async (start, take) => (await subscriptions.getSubscriptions(start, take)).map((s) => s.subscriptionName);
    assert.deepEqual(await names(0, 10), ["a", "b b/😀", "c"]);
    assert.deepEqual(await names(1, 1), ["b b/😀"]);
    const state = await subscriptions.getSubscriptionState("b b/😀");
    assert.deepEqual([state.query, state.changeVectorForNextBatchStartingPoint, state.disabled], ["from Users", null, false]);

    assert.equal(await subscriptions.update({ name: "a", query: "from Users" }), "a"); // nothing changes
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

  test("a worker that is there before the documents gets several waves", async (t) => {
    const store = await fresh(t);
    const worker = new Worker(t, store, await store.subscriptions.create({ name: "100% a/b 😀", query: "from Users" }));
    for (let wave = 0; wave < 3; wave++) {
      await save(store, users(wave * 10 + 1, wave * 10 + 10));
      await worker.confirms(wave * 10 + 10);
      await pause(wave * 700); // heartbeats pass
    }
    assert.deepEqual(worker.ids, Object.keys(users(1, 30)));
    assert.deepEqual(worker.retries, []);
  });

  test("OpenIfFree, TakeOver and WaitForFree", async (t) => {
    const store = await feed(t, 1);
    const start = (strategy) => new Worker(t, store, "feed", { strategy });
    const first = await start("OpenIfFree").confirms(1);
    assert.equal(await start("OpenIfFree").ends(), "SubscriptionInUseException");
    assert.equal(await start("Concurrent").ends(), "SubscriptionInUseException");

    const second = start("TakeOver");
    assert.equal(await first.ends(), "SubscriptionInUseException");
    await save(store, users(2, 2));
    assert.deepEqual((await second.confirms(1)).ids, ["users/2"]);
    assert.equal(await start("TakeOver").ends(), "SubscriptionInUseException");

    const impatient = start("WaitForFree");
    await connected(store, 2);
    const third = start("WaitForFree");
    await connected(store, 3);
    impatient.close();
    await connected(store, 2);
    second.close();
    await connected(store, 1);
    await save(store, users(3, 3));
    assert.deepEqual((await third.confirms(1)).ids, ["users/3"]);
    assert.deepEqual(third.retries, []);

    const waiting = start("WaitForFree");
    await connected(store, 2);
    await store.subscriptions.delete("feed");
    for (const worker of [third, waiting]) assert.match(await worker.ends(), /^Subscription(Closed|DoesNotExist)Exception$/);
  });

  test("a worker that is in its handler survives an update and learns of a takeover", async (t) => {
    const store = await feed(t, 1);
    let busy = gate();
    const first = new Worker(t, store, "feed", { handle: () => busy.handle() });
    await first.until("a batch", () => first.items.length === 1);
    await store.subscriptions.update({ name: "feed", query: "from Users where age > 0" });
    await connected(store, 0);
    busy.open();
    busy = gate();
    await first.until("the batch again", () => first.items.length === 2);

    assert.deepEqual((await new Worker(t, store, "feed", { strategy: "TakeOver" }).confirms(1)).ids, ["users/1"]);
    busy.open();
    assert.equal(await first.ends(), "SubscriptionInUseException");
  });

  test("disable and enable", async (t) => {
    const store = await feed(t, 1);
    const worker = await new Worker(t, store, "feed").confirms(1);
    await store.subscriptions.disable("feed");
    assert.equal(await worker.ends(), "SubscriptionClosedException");
    assert.ok((await store.subscriptions.getSubscriptionState("feed")).disabled);
    assert.equal(await new Worker(t, store, "feed").ends(), "SubscriptionClosedException");
    await save(store, users(2, 2));
    await store.subscriptions.enable("feed");
    const next = await new Worker(t, store, "feed").confirms(1);
    assert.deepEqual([next.ids, next.retries], [["users/2"], []]);
  });

  test("a worker waits for a disabled database, and ends with a deleted one", async (t) => {
    const store = await feed(t, 1);
    const { server } = store.maintenance;
    const worker = await new Worker(t, store, "feed").confirms(1);
    await server.send(new client.ToggleDatabasesStateOperation(store.database, true));
    await worker.until("two attempts", () => worker.retries.length > 1);
    await server.send(new client.ToggleDatabasesStateOperation(store.database, false));
    await save(store, users(2, 2));
    assert.deepEqual((await worker.confirms(2)).ids, ["users/1", "users/2"]);
    await server.send(new client.DeleteDatabasesOperation({ databaseNames: [store.database], hardDelete: true }));
    assert.equal(await worker.ends(), "DatabaseDoesNotExistException");
  });

  test("a handler that throws ends its worker, unless errors are ignored", async (t) => {
    const store = await feed(t, 2);
    const handle = () => { throw new Error("boom"); };
    assert.equal(await new Worker(t, store, "feed", { handle, throws: true }).ends(), "SubscriberErrorException");
    const ignoring = await new Worker(t, store, "feed", { handle, ignoreSubscriberErrors: true }).confirms(2);
    ignoring.close();
    await save(store, users(3, 3));
    assert.deepEqual((await new Worker(t, store, "feed").confirms(1)).ids, ["users/3"]);
  });

  test("a document whose handler always throws becomes a dead letter, and can be sent again", async (t) => {
    const store = await feed(t, 5, { retries: 2, retryAfter: "00:00:00.0100000" });
    const handled = new Set();
    let broken = true;
    const handle = ({ items }) => {
      if (broken && items.some((item) => item.id === "users/3")) throw new Error("boom");
      for (const item of items) handled.add(item.id);
    };
    let worker; // a supervisor starts the next one
    const supervised = (what, holds) => until(what, () => {
      if (!worker || worker.error) worker = new Worker(t, store, "feed", { handle, throws: true });
      return holds();
    });
    const dead = async () => (await api(store, "dead-letters?name=feed&state=Dead")).Results.map((r) => r.Id);
    await supervised("the others are done", async () => handled.size === 4 && (await dead()).length > 0);
    assert.deepEqual(await dead(), ["users/3"]);
    broken = false;
    assert.equal((await api(store, "dead-letters/retry?name=feed", { method: "POST", body: { All: true } })).Count, 1);
    await supervised("it is done too", async () => handled.size === 5 && (await api(store, "dead-letters?name=feed")).TotalResults === 0);
  });

  test("a handler that outlasts the visibility timeout loses its batch, not its worker", async (t) => {
    const store = await feed(t, 1, { visibilityTimeout: "00:00:01" });
    const busy = gate();
    const slow = new Worker(t, store, "feed", { strategy: "Concurrent", handle: busy.handle });
    await slow.until("a batch", () => slow.items.length === 1);
    const other = await new Worker(t, store, "feed", { strategy: "Concurrent" }).confirms(1);
    other.close();
    await until("it has left", async () => (await api(store, "status?name=feed")).Results[0].Workers.length < 2);
    busy.open();
    await save(store, users(2, 2));
    assert.deepEqual((await slow.confirms(2)).ids, ["users/1", "users/2"]);
  });

  test("four concurrent workers share the documents, and keep the order of each", async (t) => {
    const store = await feed(t, 0);
    const inFlight = new Set(), versions = new Map(), busy = gate();
    const handle = async ({ items }) => {
      for (const { id, result } of items) {
        assert.ok(!inFlight.has(id), `${id} is with two workers`);
        assert.ok(result.version > (versions.get(id) ?? 0), `${id} comes again in version ${result.version}`);
        inFlight.add(id);
        versions.set(id, result.version);
      }
      await busy.handle();
      await pause(2);
      for (const { id } of items) inFlight.delete(id);
    };
    const workers = Array.from({ length: 4 }, () => new Worker(t, store, "feed", { strategy: "Concurrent", maxDocsPerBatch: 5, handle }));
    await save(store, users(1, 100, () => ({ version: 1 })));
    for (const worker of workers) await worker.until("a batch for each", () => worker.items.length > 0);
    assert.equal(await new Worker(t, store, "feed").ends(), "SubscriptionInUseException");
    for (let version = 2; version <= 5; version++) {
      await save(store, users(1, 100, () => ({ version })));
      busy.open();
    }
    await until("the last versions", () => {
      for (const worker of workers) assert.ifError(worker.error);
      return versions.size === 100 && [...versions.values()].every((v) => v === 5);
    });
    assert.deepEqual(workers.flatMap((w) => w.retries), []);

    const [{ Id }] = (await api(store, "status?name=feed")).Results[0].Workers;
    await api(store, `drop?name=feed&workerId=${encodeURIComponent(Id)}`, { method: "POST" });
    await until("one has ended", () => workers.some((w) => w.error));
    await connected(store, 3);
    assert.deepEqual(workers.filter((w) => w.error).map((w) => w.error.name), ["SubscriptionClosedException"]);
  });

  test("a worker goes on after a restart of the server, and after a kill", async (t) => {
    const args = [`--ServerUrl=http://127.0.0.1:${await freePort()}`, `--DataDir=${tempDir(t)}`];
    let server = await Server.start(t, args);
    const store = await feed(t, 1, {}, server.url);
    const worker = await new Worker(t, store, "feed").confirms(1);
    for (const [n, stop] of [[2, "terminate"], [3, "kill"]]) {
      const { code } = await server[stop]();
      assert.equal(code, stop === "kill" ? null : 0);
      server = await Server.start(t, args);
      await save(openStore(t, client, server.url, store.database), users(n, n));
      await worker.confirms(n);
    }
    assert.deepEqual(worker.ids, ["users/1", "users/2", "users/3"]);
    await server.kill(); // before its directory is removed
  });
});
