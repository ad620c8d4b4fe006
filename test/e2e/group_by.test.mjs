// Tests for group by queries built by the clients, whose sums and counts are precomputed by
// auto-indexes.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, Order, save } from "./clients.mjs";

forEachClient((client, newStore) => {
  async function newSeededStore(t) {
    const store = await newStore(t);
    await save(store, {
      "orders/1": new Order({ company: "companies/1", freight: 1.1, lines: [{ sku: "a", count: 4 }, { sku: "b", count: 1 }] }),
      "orders/2": new Order({ company: "companies/1", freight: 2.2, lines: [{ sku: "a", count: 2 }] }),
      "orders/3": new Order({ company: "companies/2", freight: 30, lines: [] }),
    });
    return store;
  }

  test("groups by a field, with a sum or a count", async (t) => {
    const store = await newSeededStore(t);
    const session = store.openSession();
    let stats;
    const rows = await session.query({ collection: "Orders" }).waitForNonStaleResults().statistics((s) => { stats = s; })
      .groupBy("company").selectKey("company").selectSum(new client.GroupByField("freight", "total")).orderBy("total", "Double").all();
    // The sum is exactly 3.3, although 1.1 + 2.2 is not 3.3 in floating point.
    assert.deepEqual(rows.map((r) => [r.company, r.total]), [["companies/1", 3.3], ["companies/2", 30]]);
    assert.equal(stats.totalResults, 2);
    assert.equal(stats.indexName, "Auto/Orders/ByCountAndfreightReducedBycompany");
    assert.equal(session.advanced.hasChanges(), false); // the session does not track groups as entities

    const writer = store.openSession();
    (await writer.load("orders/3")).company = "companies/1";
    await writer.saveChanges();
    const after = await store.openSession().query({ collection: "Orders" }).waitForNonStaleResults().groupBy("company").selectKey("company").selectCount("n").all();
    assert.deepEqual(after.map((r) => [r.company, r.n]), [["companies/1", 3]]);
  });

  test("groups by items of an array, and by the whole array", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    // "count" is the number that selectCount computes for each group, not the field count of a
    // line.
    const items = await session.query({ collection: "Orders" }).waitForNonStaleResults()
      .groupBy("lines[].sku").selectKey("lines[].sku", "sku").selectCount().whereGreaterThan("count", 1).all();
    assert.deepEqual(items.map((r) => [r.sku, r.count]), [["a", 2]]);
    const whole = await session.query({ collection: "Orders" }).waitForNonStaleResults()
      .groupBy(client.GroupBy.array("lines[].sku")).selectKey("lines[].sku", "skus").selectCount().all();
    // The key of the order without lines is null.
    assert.deepEqual(whole.map((r) => r.skus).sort(), [["a"], ["a", "b"], null]);
  });
});
