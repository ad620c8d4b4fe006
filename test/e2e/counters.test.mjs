// Tests for counters, through the sessions and operations of both clients.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";
import { within } from "./server.mjs";

// NAMES are valid counter names of kinds that are prone to bugs: with characters that need escaping
// in a URL, outside ASCII, or very long.
const NAMES = ["likes", "Down Votes", "a/b/c", "100% & more?", "été", "счётчик", "数", "👍", "x".repeat(500)];

forEachClient((client, newStore) => {
  const updateCounters = async (store, id, change) => {
    const session = store.openSession();
    change(session.countersFor(id));
    await session.saveChanges();
  };
  const counterValues = async (store, id) => ({ ...(await store.openSession().countersFor(id).getAll()) });
  const metadata = async (store, id) => {
    const session = store.openSession();
    return session.advanced.getMetadataFor(await session.load(id));
  };

  test("the operation GetAll sees the operations before it", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    await updateCounters(store, "users/1", (counters) => counters.increment("a", 1));
    const send = async (...list) => {
      const operations = list.map((args) => client.CounterOperation.create(...args));
      const document = Object.assign(new client.DocumentCountersOperation(), { documentId: "users/1", operations });
      const batch = Object.assign(new client.CounterBatch(), { documents: [document] });
      const { counters } = await store.operations.send(new client.CounterBatchOperation(batch));
      return counters.map((c) => `${c.counterName}=${c.totalValue}`);
    };
    assert.deepEqual(await send(["b", "Increment", 2], [null, "GetAll"], ["a", "Increment", 4]), ["b=2", "a=1", "b=2", "a=5"]);
    assert.deepEqual(await send([null, "GetAll"]), ["a=5", "b=2"]);
  });

  test("increments, reads and deletes in a session", async (t) => {
    const store = await newStore(t);
    const session = store.openSession();
    const user = new User({ name: "Ada" });
    await session.store(user, "users/1");
    session.countersFor(user).increment("likes", 100);
    session.countersFor("users/1").increment("downloads", -500);
    session.countersFor("users/1").increment("views");
    await session.saveChanges();
    assert.deepEqual(await counterValues(store, "users/1"), { downloads: -500, likes: 100, views: 1 });

    await updateCounters(store, "USERS/1", (c) => { c.increment("LIKES", 5); c.delete("views"); c.delete("never"); });
    const counters = store.openSession().countersFor("users/1");
    assert.equal(await counters.get("likes"), 105);
    assert.equal(await counters.get("views"), null);
    assert.deepEqual({ ...(await store.openSession().countersFor("users/1").get(["likes", "missing", "downloads"])) },
      { likes: 105, downloads: -500 });

    await updateCounters(store, "users/1", (c) => c.delete("likes"));
    await updateCounters(store, "users/1", (c) => c.increment("likes", 7));
    assert.equal(await store.openSession().countersFor("users/1").get("likes"), 7, "a deleted counter must restart from zero");
  });

  test("accepts counter names with special characters, and long names", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    await updateCounters(store, "users/1", (c) => NAMES.forEach((name, i) => c.increment(name, i)));
    assert.deepEqual(await counterValues(store, "users/1"), Object.fromEntries(NAMES.map((name, i) => [name, i])));
    for (const [i, name] of NAMES.entries()) assert.equal(await store.openSession().countersFor("users/1").get(name), i);
    // Together these names are too long for a URL. The last two counters do not exist.
    const many = await store.openSession().countersFor("users/1").get([...NAMES, "y".repeat(500), "z".repeat(500)]);
    assert.equal(many["x".repeat(500)], 8); // its position in NAMES
    assert.ok(!("y".repeat(500) in many));
    assert.deepEqual([...(await metadata(store, "users/1"))["@counters"]].sort(), [...NAMES].sort());
  });

  test("adding or removing a counter changes the document's change vector, but incrementing does not", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    const vectors = [];
    const recordChangeVector = async () => vectors.push((await metadata(store, "users/1"))["@change-vector"]);
    await recordChangeVector();
    await updateCounters(store, "users/1", (c) => { c.increment("b"); c.increment("A"); });
    await recordChangeVector();
    assert.deepEqual([...(await metadata(store, "users/1"))["@counters"]], ["A", "b"]);
    assert.equal((await metadata(store, "users/1"))["@flags"], "HasCounters");
    await updateCounters(store, "users/1", (c) => c.increment("b"));
    await recordChangeVector();
    await updateCounters(store, "users/1", (c) => { c.delete("a"); c.delete("b"); });
    await recordChangeVector();
    assert.notEqual(vectors[0], vectors[1]);
    assert.equal(vectors[1], vectors[2]);
    assert.notEqual(vectors[2], vectors[3]);
    const finalMetadata = await metadata(store, "users/1");
    assert.ok(!("@counters" in finalMetadata) && !("@flags" in finalMetadata));

    const session = store.openSession(); // a document that is saved again keeps its counters
    await updateCounters(store, "users/1", (c) => c.increment("likes", 3));
    (await session.load("users/1")).name = "Grace";
    await session.saveChanges();
    assert.deepEqual(await counterValues(store, "users/1"), { likes: 3 });
  });

  test("includes counters in a load", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}), "users/2": new User({}) });
    await updateCounters(store, "users/1", (c) => { c.increment("likes", 1); c.increment("dislikes", 2); });
    await updateCounters(store, "users/2", (c) => c.increment("likes", 3));

    let session = store.openSession();
    await session.load("users/1", { includes: (b) => b.includeCounter("likes").includeCounter("none") });
    assert.equal(await session.countersFor("users/1").get("likes"), 1);
    assert.equal(await session.countersFor("users/1").get("none"), null);
    assert.equal(session.advanced.numberOfRequests, 1);

    session = store.openSession();
    await session.load(["users/1", "users/2"], { includes: (b) => b.includeAllCounters() });
    assert.deepEqual({ ...(await session.countersFor("users/1").getAll()) }, { dislikes: 2, likes: 1 });
    assert.deepEqual({ ...(await session.countersFor("users/2").getAll()) }, { likes: 3 });
    assert.equal(session.advanced.numberOfRequests, 1);

    // The counter changes but the document does not. The cached response must not be reused.
    await updateCounters(store, "users/1", (c) => c.increment("likes", 10));
    session = store.openSession();
    await session.load("users/1", { includes: (b) => b.includeCounter("likes").includeCounter("none") });
    assert.equal(await session.countersFor("users/1").get("likes"), 11);
  });

  test("applies a batch of operations on several documents atomically", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}), "users/2": new User({}) });
    // send sends one batch. documents maps each document ID to a list of operations [type, counter
    // name, delta]. With replyWithAllNodesValues, each result also has counterValues: the amount
    // that each node has contributed.
    const send = (documents, replyWithAllNodesValues) => {
      const batch = new client.CounterBatch();
      batch.replyWithAllNodesValues = replyWithAllNodesValues;
      batch.documents = Object.entries(documents).map(([id, ops]) => {
        const operations = ops.map(([type, name, delta]) => client.CounterOperation.create(name, type, delta));
        return Object.assign(new client.DocumentCountersOperation(), { documentId: id, operations });
      });
      return store.operations.send(new client.CounterBatchOperation(batch));
    };
    let detail = await send({
      "users/1": [["Increment", "likes", 5], ["Increment", "views", 2], ["Get", "none"]],
      "users/2": [["Put", "likes", -4], ["Increment", "likes", 1]],
    });
    assert.deepEqual(detail.counters.map((c) => c && [c.documentId, c.counterName, c.totalValue]),
      [["users/1", "likes", 5], ["users/1", "views", 2], null, ["users/2", "likes", -4], ["users/2", "likes", -3]]);
    detail = await send({ "users/1": [["Delete", "views"], ["Increment", "likes", 1]] }, true);
    assert.equal(detail.counters.length, 1);
    assert.deepEqual(Object.values(detail.counters[0].counterValues), [6]);

    await assert.rejects(send({ "users/1": [["Increment", "likes", 5]], "users/9": [["Increment", "likes", 5]] }),
      (err) => err.name === "DocumentDoesNotExistException");
    const get = (...args) => store.operations.send(new client.GetCountersOperation("users/1", ...args));
    assert.deepEqual((await get()).counters.map((c) => [c.counterName, c.totalValue]), [["likes", 6]]);
    assert.deepEqual((await get(["views", "LIKES"])).counters.map((c) => c && c.totalValue), [null, 6]);
    assert.deepEqual(Object.values((await get("likes", true)).counters[0].counterValues), [6]); // true requests counterValues
    const stats = await store.maintenance.send(new client.GetStatisticsOperation());
    // The statistic counts groups of counters, and a document with few counters has one group.
    assert.equal(stats.countOfCounterEntries, 2);
  });

  test("rejects a 64-bit overflow, and a counter of a missing document", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    const path = `/databases/${store.database}/counters`;
    // add writes the JSON by hand, because a JavaScript number cannot hold the largest 64-bit
    // integer.
    const add = (delta) => rawRequest(store.urls[0], path, { method: "POST",
      body: `{"Documents":[{"DocumentId":"users/1","Operations":[{"Type":"Increment","CounterName":"n","Delta":${delta}}]}]}` });
    const atMaximum = await add("9223372036854775807");
    assert.match(atMaximum.text, /"TotalValue":9223372036854775807[,}]/);
    const overflow = await add("1");
    assert.match(overflow.json.Type, /CounterOverflowException$/);
    assert.match((await add("0")).text, /"TotalValue":9223372036854775807[,}]/);
    await assert.rejects(updateCounters(store, "users/1", (c) => c.increment("n", 1)), /64-bit/);
    await assert.rejects(updateCounters(store, "users/9", (c) => c.increment("n", 1)), (err) => err.name === "DocumentDoesNotExistException");
  });

  test("drops counters with their document, and keeps them in revisions", async (t) => {
    const store = await newStore(t);
    const configuration = new client.RevisionsConfiguration();
    configuration.defaultConfig = new client.RevisionsCollectionConfiguration();
    await store.maintenance.send(new client.ConfigureRevisionsOperation(configuration));
    await save(store, { "users/1": new User({ name: "Ada" }) });
    await updateCounters(store, "users/1", (c) => c.increment("likes", 4));
    const revisions = await store.openSession().advanced.revisions.getMetadataFor("users/1");
    assert.deepEqual({ ...revisions[0]["@counters-snapshot"] }, { likes: 4 });
    const session = store.openSession();
    await session.delete("users/1");
    await session.saveChanges();
    assert.deepEqual(await counterValues(store, "users/1"), {});
    await save(store, { "users/1": new User({ name: "Eve" }) });
    assert.deepEqual(await counterValues(store, "users/1"), {});
    await updateCounters(store, "users/1", (c) => c.increment("likes", 1));
    assert.deepEqual(await counterValues(store, "users/1"), { likes: 1 });
  });

  test("notifies subscribers of counter changes", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}), "users/2": new User({}) });
    const changes = store.changes();
    t.after(() => changes.dispose());
    changes.on("error", () => {});
    const watch = async (observable) => {
      const list = [];
      observable.on("data", (c) => list.push(`${c.type} ${c.documentId} ${c.name} ${c.value}`));
      await within(5000, "the confirmation", observable.ensureSubscribedNow());
      return list;
    };
    const all = await watch(changes.forAllCounters());
    const likes = await watch(changes.forCounter("likes"));
    const byDocument = await watch(changes.forCountersOfDocument("users/1"));
    const byDocumentAndName = await watch(changes.forCounterOfDocument("users/1", "likes"));
    await updateCounters(store, "users/1", (c) => c.increment("likes"));
    await updateCounters(store, "users/1", (c) => { c.increment("likes"); c.increment("views", 3); });
    await updateCounters(store, "users/2", (c) => c.increment("likes", 9));
    await updateCounters(store, "users/1", (c) => c.delete("likes"));
    // Notifications arrive in order. Once the notification for this document has arrived, so have
    // all those for the counters.
    const sentinel = changes.forDocument("users/3");
    const sentinelArrived = new Promise((resolve) => { sentinel.on("data", resolve); });
    await within(5000, "the confirmation", sentinel.ensureSubscribedNow());
    await save(store, { "users/3": new User({}) });
    await within(5000, "the last change", sentinelArrived);
    // The first increment of a counter creates it, and is reported as Put.
    const want = ["Put users/1 likes 1", "Increment users/1 likes 2", "Put users/1 views 3", "Put users/2 likes 9", "Delete users/1 likes 0"];
    assert.deepEqual(all, want);
    assert.deepEqual(likes, want.filter((c) => c.includes("likes")));
    assert.deepEqual(byDocument, want.filter((c) => c.includes("users/1")));
    assert.deepEqual(byDocumentAndName, want.filter((c) => c.includes("users/1 likes")));
  });

  test("counts concurrent increments", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    await Promise.all(Array.from({ length: 100 }, (_, i) => updateCounters(store, "users/1", (c) => { c.increment("likes"); c.increment(`c${i % 10}`, i); })));
    assert.equal(await store.openSession().countersFor("users/1").get("likes"), 100);
    assert.equal(await store.openSession().countersFor("users/1").get("c9"), 9 + 19 + 29 + 39 + 49 + 59 + 69 + 79 + 89 + 99);
  });
});
