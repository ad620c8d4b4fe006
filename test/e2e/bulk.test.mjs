// Bulk insert, streams and lazy requests with the official clients.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";

import { forEachClient, save, User } from "./clients.mjs";

// DOCUMENTS_MIN is the least number of documents that the first test inserts.
const DOCUMENTS_MIN = 20_000;

// insertUsers bulk-inserts the documents users/0 to users/<count - 1>, and returns the finished
// bulk insert.
async function insertUsers(store, count, options) {
  const bulk = store.bulkInsert(options);
  for (let i = 0; i < count; i++) await bulk.store(new User({ name: `user ${i}` }), `users/${i}`);
  await bulk.finish();
  return bulk;
}

const statistics = (client, store) => store.maintenance.send(new client.GetStatisticsOperation());

// collect reads a stream of rows to its end.
async function collect(stream) {
  const rows = [];
  for await (const row of stream) rows.push(row);
  return rows;
}

forEachClient((client, newStore) => {
  test("bulk insert stores many documents, with their metadata", async (t) => {
    const store = await newStore(t);
    const bulk = store.bulkInsert();
    // The server reports progress about once per second. The loop therefore continues after
    // DOCUMENTS_MIN documents until a report has arrived, but for 30 s at most.
    let sawProgress = false;
    bulk.on("progress", ({ progress }) => { sawProgress ||= progress?.documentsProcessed > 0; });
    let count = 0;
    for (const end = Date.now() + 30_000; count < DOCUMENTS_MIN || !sawProgress && Date.now() < end; count++) {
      const metadata = count === 7 ? { "@collection": "Users", mood: "good" } : undefined;
      await bulk.store(new User({ name: `user ${count}`, about: "x".repeat(100) }), `users/${count}`, metadata);
      if (count % 1000 === 0) await setImmediate(); // lets the client receive progress reports
    }
    await bulk.finish();
    assert.ok(sawProgress, "no progress was reported");
    assert.equal((await statistics(client, store)).countOfDocuments, count);
    const session = store.openSession();
    const users = await session.load(["users/7", `users/${DOCUMENTS_MIN - 1}`], User);
    assert.equal(users["users/7"].name, "user 7");
    assert.equal(session.advanced.getMetadataFor(users["users/7"]).mood, "good");
    assert.equal(users[`users/${DOCUMENTS_MIN - 1}`].name, `user ${DOCUMENTS_MIN - 1}`);
  });

  test("skipOverwriteIfUnchanged does not rewrite unchanged documents", async (t) => {
    const store = await newStore(t);
    await insertUsers(store, 50);
    const etagBefore = (await statistics(client, store)).lastDocEtag;
    // Each write takes one etag. With the option, only the one new user is written; without it, all
    // 50 users are written again.
    await insertUsers(store, 51, { skipOverwriteIfUnchanged: true });
    assert.equal((await statistics(client, store)).lastDocEtag, etagBefore + 1);
    await insertUsers(store, 50, {});
    assert.equal((await statistics(client, store)).lastDocEtag, etagBefore + 51);
  });

  test("an aborted bulk insert fails with BulkInsertAbortedException", async (t) => {
    const store = await newStore(t);
    const bulk = store.bulkInsert();
    await bulk.store(new User({ name: "first" }), "users/1");
    await bulk.abort();
    t.after(() => bulk._timer?.dispose()); // after an early failure, the heartbeat timer would keep the process alive
    await assert.rejects(async () => {
      for (let i = 0; i < 100_000; i++) await bulk.store(new User({ name: "more" }), `users/${i}`);
      await bulk.finish();
    }, { name: "BulkInsertAbortedException" });
  });

  test("an error in the middle of a bulk insert is reported with its cause", async (t) => {
    const store = await newStore(t);
    const bulk = store.bulkInsert();
    await bulk.store(new User({ name: "fine" }), "users/1");
    // This command fails, because a document cannot move to another collection.
    await bulk.store({ name: "elsewhere" }, "users/1", { "@collection": "Others" });
    await assert.rejects(() => bulk.finish(), (error) => {
      assert.match(`${error.name} ${error.message}`, /command 2 of the stream.*users\/1/);
      return true;
    });
    assert.equal((await store.openSession().load("users/1", User)).name, "fine");
  });

  test("bulk insert stores counters, time series and attachments", async (t) => {
    const store = await newStore(t);
    const bulk = store.bulkInsert();
    await bulk.store(new User({ name: "a" }), "users/1");
    const at = new Date(Date.UTC(2024, 0, 2));
    const series = bulk.timeSeriesFor("users/1", "HeartRate");
    for (let i = 0; i < 3; i++) await series.append(new Date(at.getTime() + i * 1000), [60 + i], "watch");
    series.dispose();
    await bulk.countersFor("users/1").increment("likes", 5);
    await bulk.countersFor("users/1").increment("likes", 2);
    // The content looks like JSON delimiters, but the server must read it as raw bytes.
    await bulk.attachmentsFor("users/1").store("photo", Buffer.from("]},{[ raw"), "image/png");
    await bulk.store(new User({ name: "b" }), "users/2");
    await bulk.finish();
    const session = store.openSession();
    const user = await session.load("users/1", User);
    assert.equal(await session.countersFor(user).get("likes"), 7);
    const entries = await session.timeSeriesFor(user, "HeartRate").get();
    assert.deepEqual(entries.map((entry) => entry.value), [60, 61, 62]);
    const names = session.advanced.attachments.getNames(user);
    assert.deepEqual(names.map(({ name, contentType, size }) => [name, contentType, size]), [["photo", "image/png", 9]]);
  });

  test("streams documents by ID prefix and by query", async (t) => {
    const store = await newStore(t);
    await insertUsers(store, 1000);
    const session = store.openSession();
    const byPrefix = await collect(await session.advanced.stream("users/9"));
    assert.equal(byPrefix.length, 111); // 9, 90 to 99, and 900 to 999
    assert.deepEqual([byPrefix[0].id, byPrefix[0].document.name], ["users/9", "user 9"]);
    const page = await collect(await session.advanced.stream("users/", { startAfter: "users/1", pageSize: 2 }));
    assert.deepEqual(page.map((row) => row.id), ["users/10", "users/100"]);

    let stats;
    const query = session.query({ collection: "Users" });
    const byQuery = await collect(await session.advanced.stream(query, (value) => { stats = value; }));
    assert.equal(byQuery.length, 1000);
    assert.equal(byQuery[999].document.name, "user 999");
    assert.equal(stats.totalResults, 1000);
  });

  test("lazy operations are sent in one request", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "a" }), "users/2": new User({ name: "b" }) });
    await store.operations.send(new client.PutCompareExchangeValueOperation("key", 17, 0));
    const session = store.openSession();
    const one = session.advanced.lazily.load("users/1", User);
    const missing = session.advanced.lazily.load("users/none", User);
    const several = session.advanced.lazily.load(["users/1", "users/2"], User);
    const prefixed = session.advanced.lazily.loadStartingWith("users/");
    const queried = session.query({ collection: "Users" }).lazily();
    const counted = session.query({ collection: "Users" }).countLazily();
    await session.advanced.eagerly.executeAllPendingLazyOperations();
    assert.equal(session.advanced.numberOfRequests, 1);
    assert.equal((await one.getValue()).name, "a");
    assert.equal(await missing.getValue(), null);
    assert.equal((await several.getValue())["users/2"].name, "b");
    assert.deepEqual(Object.keys(await prefixed.getValue()).sort(), ["users/1", "users/2"]);
    assert.equal((await queried.getValue()).length, 2);
    assert.equal(await counted.getValue(), 2);
    assert.equal(session.advanced.numberOfRequests, 1);
  });
});
