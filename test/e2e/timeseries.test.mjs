// Time series: entries, ranges, includes, incremental series, policies and statistics.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, save, User } from "./clients.mjs";
import { within } from "./server.mjs";

// The tests give times in minutes after base.
const base = Date.UTC(2024, 0, 1);
const minute = (n) => new Date(base + n * 60_000);

// HeartRate is the class of a typed time series. The client maps the values of an entry to the
// fields that TIME_SERIES_VALUES lists.
class HeartRate {
  constructor(measure) { this.measure = measure; }
  static TIME_SERIES_VALUES = ["measure"];
}

forEachClient((client, newStore) => {
  // append writes entries [minute, values, tag] to a series of users/1.
  const append = async (store, name, ...entries) => {
    const session = store.openSession();
    const series = session.timeSeriesFor("users/1", name);
    for (const [at, values, tag] of entries) series.append(minute(at), values, tag);
    await session.saveChanges();
  };
  // read returns entries of a series of users/1 as [minute, ...values], or null if the series does
  // not exist. range is two dates (from and to), or two numbers (start and page size).
  const read = async (store, name, ...range) => {
    const entries = await store.openSession().timeSeriesFor("users/1", name).get(...range);
    return entries && entries.map((e) => [(e.timestamp - base) / 60_000, ...e.values]);
  };

  test("appends, overwrites, reads ranges and pages, deletes", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    await append(store, "HR", [2, 3], [0, [1.5, 9], "watches/1"], [1, 2]);
    await append(store, "hr", [1, 2.5]); // names are case-insensitive, so this overwrites minute 1
    assert.deepEqual(await read(store, "HR"), [[0, 1.5, 9], [1, 2.5], [2, 3]]);
    assert.deepEqual(await read(store, "HR", minute(1), minute(2)), [[1, 2.5], [2, 3]]);
    assert.deepEqual(await read(store, "HR", 1, 1), [[1, 2.5]]);
    assert.equal(await read(store, "none"), null);
    const session = store.openSession();
    const user = await session.load("users/1");
    assert.deepEqual(session.advanced.getTimeSeriesFor(user), ["HR"]);
    assert.equal(session.advanced.getMetadataFor(user)["@flags"], "HasTimeSeries");
    session.timeSeriesFor(user, "HR").deleteAt(minute(1));
    await session.saveChanges();
    assert.deepEqual(await read(store, "HR"), [[0, 1.5, 9], [2, 3]]);
    const deleteSession = store.openSession();
    deleteSession.timeSeriesFor("users/1", "HR").delete();
    await deleteSession.saveChanges();
    assert.equal(await read(store, "HR"), null);
    const after = store.openSession();
    assert.deepEqual(after.advanced.getTimeSeriesFor(await after.load("users/1")), []);
  });

  test("keeps thousands of entries in order over many segments", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    // Entries are stored in segments of limited size. The odd minutes are written first, so the
    // even ones must be inserted into existing segments.
    const list = Array.from({ length: 5000 }, (_, i) => [i, Math.sqrt(i)]);
    await append(store, "HR", ...list.filter(([i]) => i % 2));
    await append(store, "HR", ...list.filter(([i]) => i % 2 === 0));
    assert.deepEqual(await read(store, "HR"), list);
    const statistics = await store.operations.send(new client.GetTimeSeriesStatisticsOperation("users/1"));
    assert.deepEqual(statistics, {
      documentId: "users/1", timeSeries: [{ name: "HR", numberOfEntries: 5000, startDate: minute(0), endDate: minute(4999) }],
    });
  });

  test("rejects a time series of a missing document", async (t) => {
    const store = await newStore(t);
    await assert.rejects(append(store, "HR", [0, 1]), (err) => {
      assert.equal(err.name, "DocumentDoesNotExistException");
      assert.match(err.message, /Cannot operate on time series of a missing document/);
      return true;
    });
  });

  test("maps values to fields of a class", async (t) => {
    const store = await newStore(t);
    await store.timeSeries.register(User, HeartRate);
    await save(store, { "users/1": new User({}) });
    const session = store.openSession();
    session.timeSeriesFor("users/1", HeartRate).append(minute(0), new HeartRate(72), "watches/1");
    await session.saveChanges();
    const [entry] = await store.openSession().timeSeriesFor("users/1", HeartRate).get();
    assert.equal(entry.value.measure, 72);
    assert.equal(entry.tag, "watches/1");
    const record = await store.maintenance.server.send(new client.GetDatabaseRecordOperation(store.database));
    // The client names the series after the plural of its class.
    assert.deepEqual(record.timeSeries.getNames("users", "HeartRates"), ["measure"]);
  });

  test("includes time series in a load, and caches their ranges in the session", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}), "watches/1": new User({ name: "watch" }) });
    await append(store, "HR", ...Array.from({ length: 30 }, (_, i) => [i, i, "watches/1"]));
    await append(store, "B P", [3, 120]);
    // load returns a session that has loaded users/1 with the given include. minutes returns the
    // minutes of the entries in a range, and checks that the session needed no further request.
    const load = async (include) => {
      const session = store.openSession();
      await session.load("users/1", { includes: include });
      assert.equal(session.advanced.numberOfRequests, 1);
      return session;
    };
    const minutes = async (session, name, ...range) => {
      const entries = await session.timeSeriesFor("users/1", name).get(...range);
      assert.equal(session.advanced.numberOfRequests, 1);
      return entries.map((e) => (e.timestamp - base) / 60_000);
    };
    const byRange = await load((i) => i.includeTimeSeries("HR", minute(2), minute(4)));
    assert.deepEqual(await minutes(byRange, "HR", minute(2), minute(4)), [2, 3, 4]);
    assert.deepEqual(await minutes(byRange, "HR", minute(3), minute(3)), [3]);
    const byCount = await load((i) => i.includeTimeSeries("HR", "Last", 3));
    assert.deepEqual(await minutes(byCount, "HR", minute(27), null), [27, 28, 29]);
    const byDuration = await load((i) => i.includeTimeSeries("HR", "Last", client.TimeValue.ofMinutes(2)));
    assert.deepEqual(await minutes(byDuration, "HR", minute(27), null), [27, 28, 29]);
    const allSeries = await load((i) => i.includeAllTimeSeries("Last", 1));
    assert.deepEqual(await minutes(allSeries, "HR", minute(29), null), [29]);
    assert.deepEqual(await minutes(allSeries, "B P", minute(3), null), [3]);
    // A second range is merged with the cached one.
    const more = await byRange.timeSeriesFor("users/1", "HR").get(minute(1), minute(6));
    assert.deepEqual(more.map((e) => e.value), [1, 2, 3, 4, 5, 6]);

    // The tag of each entry is a document ID, so includeTags includes watches/1. includeDocument
    // includes users/1.
    const tagged = store.openSession();
    await tagged.timeSeriesFor("users/1", "HR").get(minute(0), minute(1), (i) => i.includeTags().includeDocument());
    assert.equal((await tagged.load("watches/1")).name, "watch");
    await tagged.load("users/1");
    assert.equal(tagged.advanced.numberOfRequests, 1);
  });

  test("operations modify a time series and read several ranges", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    const change = new client.TimeSeriesOperation("HR");
    for (let i = 0; i < 10; i++) change.append(new client.AppendOperation(minute(i), [i], "t"));
    await store.operations.send(new client.TimeSeriesBatchOperation("users/1", change));
    const deletion = new client.TimeSeriesOperation("HR");
    deletion.delete(new client.DeleteOperation(minute(2), minute(3)));
    await store.operations.send(new client.TimeSeriesBatchOperation("users/1", deletion));
    const details = await store.operations.send(new client.GetMultipleTimeSeriesOperation("users/1", [
      { name: "HR", from: minute(0), to: minute(4) }, { name: "HR", from: minute(8), to: null },
    ]));
    assert.deepEqual(details.values.get("HR").map((r) => r.entries.map((e) => e.value)), [[0, 1, 4], [8, 9]]);
    // The arguments after the name are from, to, start and page size.
    const page = await store.operations.send(new client.GetTimeSeriesOperation("users/1", "HR", null, null, 2, 3));
    assert.deepEqual(page.entries.map((e) => e.value), [4, 5, 6]);
    assert.equal(page.totalResults, 8);
  });

  test("an empty page is not cached as the whole series", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    await append(store, "HR", ...Array.from({ length: 5 }, (_, i) => [i, i]));
    const session = store.openSession();
    const series = session.timeSeriesFor("users/1", "HR");
    // The page starts at entry 20, beyond the five entries.
    assert.deepEqual(await series.get(null, null, 20, 10), []);
    assert.deepEqual((await series.get()).map((e) => e.value), [0, 1, 2, 3, 4]);
    // With a page size of 0, the result has no series.
    const { values } = await store.operations.send(new client.GetMultipleTimeSeriesOperation("users/1", [{ name: "HR", from: null, to: null }], 0, 0));
    assert.equal(values.size, 0);
  });

  test("stores rollup entries written by a client", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    const session = store.openSession();
    // A rollup is a series that summarizes another series for each interval. Usually the server
    // computes it by a policy.
    const entry = new client.TypedTimeSeriesRollupEntry(HeartRate, minute(0));
    entry.max.measure = 7;
    session.timeSeriesRollupFor("users/1", "HR", "By6Hours", HeartRate).append(entry);
    await session.saveChanges();
    const [got] = await store.openSession().timeSeriesRollupFor("users/1", "HR", "By6Hours", HeartRate).get();
    assert.equal(got.max.measure, 7);
  });

  test("an incremental time series sums its increments", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    for (const [at, values] of [[0, [1, 2]], [0, [3]], [1, [-4]], [1, [1]]]) {
      const session = store.openSession();
      session.incrementalTimeSeriesFor("users/1", "INC:Likes").increment(minute(at), values);
      await session.saveChanges();
    }
    const entries = await store.openSession().incrementalTimeSeriesFor("users/1", "INC:Likes").get();
    assert.deepEqual(entries.map((e) => e.values), [[4, 2], [-3]]);
    // The last argument requests nodeValues: the amount that each node has contributed.
    const full = await store.operations.send(new client.GetTimeSeriesOperation("users/1", "INC:Likes", null, null, 0, 10, null, true));
    assert.equal(Object.keys(full.entries[0].nodeValues).length, 1);
    const session = store.openSession();
    session.incrementalTimeSeriesFor("users/1", "INC:Likes").delete(minute(0), minute(0));
    await session.saveChanges();
    assert.equal((await store.openSession().incrementalTimeSeriesFor("users/1", "INC:Likes").get()).length, 1);
  });

  test("notifies subscribers of time series changes", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    const changes = store.changes();
    t.after(() => changes.dispose());
    await within(5000, "the connection", changes.ensureConnectedNow());
    const observable = changes.forTimeSeriesOfDocument("users/1", "HR");
    const list = [];
    let wake = () => {};
    const onChange = (c) => { list.push(c); wake(); };
    observable.on("data", onChange);
    await within(5000, "the confirmation", observable.ensureSubscribedNow());
    await append(store, "HR", [0, 1], [1, 2]);
    await append(store, "other", [0, 1]);
    const session = store.openSession();
    session.timeSeriesFor("users/1", "HR").delete();
    await session.saveChanges();
    while (list.length < 2) await within(5000, "two changes", new Promise((resolve) => { wake = resolve; }));
    observable.off("data", onChange);
    assert.deepEqual(list.map((c) => [c.type, c.name, c.documentId, c.collectionName]), [["Put", "HR", "users/1", "Users"], ["Delete", "HR", "users/1", "Users"]]);
    assert.equal(+new Date(list[0].to), +minute(1));
    assert.equal(list[1].from ?? null, null); // the delete of the whole series has no bounds
  });

  test("policies roll up and delete entries", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    const { TimeValue } = client;
    // The raw policy keeps the original entries for 96 hours. Each other policy has a name, the
    // interval that one rollup entry summarizes, and how long its entries are kept. The server
    // sorts the policies by interval.
    const collection = new client.TimeSeriesCollectionConfiguration();
    collection.rawPolicy = new client.RawTimeSeriesPolicy(TimeValue.ofHours(96));
    collection.policies = [
      new client.TimeSeriesPolicy("ByDay", TimeValue.ofDays(1), TimeValue.ofYears(1)), new client.TimeSeriesPolicy("ByHour", TimeValue.ofHours(1), TimeValue.ofDays(60)),
    ];
    const configuration = new client.TimeSeriesConfiguration();
    configuration.collections = new Map([["Users", collection]]);
    configuration.policyCheckFrequencyInMs = 1000;
    const response = await store.maintenance.send(new client.ConfigureTimeSeriesOperation(configuration));
    assert.ok(response.raftCommandIndex > 0);
    const record = await store.maintenance.server.send(new client.GetDatabaseRecordOperation(store.database));
    assert.deepEqual(record.timeSeries.collections.get("Users").policies.map((p) => p.name), ["ByHour", "ByDay"]);

    // Write an entry for every quarter of an hour in the last ten days, with the values 0, 1, 2 and
    // so on.
    const hour = 3_600_000, first = Math.floor(Date.now() / hour) * hour - 10 * 24 * hour;
    const session = store.openSession();
    const rawSeries = session.timeSeriesFor("users/1", "HR");
    for (let i = 0; i < 10 * 24 * 4; i++) rawSeries.append(new Date(first + i * hour / 4), i);
    await session.saveChanges();
    const getStatistics = () => store.operations.send(new client.GetTimeSeriesStatisticsOperation("users/1")).then((s) => s.timeSeries);
    let statistics = await getStatistics();
    const deadline = Date.now() + 10_000;
    // Wait until both rollups exist beside the raw series.
    while (statistics.length < 3 && Date.now() < deadline) statistics = await getStatistics();
    const statisticsByName = Object.fromEntries(statistics.map((s) => [s.name, s]));
    assert.equal(statisticsByName["HR@ByHour"].numberOfEntries, 240);
    const rolled = await store.openSession().timeSeriesFor("users/1", "HR@ByHour").get();
    // The second hour has the values 4 to 7. Its rollup is first, last, minimum, maximum, sum and
    // count.
    assert.deepEqual(rolled[1].values, [4, 7, 4, 7, 22, 4]);
    assert.equal(rolled[1].isRollup, true);
    // Wait until the raw policy has deleted the old entries. At most 384 of the 960 remain.
    while (statisticsByName.HR.numberOfEntries > 400 && Date.now() < deadline) statisticsByName.HR = (await getStatistics()).find((s) => s.name === "HR");
    assert.ok(statisticsByName.HR.numberOfEntries <= 96 * 4, "only raw entries of the last 96 hours may remain");

    await store.timeSeries.removePolicy("Users", "ByDay");
    await store.timeSeries.setPolicy("Users", "By2Days", TimeValue.ofDays(2), TimeValue.ofYears(1));
    await assert.rejects(store.timeSeries.setRawPolicy("Users", TimeValue.ofMinutes(2)), /The policy 'rawpolicy' has a retention time of '2 minutes' but should be aggregated by policy 'ByHour' with the aggregation time frame of 60 minutes/);
  });
});
