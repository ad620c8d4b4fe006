// Tests how a subscription's query and starting point determine what a worker receives.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, Order, save, User } from "./clients.mjs";
import { users, Worker } from "./workers.mjs";

forEachClient((client, newStore) => {
  // drain creates a subscription from definition, and returns a worker with the given options that
  // has processed all of its documents. With closeWhenNoDocsLeft, a SubscriptionClosedException is
  // the normal end of a worker.
  const drain = async (t, store, definition, options) => {
    const worker = new Worker(t, store, await store.subscriptions.create(definition), { closeWhenNoDocsLeft: true, ...options });
    if (await worker.waitForError() !== "SubscriptionClosedException") throw worker.error;
    assert.deepEqual(worker.retries, []);
    return worker;
  };
  // fields returns the fields of an item's document, without its metadata and ID.
  const fields = ({ rawResult: { "@metadata": _, id, ...rest } }) => rest;

  test("filters in RQL and in JavaScript", async (t) => {
    const store = await newStore(t);
    await save(store, {
      "users/1": new User({ name: "Ada", age: 36, address: { city: "London" }, tags: ["a", "b"] }),
      "users/2": new User({ name: "Alan", age: 12, address: { city: "Bath" }, tags: [] }),
      "users/3": new User({ name: "Eve", age: 50, address: { city: "London" }, tags: ["c"] }),
      "orders/1": new Order({ name: "Ada" }),
    });
    // Each row has a query and the IDs that it delivers, without the prefix "users/".
    for (const [query, want] of [
      ["from 'users' as doc", "1 2 3"],
      ["from Users where age < 31", "2"],
      ["from Users where address.city = 'London' and name in ('Eve', 'Alan')", "3"],
      ["from Users where missing = 1", ""],
      ["from Users as u where u.name.startsWith('A') && u.age >= 18", "1"],
      ["from Users as u where u.address.city.toLowerCase().includes('ba')", "2"],
      ["from Users as u where id(u) == 'users/3'", "3"],
      ["declare function many(d, least = 2) {\n  const n = d.tags.length;\n  return n >= least;\n}\nfrom Users as d where many(d)", "1"],
      ["from @all_docs where name = 'Ada'", "1 orders/1"],
    ]) {
      assert.equal((await drain(t, store, { query })).ids.join(" ").replaceAll("users/", ""), want, query);
    }
    // A subscription cannot sort, read an index or have a limit, and the third query is incomplete.
    for (const query of ["from Users order by age", "from index 'Users'", "from Users where", "from Users limit 3"]) {
      await assert.rejects(store.subscriptions.create({ query }), query);
    }
  });

  test("projections, and a script that throws for one document", async (t) => {
    const store = await newStore(t);
    await save(store, users(1, 4));
    const plain = await drain(t, store, { query: "from Users as u where u.age == 1 select { years: u.age, key: id(u) }" });
    assert.deepEqual(plain.items.map(fields), [{ years: 1, key: "users/1" }]);
    assert.ok(plain.items[0].projection);

    const query = `declare function view(d) {
      if (d.age == 2) throw new Error("boom");
      return d.age == 3 ? null : { older: d.age > 1 };
    }
    from Users as d select view(d)`;
    const { items, ids, confirmed } = await drain(t, store, { query });
    // users/2 is delivered with the error in place of a result. users/3 is skipped, because its
    // projection is null.
    assert.deepEqual(ids, ["users/1", "users/2", "users/4"]);
    assert.equal(confirmed, 3);
    assert.throws(() => items[1].result, /boom/);
    assert.deepEqual(fields(items[2]), { older: true });
  });

  test("a subscription starts after the last document, after a change vector, or at the beginning", async (t) => {
    const store = await newStore(t);
    await save(store, users(1, 3));
    const all = await drain(t, store, { name: "all", query: "from Users" });
    const state = await store.subscriptions.getSubscriptionState("all");
    const late = await store.subscriptions.create({ query: "from Users", changeVector: "LastDocument" });
    await save(store, users(4, 4));
    assert.deepEqual((await new Worker(t, store, late).waitForAcks(1)).ids, ["users/4"]);
    assert.deepEqual((await drain(t, store, { query: "from Users", changeVector: all.items[1].changeVector })).ids, ["users/3", "users/4"]);
    assert.deepEqual((await drain(t, store, { query: "from Users", changeVector: state.changeVectorForNextBatchStartingPoint })).ids, ["users/4"]);
    // A new subscription does not inherit the position of a deleted one with the same name.
    await store.subscriptions.delete("all");
    assert.equal((await drain(t, store, { name: "all", query: "from Users" })).ids.length, 4);
  });

  test("a document is sent once, in its latest version, and its delete is sent only on request", async (t) => {
    const store = await newStore(t);
    await save(store, users(1, 3));
    await save(store, users(1, 1, () => ({ age: 99 })));
    const session = store.openSession();
    await session.delete("users/2");
    await session.saveChanges();
    assert.deepEqual((await drain(t, store, { documentType: User })).items.map((item) => item.result.age), [3, 99]);
    const { items } = await drain(t, store, { query: "from Users", deletes: true });
    assert.deepEqual(items.filter((item) => item.rawMetadata["@deleted"]).map((item) => item.id), ["users/2"]);
  });

  test("includes of documents, counters and time series need no request", async (t) => {
    const store = await newStore(t);
    const session = store.openSession();
    await session.store(new User({ name: "Ada" }), "users/1");
    await session.store(new User({ name: "Eve" }), "users/2");
    await session.store(new Order({ by: "users/1", copies: ["users/2"] }), "orders/1");
    await session.store(new Order({ by: null }), "orders/2");
    session.countersFor("orders/1").increment("likes", 5);
    session.countersFor("orders/1").increment("views", 7);
    const yesterday = new Date(Date.now() - 86_400_000);
    session.timeSeriesFor("orders/1", "Price").append(yesterday, 1.5, "tag");
    await session.saveChanges();

    // check drains a subscription to Orders with the given includes. It calls verify(session,
    // batch) for each batch, and checks that the session has sent no request.
    const check = async (includes, verify) => {
      const handle = async (batch) => {
        const s = batch.openSession();
        await verify(s, batch);
        assert.equal(s.advanced.numberOfRequests, 0);
      };
      assert.equal((await drain(t, store, { documentType: Order, includes }, { handle, documentType: Order })).confirmed, 2);
    };
    await check(undefined, (_, batch) => assert.equal(batch.getNumberOfIncludes(), 0));
    await check((b) => b.includeDocuments("by").includeDocuments("copies"), async (s, batch) => {
      // The client counts the messages with includes, not the documents in them.
      assert.equal(batch.getNumberOfIncludes(), 1);
      assert.deepEqual([(await s.load("users/1")).name, (await s.load("users/2")).name], ["Ada", "Eve"]);
    });
    await check((b) => b.includeCounters(["likes", "dislikes"]), async (s) => {
      assert.equal(await s.countersFor("orders/1").get("likes"), 5);
      assert.equal(await s.countersFor("orders/1").get("dislikes"), null);
      assert.equal(await s.countersFor("orders/2").get("likes"), null);
    });
    await check((b) => b.includeAllCounters(), async (s) => assert.deepEqual(await s.countersFor("orders/1").getAll(), { likes: 5, views: 7 }));
    const assertPrice = async (s) => {
      const entries = await s.timeSeriesFor("orders/1", "Price").get(yesterday, null);
      assert.deepEqual(entries.map((e) => [e.value, e.tag]), [[1.5, "tag"]]);
    };
    await check((b) => b.includeTimeSeries("Price", "Last", client.TimeValue.ofMonths(1)), assertPrice);
    await check((b) => b.includeTimeSeries("Price", "Last", 10), assertPrice);
    await check((b) => b.includeAllTimeSeries("Last", client.TimeValue.ofDays(7)), assertPrice);
  });

  test("revisions arrive in order as previous and current pairs, with includes from both", async (t) => {
    const store = await newStore(t);
    const name = await store.subscriptions.createForRevisions({ documentType: Order }); // before revisions are configured
    const configuration = new client.RevisionsConfiguration();
    configuration.collections = new Map([["Orders", new client.RevisionsCollectionConfiguration()]]);
    await store.maintenance.send(new client.ConfigureRevisionsOperation(configuration));
    await save(store, users(1, 3));
    const worker = new Worker(t, store, name, { revisions: true, documentType: Order });
    for (const n of [1, 3, 2]) await save(store, { "orders/1": new Order({ total: n, by: `users/${n}` }) });
    const pairs = ({ items }) => items.map(({ result }) => [result.previous?.total ?? null, result.current.total]);
    assert.deepEqual(pairs(await worker.waitForAcks(3)), [[null, 1], [1, 3], [3, 2]]);
    // An update of the query makes the worker reconnect.
    await store.subscriptions.update({ name, query: "from Orders (Revisions = true)" });
    await worker.until("a new connection", () => worker.retries.length > 0);

    const handle = async (batch) => {
      const session = batch.openSession();
      assert.deepEqual([(await session.load("users/1")).age, (await session.load("users/3")).age, session.advanced.numberOfRequests], [1, 3, 0]);
    };
    const query = "from Orders (Revisions = true) as d where d.Previous != null && d.Current.total > d.Previous.total include d.Current.by, d.Previous.by";
    const risingTotalsWorker = new Worker(t, store, await store.subscriptions.create({ query }), { revisions: true, handle });
    assert.deepEqual(pairs(await risingTotalsWorker.waitForAcks(1)), [[1, 3]]);
  });

  test("a delete arrives as a pair without a current revision", async (t) => {
    const store = await newStore(t);
    const configuration = new client.RevisionsConfiguration();
    configuration.defaultConfig = new client.RevisionsCollectionConfiguration();
    await store.maintenance.send(new client.ConfigureRevisionsOperation(configuration));
    await save(store, { "orders/1": new Order({ total: 1 }) });
    const session = store.openSession();
    await session.delete("orders/1");
    await session.saveChanges();
    await save(store, { "orders/1": new Order({ total: 2 }) });
    const check = async (clause, want) => {
      const name = await store.subscriptions.create({ query: `from Orders (Revisions = true) ${clause}` });
      const { items } = await new Worker(t, store, name, { revisions: true, documentType: Order }).waitForAcks(want.length);
      assert.deepEqual(items.map(({ result }) => [result.previous?.total ?? null, result.current?.total ?? null]), want);
    };
    await check("", [[null, 1], [1, null], [null, 2]]);
    await check("as r where r.Current == null", [[1, null]]);
    await check("where Current != null", [[null, 1], [null, 2]]);
  });

  test("5,000 documents, one of them large, arrive complete and in order", async (t) => {
    const store = await newStore(t);
    await save(store, users(1, 5000, (n) => ({ text: "é".repeat(n === 7 ? 400_000 : 50) })));
    const worker = await drain(t, store, { documentType: User });
    assert.deepEqual(worker.ids, Object.keys(users(1, 5000)));
    assert.equal(worker.items[6].result.text, "é".repeat(400_000));
  });
});
