// Tests for the main paths of subscription workers over TCP. The files
// subscriptions_*.long.test.mjs test the rest. users(from, to) returns users whose age is their
// number.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, Order, save, User } from "./clients.mjs";
import { users, Worker } from "./workers.mjs";

forEachClient((client, newStore) => {
  test("a worker receives existing and new documents over one connection, and the next worker continues after them", async (t) => {
    const store = await newStore(t);
    await save(store, { ...users(1, 5), "orders/1": new Order({}) });
    const name = await store.subscriptions.create(User);
    const first = await new Worker(t, store, name, { maxDocsPerBatch: 2 }).waitForAcks(5);
    assert.deepEqual(first.sizes, [2, 2, 1]);
    await save(store, { "users/😀": new User({ "名前𠀋": "Zoë 😀" }) });
    await first.waitForAcks(6);
    assert.deepEqual(first.ids, [...Object.keys(users(1, 5)), "users/😀"]);
    assert.equal(first.items[5].result["名前𠀋"], "Zoë 😀");
    assert.deepEqual(first.retries, []);
    const state = await store.subscriptions.getSubscriptionState(name);
    assert.ok(state.changeVectorForNextBatchStartingPoint && state.lastBatchAckTime);

    first.close();
    const second = new Worker(t, store, name);
    await save(store, users(7, 7));
    assert.deepEqual((await second.waitForAcks(1)).ids, ["users/7"]);
  });

  test("a worker follows an updated query, and stops when its connection is dropped or its subscription does not exist", async (t) => {
    const store = await newStore(t);
    await save(store, users(1, 2));
    const name = await store.subscriptions.create({ name: "young", query: "from Users where age < 2" });
    const worker = await new Worker(t, store, name).waitForAcks(1);
    await store.subscriptions.update({ name, query: "from Users as u where u.age > 3 select { twice: u.age * 2 }" });
    // The update closes the connection, and the worker reconnects.
    await worker.until("a new connection", () => worker.retries.length > 0);
    await save(store, users(3, 4));
    await worker.waitForAcks(2);
    assert.deepEqual(worker.ids, ["users/1", "users/4"]);
    assert.equal(worker.items[1].result.twice, 8);
    await store.subscriptions.dropConnection(name);
    assert.equal(await worker.waitForError(), "SubscriptionClosedException");
    assert.equal(await new Worker(t, store, "unknown").waitForError(), "SubscriptionDoesNotExistException");
  });

  test("a batch's session has the included documents, and saves changes to the items", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }), "orders/1": new Order({ by: "users/1" }) });
    // The handler sets seenBy. The condition keeps that write from delivering the order again.
    const name = await store.subscriptions.create({ query: "from Orders as o where o.seenBy == null include o.by" });
    const handle = async (batch) => {
      const session = batch.openSession();
      session.advanced.useOptimisticConcurrency = true;
      const order = batch.items[0].result;
      order.seenBy = (await session.load(order.by)).name;
      assert.equal(session.advanced.numberOfRequests, 0);
      await session.saveChanges();
    };
    await new Worker(t, store, name, { handle, documentType: Order }).waitForAcks(1);
    assert.equal((await store.openSession().load("orders/1")).seenBy, "Ada");
  });
});
