// Tests for queries served by auto-indexes, which the server creates on demand. The test of custom
// analyzers also defines a static index.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, Order, save, User } from "./clients.mjs";

forEachClient((client, newStore) => {
  async function newSeededStore(t) {
    const store = await newStore(t);
    await save(store, {
      "users/1": new User({ name: "John", age: 30, city: "Ulm", tags: ["a", "b"], boss: "users/3", since: new Date("2020-01-02T03:04:05Z") }),
      "users/2": new User({ name: "Jane", age: 25, city: "Bonn", tags: ["b"], boss: "users/3", since: new Date("2021-01-02T03:04:05Z") }),
      "users/3": new User({ name: "Tarzan", age: 4, city: null, tags: [], note: "the king of the jungle" }),
      "users/4": new User({ name: "john", age: 9, address: { city: "Ulm", street: "Main" }, note: "a jungle is no forest" }),
    });
    return store;
  }

  const users = (session) => session.query({ collection: "Users" });
  const names = async (query) => (await query.all()).map((u) => u.name);

  test("filters with each kind of where clause", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    // assertNames orders the results by age, so the expected names are in the order Tarzan, john,
    // Jane, John.
    const assertNames = async (want, query) => assert.deepEqual(await names(query.orderBy("age", "Long")), want);
    await assertNames(["john", "John"], users(session).whereEquals("name", "JOHN"));
    await assertNames(["John"], users(session).whereEquals("name", "John", true)); // true means case-sensitive
    await assertNames(["Tarzan", "Jane"], users(session).whereNotEquals("name", "john"));
    await assertNames(["john", "Jane"], users(session).whereBetween("age", 9, 25));
    await assertNames(["Jane", "John"], users(session).whereGreaterThan("age", 9));
    await assertNames(["Tarzan", "john"], users(session).whereLessThanOrEqual("age", 9));
    await assertNames(["Tarzan", "Jane"], users(session).whereIn("name", ["Tarzan", "jane", "nobody"]));
    await assertNames([], users(session).whereIn("name", []));
    await assertNames(["Jane", "John"], users(session).containsAny("tags", ["b", "c"]));
    await assertNames(["John"], users(session).containsAll("tags", ["a", "b"]));
    await assertNames(["john", "Jane", "John"], users(session).whereStartsWith("name", "J"));
    await assertNames(["Tarzan"], users(session).whereEndsWith("name", "zan"));
    await assertNames(["Tarzan", "john"], users(session).whereExists("note"));
    await assertNames(["Jane", "John"], users(session).not().whereExists("note"));
    await assertNames(["Tarzan"], users(session).whereEquals("city", null));
    await assertNames(["john"], users(session).whereEquals("address.city", "ulm"));
    await assertNames(["Jane"], users(session).whereGreaterThan("since", new Date("2020-06-01T00:00:00Z")));
    await assertNames(["john", "Jane"], users(session).openSubclause().whereEquals("age", 9).andAlso().whereStartsWith("name", "j").closeSubclause().orElse().whereEquals("city", "Bonn"));
    await assertNames(["Tarzan", "john"], users(session).search("note", "king forest"));
    await assertNames(["Tarzan"], users(session).search("note", "king jungle", "AND"));
    await assertNames(["john", "John"], users(session).whereRegex("name", "^jo"));
    await assertNames(["Tarzan", "Jane"], users(session).whereLucene("name", "tar* OR jane"));
  });

  test("ordering, paging and statistics", async (t) => {
    const session = (await newSeededStore(t)).openSession();
    assert.deepEqual(await names(users(session).orderBy("name").orderByDescending("age", "Long")), ["Jane", "John", "john", "Tarzan"]);
    assert.deepEqual(await names(users(session).orderBy("age")), ["Tarzan", "john", "Jane", "John"]);
    let stats;
    assert.deepEqual(await names(users(session).statistics((s) => { stats = s; }).whereGreaterThan("age", 5).orderBy("age", "Double").skip(1).take(1)), ["Jane"]);
    assert.equal(stats.totalResults, 3);
    assert.equal(stats.isStale, false);
    assert.match(stats.indexName, /^Auto\/Users\/By/);
    assert.equal(await users(session).whereGreaterThan("age", 5).count(), 3);
    assert.equal(await users(session).whereEquals("name", "Tarzan").any(), true);
    assert.equal((await users(session).whereEquals("name", "Tarzan").single()).age, 4);
    const random = await names(users(session).randomOrdering("seed"));
    assert.deepEqual(await names(users(session).randomOrdering("seed")), random);
  });

  test("waitForNonStaleResults sees the latest write", async (t) => {
    const store = await newSeededStore(t);
    const session = store.openSession();
    assert.equal(await users(session).whereEquals("city", "Kiel").count(), 0);
    for (let i = 1; i <= 5; i++) {
      await save(store, { [`new/${i}`]: new User({ city: "Kiel" }) });
      assert.equal(await users(session).waitForNonStaleResults(15_000).whereEquals("city", "Kiel").count(), i);
    }
  });

  test("includes, projections, lazy queries, streams", async (t) => {
    const store = await newSeededStore(t);
    const session = store.openSession();
    await users(session).whereEquals("city", "Ulm").include("boss").all();
    const requests = session.advanced.numberOfRequests;
    assert.equal((await session.load("users/3")).name, "Tarzan");
    assert.equal(session.advanced.numberOfRequests, requests);

    const selected = await users(session).whereGreaterThan("age", 20).orderBy("age", "Long").selectFields(["name", "age"]).all();
    assert.deepEqual(selected.map(({ name, age }) => [name, age]), [["Jane", 25], ["John", 30]]);
    assert.deepEqual(await users(session).whereGreaterThan("age", 20).orderBy("age", "Long").selectFields("name").all(), ["Jane", "John"]);

    const lazySession = store.openSession();
    const lazyUsers = users(lazySession).whereEquals("name", "jane").lazily();
    const lazyCount = users(lazySession).whereGreaterThan("age", 5).countLazily();
    assert.equal((await lazyUsers.getValue())[0].age, 25);
    assert.equal(await lazyCount.getValue(), 3);
    assert.equal(lazySession.advanced.numberOfRequests, 1);

    const streamed = [];
    let stats;
    const stream = await session.advanced.stream(users(session).whereGreaterThan("age", 5).orderByDescending("age", "Long"), (s) => { stats = s; });
    for await (const row of stream) streamed.push(row.document.name);
    assert.deepEqual(streamed, ["John", "Jane", "john"]);
    assert.equal(stats.totalResults, 3);
  });

  test("patch and delete by query", async (t) => {
    const store = await newSeededStore(t);
    const patch = new client.IndexQuery();
    patch.query = "from Users where age < $age update { this.young = true; }";
    patch.queryParameters = { age: 10 };
    await (await store.operations.send(new client.PatchByQueryOperation(patch))).waitForCompletion();
    const session = store.openSession();
    assert.deepEqual(await names(users(session).waitForNonStaleResults().whereEquals("young", true).orderBy("age", "Long")), ["Tarzan", "john"]);
    await (await store.operations.send(new client.DeleteByQueryOperation("from Users where young = true"))).waitForCompletion();
    assert.equal(await store.openSession().query({ collection: "Users" }).count(), 2);
    await assert.rejects(async () => (await store.operations.send(new client.PatchByQueryOperation("from Users update { throw 5; }"))).waitForCompletion(), { name: "JavaScriptException" });
  });

  test("invalid queries fail, and an unknown collection has no results", async (t) => {
    const store = await newSeededStore(t);
    const session = store.openSession();
    await assert.rejects(session.query({ indexName: "Nope" }).all(), { name: "IndexDoesNotExistException" });
    // No document has a field named Paris, so the quotes are probably missing.
    await assert.rejects(session.advanced.rawQuery("from Users where name = Paris").all(), { name: "InvalidQueryException" });
    await save(store, { "orders/1": new Order({ total: 5 }) });
    assert.deepEqual(await session.query({ collection: "Nobody" }).whereEquals("x", 1).all(), []);
  });
});

// The tests below store their own documents, instead of the four users above.
forEachClient((client, newStore) => {
  test("facets, ranges, suggestions", async (t) => {
    const store = await newStore(t);
    await save(store, {
      "orders/1": new Order({ product: "Milk", total: 3, quantity: 2, currency: "EUR" }),
      "orders/2": new Order({ product: "Milk", total: 9, quantity: 1, currency: "NIS" }),
      "orders/3": new Order({ product: "iPhone", total: 3333, quantity: 1, currency: "EUR" }),
    });
    const session = store.openSession();
    const orders = () => session.query({ collection: "Orders" });
    const result = await orders().aggregateBy((f) => f.byField("product").sumOn("total").maxOn("quantity")).execute();
    const milk = result.product.values.filter((v) => v.range === "milk");
    assert.equal(milk.find((v) => v.name === "total").sum, 12);
    assert.equal(milk.find((v) => v.name === "quantity").max, 2);
    assert.equal(milk[0].count, 2);

    const ranges = client.RangeBuilder.forPath("total");
    const byRange = await orders().aggregateBy((f) => f.byRanges(ranges.isLessThan(10), ranges.isGreaterThanOrEqualTo(10)).averageOn("total")).execute();
    assert.deepEqual(byRange.total.values.map((v) => [v.range, v.count, v.average]), [["total < 10", 2, 6], ["total >= 10", 1, 3333]]);

    const suggested = await orders().suggestUsing((b) => b.byField("product", "ifone")).execute();
    assert.deepEqual(suggested.product.suggestions, ["iphone"]);
  });

  test("facets defined by a setup document", async (t) => {
    const store = await newStore(t);
    await save(store, { "orders/1": new Order({ product: "Milk", total: 3 }), "orders/2": new Order({ product: "Tea", total: 30 }) });
    const session = store.openSession();
    const setup = new client.FacetSetup();
    setup.facets = [Object.assign(new client.Facet(), { fieldName: "product" })];
    setup.rangeFacets = [Object.assign(new client.RangeFacet(), { ranges: ["total < 10", "total between 10 and 50"] })];
    await session.store(setup, "facets/orders");
    await session.saveChanges();
    const result = await session.query({ collection: "Orders" }).aggregateUsing("facets/orders").execute();
    assert.deepEqual(result.product.values.map((v) => v.range), ["milk", "tea"]);
    assert.deepEqual(result.total.values.map((v) => v.count), [1, 1]);
  });

  test("custom analyzers and sorters", async (t) => {
    const store = await newStore(t);
    await store.maintenance.send(new client.PutSortersOperation({ name: "Sizes", code: "size => ['s', 'm', 'l'].indexOf(size)" }));
    // The analyzer is C# source. It lowercases words and removes accents, so "ZOE" finds both "Zoë"
    // and "Zoe".
    const code = `using Lucene.Net.Analysis;
      public class Folded : Analyzer {
        public override TokenStream TokenStream(string field, System.IO.TextReader reader) {
          return new ASCIIFoldingFilter(new LowerCaseFilter(new WhitespaceTokenizer(reader)));
        }
      }`;
    await store.maintenance.send(new client.PutAnalyzersOperation({ name: "Folded", code }));
    await save(store, { "users/1": new User({ name: "Zoë", size: "L" }), "users/2": new User({ name: "Ana", size: "S" }), "users/3": new User({ name: "Zoe", size: "M" }) });
    const session = store.openSession();
    const sorted = await session.query({ collection: "Users" }).orderBy("size", { sorterName: "Sizes" }).all();
    assert.deepEqual(sorted.map((u) => u.size), ["S", "M", "L"]);

    const definition = Object.assign(new client.IndexDefinition(), { name: "Users/ByName", maps: new Set(["from u in docs.Users select new { u.name }"]) });
    definition.fields = { name: { indexing: "Search", analyzer: "Folded" } };
    await store.maintenance.send(new client.PutIndexesOperation(definition));
    const found = await session.query({ indexName: "Users/ByName" }).waitForNonStaleResults().search("name", "ZOE").all();
    assert.equal(found.length, 2);
    await store.maintenance.send(new client.DeleteSorterOperation("Sizes"));
    await assert.rejects(session.query({ collection: "Users" }).orderBy("size", { sorterName: "Sizes" }).all(), { name: "SorterDoesNotExistException" });
  });

  test("highlighting, explanations, timings and moreLikeThis", async (t) => {
    const store = await newStore(t);
    const documents = {};
    for (let i = 1; i <= 6; i++) documents[`users/${i}`] = new User({ n: i, text: `the ${i % 2 ? "cat" : "dog"} and its ${i % 2 ? "cat" : "dog"} food` });
    await save(store, documents);
    const session = store.openSession();
    const users = () => session.query({ collection: "Users" });

    let highlightings;
    const options = { preTags: ["<i>"], postTags: ["</i>"] };
    await users().highlight({ fieldName: "text", fragmentLength: 40, fragmentCount: 1, ...options }, (h) => { highlightings = h; }).search("text", "cat").all();
    assert.deepEqual(highlightings.getFragments("users/1"), ["the <i>cat</i> and its <i>cat</i> food"]);
    assert.deepEqual(highlightings.getFragments("users/2"), []);

    let explanations;
    await users().includeExplanations((e) => { explanations = e; }).search("text", "dog").all();
    assert.match(explanations.explanations["users/2"][0], /\d/);

    let timings;
    await users().timings((x) => { timings = x; }).whereGreaterThan("n", 2).all();
    assert.ok(timings.durationInMs > 0 && Object.keys(timings.timings).length > 0);

    // The limit of 60% excludes the words that all six documents have. Only "cat" remains, which
    // users/3 and users/5 share with users/1.
    const similar = session.advanced.rawQuery("from Users where moreLikeThis(id() = 'users/1', $o)")
      .addParameter("o", { Fields: ["text"], MinimumDocumentFrequency: 1, MaximumDocumentFrequencyPercentage: 60 });
    assert.deepEqual((await similar.all()).map((u) => u.n).sort(), [3, 5]);
  });

  test("spatial queries: within a radius, within a shape, and ordered by distance", async (t) => {
    const store = await newStore(t);
    await save(store, {
      "users/1": new User({ n: 1, lat: 48.4, lng: 9.99, area: "POINT(9.99 48.4)" }), // Ulm
      "users/2": new User({ n: 2, lat: 48.78, lng: 9.18, area: "POINT(9.18 48.78)" }), // Stuttgart
      "users/3": new User({ n: 3, lat: 53.55, lng: 10, area: "POINT(10 53.55)" }), // Hamburg
      "users/4": new User({ n: 4 }),
    });
    const session = store.openSession();
    const users = () => session.query({ collection: "Users" });
    const point = new client.PointField("lat", "lng");
    const numbers = async (query) => (await query.all()).map((u) => u.n);
    // withinRadius takes kilometers, latitude and longitude. Shapes in WKT (well-known text) have
    // the longitude first.
    assert.deepEqual(await numbers(users().spatial(point, (c) => c.withinRadius(100, 48.4, 9.99)).orderByDistance(point, 48.4, 9.99)), [1, 2]);
    assert.deepEqual(await numbers(users().spatial(point, (c) => c.withinRadius(50, 48.4, 9.99))), [1]);
    assert.deepEqual(await numbers(users().whereExists("lat").orderByDistanceDescending(point, 48.4, 9.99)), [3, 2, 1]);
    const wkt = new client.WktField("area");
    assert.deepEqual((await numbers(users().spatial(wkt, (c) => c.within("POLYGON((9 48, 11 48, 11 49, 9 49, 9 48))")))).sort(), [1, 2]);
    // Four numbers are a rectangle: minX minY maxX maxY.
    assert.deepEqual(await numbers(users().spatial(wkt, (c) => c.intersects("9.5 48 11 49"))), [1]);
  });
});
