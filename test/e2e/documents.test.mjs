// Tests for sessions: store, load, include, delete, concurrency, IDs, prefixes and lazy loads.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, Order, rawRequest, save, User } from "./clients.mjs";

forEachClient((client, newStore) => {
  test("missing items stay missing when they are cached, until they are created", async (t) => {
    const store = await newStore(t);
    const advanced = () => store.openSession().advanced;
    const values = () => store.openSession({ transactionMode: "ClusterWide" }).advanced.clusterTransaction;
    for (let round = 0; round < 3; round++) {
      assert.equal(await store.openSession().load("users/1"), null);
      assert.equal(await advanced().lazily.load("users/1").getValue(), null);
      assert.equal(await advanced().exists("users/1"), false);
      assert.ok(!(await advanced().conditionalLoad("users/1", "A:1-x", User)).changeVector);
      assert.equal(await advanced().revisions.lazily.get("A:1-x").getValue(), null);
      assert.equal(await values().getCompareExchangeValue("key"), null);
      assert.equal(await values().lazily.getCompareExchangeValue("key").getValue(), null);
      assert.equal((await values().getCompareExchangeValues(["key"])).key, null);
    }
    await save(store, { "users/1": new User({ name: "Ada" }) });
    await store.operations.send(new client.PutCompareExchangeValueOperation("key", 1, 0));
    assert.equal((await store.openSession().load("users/1")).name, "Ada");
    assert.equal((await advanced().lazily.load("users/1").getValue()).name, "Ada");
    assert.equal((await values().lazily.getCompareExchangeValue("key").getValue()).value, 1);
  });

  test("stores and loads a document with a client-generated ID", async (t) => {
    const store = await newStore(t);
    const user = new User({ name: "Ada", born: 1815, tags: ["a", null, true], nested: { deep: [{ x: 1.5 }] } });
    const writer = store.openSession();
    await writer.store(user);
    await writer.saveChanges();
    // The number comes from a range that the client has reserved on the server, and A is the tag of
    // the node that issued the range.
    assert.equal(user.id, "users/1-A");

    const reader = store.openSession();
    const loaded = await reader.load("users/1-A");
    assert.ok(loaded.name === "Ada" && loaded.born === 1815);
    assert.deepEqual(loaded.tags, ["a", null, true]);
    assert.deepEqual(loaded.nested, { deep: [{ x: 1.5 }] });
    const metadata = reader.advanced.getMetadataFor(loaded);
    assert.equal(metadata["@collection"], "Users");
    // A change vector entry is <node tag>:<etag>-<database ID>.
    assert.match(reader.advanced.getChangeVectorFor(loaded), /^A:\d+-[\w+/]{22}$/);
    assert.ok(Math.abs(Date.now() - reader.advanced.getLastModifiedFor(loaded).getTime()) < 60_000);
  });

  test("IDs are case-insensitive and keep their original case", async (t) => {
    const store = await newStore(t);
    await save(store, { "Users/Ada": new User({ name: "Ada" }) });
    const session = store.openSession();
    const loaded = await session.load("uSERS/aDA");
    assert.equal(loaded.name, "Ada");
    assert.equal(session.advanced.getMetadataFor(loaded)["@id"], "Users/Ada");
  });

  test("returns null for missing documents", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    const session = store.openSession();
    assert.equal(await session.load("users/404"), null);
    const several = await session.load(["users/1", "users/405", "users/406"]);
    assert.equal(several["users/1"].name, "Ada");
    assert.equal(several["users/405"], null);
    assert.equal(several["users/406"], null);
  });

  test("loads more IDs than fit in a URL", async (t) => {
    const store = await newStore(t);
    const all = {};
    for (let i = 0; i < 100; i++) all[`users/with-a-rather-long-id-${i}`] = new User({ n: i });
    await save(store, all);
    const loaded = await store.openSession().load(Object.keys(all));
    assert.deepEqual(Object.values(loaded).map((u) => u.n), Array.from({ length: 100 }, (_, i) => i));
  });

  test("includes referenced documents", async (t) => {
    const store = await newStore(t);
    await save(store, {
      "companies/1": new User({ name: "Acme" }),
      "products/1": new User({ name: "Tea" }),
      "products/2": new User({ name: "Ink" }),
      "orders/1": new Order({ company: "companies/1", lines: [{ product: "products/1" }, { product: "products/2" }, { product: "products/404" }] }),
    });
    const session = store.openSession();
    const order = await session.include("company").include("lines[].product").load("orders/1");
    const requests = session.advanced.numberOfRequests;
    assert.equal((await session.load(order.company)).name, "Acme");
    assert.equal((await session.load("products/1")).name, "Tea");
    assert.equal((await session.load("products/2")).name, "Ink");
    assert.equal(session.advanced.numberOfRequests, requests, "loading included documents must need no request");
  });

  test("saves only modified documents", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }), "users/2": new User({ name: "Grace" }) });
    const session = store.openSession();
    const [ada, grace] = [await session.load("users/1"), await session.load("users/2")];
    const before = session.advanced.getChangeVectorFor(grace);
    ada.name = "Augusta";
    await session.saveChanges();
    const reader = store.openSession();
    assert.equal((await reader.load("users/1")).name, "Augusta");
    assert.equal(reader.advanced.getChangeVectorFor(await reader.load("users/2")), before);
  });

  test("deletes by entity and by ID", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}), "users/2": new User({}), "users/3": new User({}) });
    const session = store.openSession();
    await session.delete(await session.load("users/1"));
    await session.delete("users/2");
    await session.delete("users/404");
    await session.saveChanges();
    const remaining = await store.openSession().load(["users/1", "users/2", "users/3"]);
    assert.deepEqual(Object.keys(remaining).filter((id) => remaining[id]), ["users/3"]);
  });

  test("optimistic concurrency rejects overwriting a concurrent change", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    const [first, second] = [store.openSession(), store.openSession()];
    second.advanced.useOptimisticConcurrency = true;
    const firstCopy = await first.load("users/1");
    const secondCopy = await second.load("users/1");
    firstCopy.name = "first";
    await first.saveChanges();
    secondCopy.name = "second";
    await second.store(new User({ name: "beside it" }), "users/2");
    await assert.rejects(second.saveChanges(), { name: "ConcurrencyException", message: /users\/1/ });
    const remaining = await store.openSession().load(["users/1", "users/2"]);
    assert.equal(remaining["users/1"].name, "first");
    assert.equal(remaining["users/2"], null, "a rejected batch must store nothing");
  });

  test("optimistic concurrency rejects creating an existing document and deleting a changed one", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    const createSession = store.openSession();
    createSession.advanced.useOptimisticConcurrency = true;
    await createSession.store(new User({ name: "other" }), "users/1");
    await assert.rejects(createSession.saveChanges(), { name: "ConcurrencyException" });

    const deleteSession = store.openSession();
    deleteSession.advanced.useOptimisticConcurrency = true;
    const loaded = await deleteSession.load("users/1");
    await save(store, { "users/1": new User({ name: "newer" }) });
    await deleteSession.delete(loaded);
    await assert.rejects(deleteSession.saveChanges(), { name: "ConcurrencyException" });
    assert.equal((await store.openSession().load("users/1")).name, "newer");
  });

  test("serves many concurrent sessions", async (t) => {
    const store = await newStore(t);
    const ids = await Promise.all(Array.from({ length: 40 }, async (_, s) => {
      const session = store.openSession();
      const users = Array.from({ length: 25 }, (_, i) => new User({ session: s, i }));
      for (const user of users) await session.store(user);
      await session.saveChanges();
      return users.map((user) => user.id);
    }));
    assert.equal(new Set(ids.flat()).size, 1000, "every document must have a unique ID");
    const stats = await store.maintenance.send(new client.GetCollectionStatisticsOperation());
    assert.equal(stats.collections.Users, 1000);
  });

  test("the server generates IDs for IDs that end with a slash", async (t) => {
    const store = await newStore(t);
    const session = store.openSession();
    const [a, b] = [new User({ name: "a" }), new User({ name: "b" })];
    await session.store(a, "users/");
    await session.store(b, "users/");
    await session.saveChanges();
    // The server appends a number of 19 digits and its node tag.
    assert.match(a.id, /^users\/\d{19}-A$/);
    assert.match(b.id, /^users\/\d{19}-A$/);
    assert.notEqual(a.id, b.id);
    assert.equal((await store.openSession().load(a.id)).name, "a");
  });

  test("generates a GUID for a document without an ID", async (t) => {
    const store = await newStore(t);
    const response = await rawRequest(store.urls[0], `/databases/${store.database}/bulk_docs`, {
      method: "POST",
      body: { Commands: [{ Type: "PUT", Id: null, Document: { name: "anonymous", "@metadata": { "@collection": "Users" } } }] },
    });
    assert.equal(response.status, 201, response.text);
    const id = response.json.Results[0]["@id"];
    assert.match(id, /^[\da-f]{8}-[\da-f]{4}-[\da-f]{4}-[\da-f]{4}-[\da-f]{12}$/i);
    assert.equal((await store.openSession().load(id)).name, "anonymous");
  });

  test("loads by ID prefix", async (t) => {
    const store = await newStore(t);
    const all = {};
    for (const name of ["Abc", "Aaa", "Ala", "Afa", "Bbb"]) all[`users/${name}`] = new User({ name });
    all["others/1"] = new User({ name: "other" });
    await save(store, all);
    // matches and exclude are patterns for the part of the ID after the prefix. "*" matches any
    // text, "?" matches one character, and "|" separates alternatives.
    const check = async (options, want) => {
      const found = await store.openSession().advanced.loadStartingWith("users/", options);
      assert.deepEqual(found.map((u) => u.name), want, JSON.stringify(options));
    };
    await check(undefined, ["Aaa", "Abc", "Afa", "Ala", "Bbb"]);
    await check({ matches: "A*" }, ["Aaa", "Abc", "Afa", "Ala"]);
    await check({ matches: "A?a", exclude: "*f*" }, ["Aaa", "Ala"]);
    await check({ matches: "Aaa|Bbb" }, ["Aaa", "Bbb"]);
    await check({ start: 1, pageSize: 2 }, ["Abc", "Afa"]);
    await check({ startAfter: "users/Afa" }, ["Ala", "Bbb"]);
    await check({ matches: "nothing" }, []);
  });

  test("loads lazily in one request", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }), "users/2": new User({ name: "Grace" }) });
    const session = store.openSession();
    const ada = session.advanced.lazily.load("users/1");
    const missing = session.advanced.lazily.load("users/404");
    const both = session.advanced.lazily.load(["users/1", "users/2"]);
    const prefix = session.advanced.lazily.loadStartingWith("users/");
    await session.advanced.eagerly.executeAllPendingLazyOperations();
    assert.equal(session.advanced.numberOfRequests, 1);
    assert.equal((await ada.getValue()).name, "Ada");
    assert.equal(await missing.getValue(), null);
    assert.equal((await both.getValue())["users/2"].name, "Grace");
    assert.equal(Object.keys(await prefix.getValue()).length, 2);
    assert.equal(session.advanced.numberOfRequests, 1);
  });

  test("a cached document is not returned after it changes, and an unchanged document gets status 304", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    assert.equal((await store.openSession().load("users/1")).name, "Ada");
    assert.equal((await store.openSession().load("users/1")).name, "Ada");
    await save(store, { "users/1": new User({ name: "Grace" }) });
    assert.equal((await store.openSession().load("users/1")).name, "Grace");

    const path = `/databases/${store.database}/docs?&id=users%2F1`;
    const full = await rawRequest(store.urls[0], path);
    const again = await rawRequest(store.urls[0], path, { headers: { "If-None-Match": full.headers.get("etag") } });
    assert.deepEqual([full.status, again.status, again.text], [200, 304, ""]);
  });

  test("a conditional load returns only a changed document", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    const session = store.openSession();
    const changeVector = session.advanced.getChangeVectorFor(await session.load("users/1"));
    const same = await store.openSession().advanced.conditionalLoad("users/1", changeVector, User);
    assert.equal(same.entity, null);
    await save(store, { "users/1": new User({ name: "Grace" }) });
    const changed = await store.openSession().advanced.conditionalLoad("users/1", changeVector, User);
    assert.equal(changed.entity.name, "Grace");
    const missing = await store.openSession().advanced.conditionalLoad("users/404", changeVector, User);
    assert.equal(missing.entity, null);
  });

  test("reports whether a document exists", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    const session = store.openSession();
    assert.equal(await session.advanced.exists("users/1"), true);
    assert.equal(await session.advanced.exists("users/404"), false);
  });

  test("round-trips special characters, extreme numbers and long strings", async (t) => {
    const store = await newStore(t);
    const value = new User({
      text: "\u0000\u001f\"\\/ Łódź 東京 🦀 \u2028",
      numbers: [0, -0.5, 1e21, 5e-324, 1.7976931348623157e308, 9007199254740991, -1],
      long: "ö".repeat(500_000),
      empty: { object: {}, array: [], text: "" },
      "a key with \"quotes\"": 1,
    });
    await save(store, { "users/ünïcode +&?#%": value });
    const loaded = await store.openSession().load("users/ünïcode +&?#%");
    for (const key of Object.keys(value)) assert.deepEqual(loaded[key], value[key], key.slice(0, 20));
  });

  test("keeps custom metadata", async (t) => {
    const store = await newStore(t);
    const session = store.openSession();
    const user = new User({ name: "Ada" });
    await session.store(user, "users/1");
    const metadata = session.advanced.getMetadataFor(user);
    metadata.Reviewed = "yes";
    metadata.Depth = { a: [1, null] };
    await session.saveChanges();
    const reader = store.openSession();
    const found = reader.advanced.getMetadataFor(await reader.load("users/1"));
    assert.equal(found.Reviewed, "yes");
    assert.deepEqual(JSON.parse(JSON.stringify(found.Depth)), { a: [1, null] });
  });

  test("rejects invalid JSON, and reports the line, the duplicate property or the nesting limit", async (t) => {
    const store = await newStore(t);
    const check = async (body, want) => {
      const response = await rawRequest(store.urls[0], `/databases/${store.database}/docs?id=users%2F1`, { method: "PUT", body });
      assert.equal(response.status, 400, response.text);
      assert.match(response.json.Error, want);
      assert.ok(response.json.Type && response.json.Message && response.json.Url);
    };
    await check(`{"a": 1,, "b": 2}`, /line 1/i);
    await check(`{"a": 1, "a": 2}`, /"?a"?/);
    await check(`{"a": 1} x`, /line 1/i);
    await check("[".repeat(200) + "]".repeat(200), /128/); // the maximum depth of nesting
    assert.equal((await rawRequest(store.urls[0], `/databases/${store.database}/docs?id=users%2F1`)).status, 404);
  });
});
