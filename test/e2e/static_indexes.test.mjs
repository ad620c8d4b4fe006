// Tests for static indexes, defined by JavaScript classes or by C# source.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, Order, save, User } from "./clients.mjs";

forEachClient((client, newStore) => {
  // The company is an instance of User, so the indexes load it from the collection Users. orders/2
  // references a company that does not exist.
  const documents = {
    "companies/1": new User({ name: "Alfreds", city: "Berlin" }),
    "orders/1": new Order({ company: "companies/1", at: new Date("2024-03-08T10:00:00Z"), lines: [{ product: "tea", count: 2, price: 1.5 }, { product: "salt", count: 1, price: 0.25 }] }),
    "orders/2": new Order({ company: "companies/9", at: new Date("2023-01-08T10:00:00Z"), lines: [{ product: "tea", count: 1, price: 1.5 }], attributes: [{ name: "color", value: "red" }] }),
    "orders/3": new Order({ lines: [] }),
  };

  async function newSeededStore(t) {
    const store = await newStore(t);
    await save(store, documents);
    return store;
  }

  async function putIndex(store, name, definition) {
    const indexDefinition = new client.IndexDefinition();
    Object.assign(indexDefinition, { name, ...definition, maps: new Set(definition.maps) });
    await store.maintenance.send(new client.PutIndexesOperation(indexDefinition));
  }

  const queryIndex = (session, indexName) => session.query({ indexName }).waitForNonStaleResults(20_000);
  const ids = async (session, query) => (await query.all()).map((o) => session.advanced.getDocumentId(o)).sort();

  test("an index class with a map indexes fields of documents, and of the documents that they reference", async (t) => {
    const store = await newSeededStore(t);
    // The client names the index after its class, with "/" in place of "_".
    class Orders_ByCompany extends client.AbstractJavaScriptIndexCreationTask {
      constructor() {
        super();
        const { load } = this.mapUtils();
        this.map("Orders", (o) => {
          const company = load(o.company, "Users");
          return { city: company.city, products: o.lines.map((l) => l.product), year: o.at.Year, lines: o.lines.length };
        });
      }
    }
    await new Orders_ByCompany().execute(store);
    const session = store.openSession();
    const assertIds = async (want, query) => assert.deepEqual(await ids(session, query), want);
    await assertIds(["orders/1"], queryIndex(session, "Orders/ByCompany").whereEquals("city", "berlin"));
    await assertIds(["orders/1", "orders/2"], queryIndex(session, "Orders/ByCompany").whereEquals("products", "tea"));
    await assertIds(["orders/2"], queryIndex(session, "Orders/ByCompany").whereLessThan("year", 2024));
    await assertIds(["orders/3"], queryIndex(session, "Orders/ByCompany").whereEquals("lines", 0));

    // Creating a referenced document that was missing re-indexes the order that references it.
    await save(store, { "companies/9": new User({ city: "Ulm" }) });
    await assertIds(["orders/2"], queryIndex(session, "Orders/ByCompany").whereEquals("city", "Ulm"));
  });

  test("an index class with a reduce sums the order lines by product", async (t) => {
    const store = await newSeededStore(t);
    class Products extends client.AbstractJavaScriptIndexCreationTask {
      constructor() {
        super();
        this.map("Orders", (o) => o.lines.map((l) => ({ product: l.product, count: l.count, total: l.count * l.price })));
        this.reduce((r) => r.groupBy((x) => x.product).aggregate((g) => ({
          product: g.key,
          count: g.values.reduce((sum, x) => sum + x.count, 0),
          total: g.values.reduce((sum, x) => sum + x.total, 0),
        })));
      }
    }
    await new Products().execute(store);
    const rows = await queryIndex(store.openSession(), "Products").orderBy("total", "Double").all();
    assert.deepEqual(rows.map(({ product, count, total }) => ({ product, count, total })), [{ product: "salt", count: 1, total: 0.25 }, { product: "tea", count: 3, total: 4.5 }]);
  });

  test("indexes defined in C#", async (t) => {
    const store = await newSeededStore(t);
    await putIndex(store, "Lines", { maps: ["from o in docs.Orders from l in o.lines select new { l.product, total = l.count * l.price, city = LoadDocument(o.company, \"Users\").city }"] });
    // CreateField gives each attribute a field of its own, such as color. The name "_" is a
    // placeholder.
    await putIndex(store, "Dynamic", { maps: ["docs.Orders.Select(o => new { o.company, _ = o.attributes.Select(a => this.CreateField(a.name, a.value)) })"] });
    await putIndex(store, "Companies", {
      maps: ["from o in docs.Orders select new { o.company, total = o.lines.Sum(l => l.count * l.price) }"],
      reduce: "from r in results group r by r.company into g select new { company = g.Key, total = g.Sum(x => x.total) }",
    });
    const session = store.openSession();
    assert.deepEqual(await ids(session, queryIndex(session, "Lines").whereGreaterThan("total", 1.5)), ["orders/1"]);
    assert.deepEqual(await ids(session, queryIndex(session, "Lines").whereEquals("city", "Berlin").andAlso().whereEquals("product", "salt")), ["orders/1"]);
    assert.deepEqual(await ids(session, queryIndex(session, "Dynamic").whereEquals("color", "red")), ["orders/2"]);
    const rows = await queryIndex(session, "Companies").whereGreaterThan("total", 1).orderBy("company").all();
    assert.deepEqual(rows.map((r) => [r.company, r.total]), [["companies/1", 3.25], ["companies/9", 1.5]]);
  });

  test("an invalid definition is rejected with the line and column", async (t) => {
    const store = await newStore(t);
    await assert.rejects(putIndex(store, "X", { maps: ["from o in docs.Orders select new { o.A, B = p.B }"] }), (err) => {
      assert.equal(err.name, "IndexCompilationException");
      assert.match(err.message, /line 1, column 45: the name 'p' is not known here/);
      return true;
    });
    await assert.rejects(putIndex(store, "X", { maps: ["map('Orders', o => ({ a: o.a )"] }), /line 1, column 30/);
  });

  test("an index is paused, disabled, locked, prioritized and reset", async (t) => {
    const store = await newSeededStore(t);
    const send = (operation) => store.maintenance.send(operation);
    const stats = () => send(new client.GetIndexStatisticsOperation("Lines"));
    const maps = ["from o in docs.Orders select new { o.company, Lines = o.lines.Count() }"];
    // A rolling deployment builds an index on one node after another. A single node has no other
    // node to wait for, so it builds the index immediately.
    await putIndex(store, "Lines", { maps, deploymentMode: "Rolling" });
    assert.equal((await queryIndex(store.openSession(), "Lines").all()).length, 3);

    await send(new client.StopIndexOperation("Lines"));
    assert.equal((await send(new client.GetIndexingStatusOperation())).indexes[0].status, "Paused");
    await send(new client.StartIndexOperation("Lines"));
    await send(new client.DisableIndexOperation("Lines", true)); // true means on all nodes
    await save(store, { "orders/4": new Order({ company: "companies/1", lines: [] }) });
    const { state, isStale } = await stats();
    assert.deepEqual({ state, isStale }, { state: "Disabled", isStale: true });
    await send(new client.EnableIndexOperation("Lines", true));
    assert.equal((await queryIndex(store.openSession(), "Lines").all()).length, 4);

    await send(new client.SetIndexesPriorityOperation("Lines", "High"));
    await send(new client.SetIndexesLockOperation("Lines", "LockedError"));
    assert.equal((await stats()).priority, "High");
    await assert.rejects(putIndex(store, "Lines", { maps: ["from o in docs.Orders select new { o.at }"] }), /is locked against changes/);
    await send(new client.ResetIndexOperation("Lines"));
    assert.equal((await queryIndex(store.openSession(), "Lines").all()).length, 4);
  });
});
