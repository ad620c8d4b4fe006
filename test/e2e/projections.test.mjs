// Tests for query projections: fields, JavaScript, related documents, time series and includes.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, Order, save, User } from "./clients.mjs";

forEachClient((client, newStore) => {
  async function newSeededStore(t) {
    const store = await newStore(t);
    await save(store, {
      "users/1": new User({ name: "Ann", age: 41, address: { city: "Paris" } }),
      "users/2": new User({ name: "Bob", age: 29 }),
      "orders/1": new Order({ user: "users/1", lines: [{ sku: "a", price: 2.5, count: 4 }, { sku: "b", price: 1, count: 1 }], at: "2024-03-01T10:00:00.0000000Z" }),
      "orders/2": new Order({ user: "users/2", lines: [], at: "2024-02-11T10:00:00.0000000Z" }),
    });
    return store;
  }

  test("selects fields, one or several", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    const names = await session.query({ collection: "Users" }).selectFields("name").all();
    assert.deepEqual(names, ["Ann", "Bob"]);
    const rows = await session.query({ collection: "Users" }).selectFields(["name", "age"]).all();
    assert.deepEqual(rows.map(({ name, age }) => [name, age]), [["Ann", 41], ["Bob", 29]]);
    const cities = await session.advanced.rawQuery("from Users as u select u.address.city as city, id(u) as key").all();
    assert.deepEqual(cities.map((r) => [r.city, r.key]), [["Paris", "users/1"], [null, "users/2"]]);
    assert.equal(session.advanced.hasChanges(), false); // the session does not track projections
  });

  test("selects with JavaScript and related documents", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    const rows = await session.advanced.rawQuery(`
      declare function total(o) { return o.lines.reduce((sum, line) => sum + line.price * line.count, 0); }
      from Orders as o load o.user as u
      select { who: u.name, city: u.address.city.toUpperCase(), total: total(o), big: total(o) > $least }`).addParameter("least", 5).all();
    // Bob has no address. In a projection, that gives null instead of an error.
    assert.deepEqual(rows.map(({ who, city, total, big }) => ({ who, city, total, big })), [
      { who: "Ann", city: "PARIS", total: 11, big: true },
      { who: "Bob", city: null, total: 0, big: false },
    ]);
    await assert.rejects(session.advanced.rawQuery("from Orders as o select { x: o.lines.nothing() }").all(), (err) => {
      assert.equal(err.name, "JavaScriptException");
      assert.match(err.message, /line 1, column/);
      return true;
    });
  });

  test("select distinct counts only distinct results", async (t) => {
    const store = await newSeededStore(t);
    await save(store, { "users/3": new User({ name: "Ann", age: 3 }) });
    let stats;
    const names = await store.openSession().query({ collection: "Users" }).statistics((s) => { stats = s; }).selectFields("name").distinct().all();
    assert.deepEqual(names.sort(), ["Ann", "Bob"]);
    assert.equal(stats.totalResults, 2);
  });

  test("filters without an index", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    let stats;
    const found = await session.query({ collection: "Users" }).filter((f) => f.greaterThan("age", 30)).statistics((s) => { stats = s; }).all();
    assert.deepEqual(found.map((u) => u.name), ["Ann"]);
    assert.equal(stats.scannedResults, 2);
    // The second argument of filter limits the scan to one document, so it ends before Bob.
    const none = await session.query({ collection: "Users" }).filter((f) => f.equals("name", "Bob"), 1).statistics((s) => { stats = s; }).all();
    assert.deepEqual(none, []);
    assert.equal(stats.scannedResults, 1);
  });

  test("includes counters and compare-exchange values", async (t) => {
    const store = await newSeededStore(t);
    const writer = store.openSession();
    writer.countersFor("users/1").increment("likes", 7);
    await writer.saveChanges();
    await store.operations.send(new client.PutCompareExchangeValueOperation("Ann", { vip: true }, 0));

    const session = store.openSession({ transactionMode: "ClusterWide" });
    // "name" is a field. Its value in each user, "Ann" or "Bob", is the key of the included value.
    await session.query({ collection: "Users" }).include((b) => b.includeCompareExchangeValue("name")).all();
    let requests = session.advanced.numberOfRequests;
    const value = await session.advanced.clusterTransaction.getCompareExchangeValue("Ann");
    assert.equal(value.value.vip, true);
    assert.equal(await session.advanced.clusterTransaction.getCompareExchangeValue("Bob"), null);
    assert.equal(session.advanced.numberOfRequests, requests);

    const other = store.openSession();
    const users = await other.query({ collection: "Users" }).include((b) => b.includeAllCounters()).all();
    requests = other.advanced.numberOfRequests;
    assert.equal(await other.countersFor(users.find((u) => u.name === "Ann")).get("likes"), 7);
    assert.equal(other.advanced.numberOfRequests, requests);
    const [row] = await other.advanced.rawQuery("from Users as u where id() = 'users/1' select counter(u, 'likes') as likes, cmpxchg(u.name).vip as vip").all();
    assert.deepEqual([row.likes, row.vip], [7, true]);
  });

  test("selects and includes time series", async (t) => {
    const store = await newSeededStore(t);
    const writer = store.openSession();
    const series = writer.timeSeriesFor("users/1", "HeartRate");
    const begin = Date.UTC(2024, 2, 1, 10);
    // The values are 60 to 65, three in each hour. The odd values have the tag watches/a.
    for (let i = 0; i < 6; i++) series.append(new Date(begin + i * 20 * 60_000), 60 + i, i % 2 ? "watches/a" : "watches/b");
    await writer.saveChanges();

    const session = store.openSession();
    const byHour = await session.query({ collection: "Users" }).whereEquals("id()", "users/1")
      .selectTimeSeries((b) => b.raw("from HeartRate group by '1 hours' select min(), max()"), client.TimeSeriesAggregationResult).all();
    assert.equal(byHour[0].count, 6);
    assert.deepEqual(byHour[0].results.map((r) => [r.min[0], r.max[0]]), [[60, 62], [63, 65]]);
    const raw = await session.query({ collection: "Users" }).whereEquals("id()", "users/1")
      .selectTimeSeries((b) => b.raw("from HeartRate where Tag = 'watches/a'"), client.TimeSeriesRawResult).all();
    assert.deepEqual(raw[0].results.map((e) => e.value), [61, 63, 65]);
    assert.equal(raw[0].results[0].timestamp.getTime(), begin + 20 * 60_000);

    await session.query({ collection: "Users" }).include((b) => b.includeTimeSeries("HeartRate")).all();
    const requests = session.advanced.numberOfRequests;
    assert.equal((await session.timeSeriesFor("users/1", "HeartRate").get()).length, 6);
    assert.equal(session.advanced.numberOfRequests, requests);
  });

  test("projects, filters and includes the results of a query on an auto-index", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    const names = await session.query({ collection: "Users" }).whereGreaterThan("age", 30).selectFields("name").all();
    assert.deepEqual(names, ["Ann"]);
    const rows = await session.advanced.rawQuery(`
      declare function total(o) { return o.lines.reduce((sum, line) => sum + line.price * line.count, 0); }
      from Orders as o where o.at < $before order by o.at load o.user as u filter u.age > 30 or total(o) == 0
      select { who: u.name, total: total(o) } include o.user`).addParameter("before", "2025").all();
    assert.deepEqual(rows.map(({ who, total }) => [who, total]), [["Bob", 0], ["Ann", 11]]);
    const requests = session.advanced.numberOfRequests;
    assert.equal((await session.load("users/2")).age, 29);
    assert.equal(session.advanced.numberOfRequests, requests);
  });

  test("streams projected results", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    const stream = await session.advanced.stream(session.advanced.rawQuery("from Users as u select { n: u.name }"));
    const names = [];
    for await (const item of stream) names.push(item.document.n);
    assert.deepEqual(names, ["Ann", "Bob"]);
  });
});
