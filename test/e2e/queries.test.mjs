// Tests for collection queries, which need no index.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, Order, save, User } from "./clients.mjs";

forEachClient((client, newStore) => {
  async function newSeededStore(t) {
    const store = await newStore(t);
    const all = {};
    for (let i = 1; i <= 9; i++) all[`users/${i}`] = new User({ n: i, boss: "users/1" });
    for (let i = 1; i <= 3; i++) all[`orders/${i}`] = new Order({ n: i });
    await save(store, all);
    return store;
  }

  const numbers = (found) => found.map((d) => d.n).sort((a, b) => a - b);

  test("queries a collection, and all documents", async (t) => {
    const store = await newSeededStore(t);
    const session = store.openSession();
    assert.deepEqual(numbers(await session.advanced.rawQuery("from Users").all()), [1, 2, 3, 4, 5, 6, 7, 8, 9]);
    assert.deepEqual(numbers(await session.advanced.rawQuery("from 'orders'").all()), [1, 2, 3]);
    assert.deepEqual(numbers(await session.query({ collection: "Users" }).all()), [1, 2, 3, 4, 5, 6, 7, 8, 9]);
    const everything = await session.advanced.rawQuery("from @all_docs").all();
    assert.ok(everything.length >= 12, `got ${everything.length}`);
    // Unlike the raw query above, the client puts @all_docs in quotes. It must still mean all
    // documents.
    assert.equal((await session.query({ collection: "@all_docs" }).all()).length, everything.length);
    assert.deepEqual(await session.advanced.rawQuery("from Nobody").all(), []);
  });

  // The server may omit the total if a request has SkipStatistics. The newer client computes that
  // option for each query without statistics(), but does not send it.
  test("counts all matches of a query whose total could be skipped", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    const query = () => session.query({ collection: "Users" }).whereEquals("boss", "users/1").waitForNonStaleResults();
    assert.equal(await query().count(), 9);
    assert.equal(await query().longCount(), 9);
    assert.equal(await query().countLazily().getValue(), 9);
    assert.equal(await query().any(), true);
    await assert.rejects(query().single(), /single result/);
    assert.equal((await query().take(2).getQueryResult()).totalResults, 9);
    let stats;
    assert.equal((await query().take(2).statistics((s) => (stats = s)).all()).length, 2);
    assert.equal(stats.totalResults, 9);
    await query().take(3).statistics((s) => (stats = s)).lazily().getValue();
    assert.equal(stats.totalResults, 9);
  });

  test("queries by ID", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    const one = session.advanced.rawQuery("from Users where id() = $id").addParameter("id", "USERS/3");
    assert.deepEqual(numbers(await one.all()), [3]);
    const several = session.advanced.rawQuery("from Users where id() in ($ids)").addParameter("ids", ["users/2", "users/5", "users/404"]);
    assert.deepEqual(numbers(await several.all()), [2, 5]);
    assert.deepEqual(numbers(await session.query({ collection: "Users" }).whereEquals("id()", "users/4").all()), [4]);
    const wrongCollection = session.advanced.rawQuery("from Orders where id() = 'users/3'");
    assert.deepEqual(numbers(await wrongCollection.all()), []);
  });

  test("queries by ID prefix", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    const found = session.advanced.rawQuery("from @all_docs where startsWith(id(), 'orders/')");
    assert.deepEqual(numbers(await found.all()), [1, 2, 3]);
  });

  test("pages through results, and reports the total count", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    const seen = [];
    for (let start = 0; start < 12; start += 4) {
      let stats;
      const page = await session.query({ collection: "Users" }).statistics((s) => { stats = s; }).skip(start).take(4).all();
      assert.equal(stats.totalResults, 9);
      seen.push(...page.map((d) => d.n));
    }
    assert.deepEqual(seen.sort(), [1, 2, 3, 4, 5, 6, 7, 8, 9]);
    const limited = await session.advanced.rawQuery("from Users limit 2, 3").all(); // skip 2, take 3
    assert.equal(limited.length, 3);
  });

  test("includes referenced documents", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    await session.advanced.rawQuery("from Users where id() = 'users/7' include boss").all();
    const requests = session.advanced.numberOfRequests;
    assert.equal((await session.load("users/1")).n, 1);
    assert.equal(session.advanced.numberOfRequests, requests);
  });

  test("rejects a syntax error, and reports the misspelled word or its line", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    await assert.rejects(session.advanced.rawQuery("from Users wher n = 3").all(), (err) => {
      assert.match(String(err.message), /wher|line 1/i);
      return true;
    });
  });
});
