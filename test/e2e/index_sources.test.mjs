// Tests for indexes over counters, time series and compare-exchange values, and for the documents
// that map-reduce indexes output.

import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";

import { forEachClient, Order, save, User } from "./clients.mjs";
import { within } from "./server.mjs";

forEachClient((client, newStore) => {
  // queryFields returns the given fields of all results of the index that IndexClass defines, as
  // one array for each result, ordered by the first field.
  const queryFields = async (store, IndexClass, ...fields) => {
    const query = store.openSession().query({ indexName: new IndexClass().getIndexName() }).waitForNonStaleResults(20_000);
    const found = await query.selectFields(fields, User).orderBy(fields[0]).all();
    return found.map((row) => fields.map((f) => row[f]));
  };

  test("indexes counters", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }), "users/2": new User({ name: "Bo" }) });
    const increment = async (id, name, delta) => {
      const session = store.openSession();
      session.countersFor(id).increment(name, delta);
      await session.saveChanges();
    };
    await increment("users/1", "likes", 3);
    await increment("users/1", "visits", 100);
    await increment("users/2", "Likes", 5);

    class Likes extends client.AbstractRawJavaScriptCountersIndexCreationTask {
      constructor() {
        super();
        this.maps.add("counters.map('Users', 'likes', c => ({ user: c.DocumentId, name: c.Name, value: c.Value, who: load(c.DocumentId, 'Users').name }))");
      }
    }
    class Totals extends client.AbstractCsharpCountersIndexCreationTask {
      constructor() {
        super();
        this.map = "from c in counters.Users select new { name = c.Name.ToLower(), total = c.Value }";
        this._reduce = "from r in results group r by r.name into g select new { name = g.Key, total = g.Sum(x => x.total) }";
      }
    }
    await new Likes().execute(store);
    await new Totals().execute(store);
    assert.deepEqual(await queryFields(store, Likes, "user", "name", "value", "who"), [["users/1", "likes", 3, "Ada"], ["users/2", "Likes", 5, "Bo"]]);
    assert.deepEqual(await queryFields(store, Totals, "name", "total"), [["likes", 8], ["visits", 100]]);

    await increment("users/1", "likes", 4);
    await save(store, { "users/2": new User({ name: "Cy" }) });
    assert.deepEqual(await queryFields(store, Likes, "user", "value", "who"), [["users/1", 7, "Ada"], ["users/2", 5, "Cy"]]);
    const session = store.openSession();
    await session.delete("users/2");
    await session.saveChanges();
    assert.deepEqual(await queryFields(store, Totals, "name", "total"), [["likes", 7], ["visits", 100]]);

    // Without a projection, a counters index returns its index entries.
    const likes = await store.openSession().query({ indexName: "Likes" }).whereGreaterThan("value", 6).all();
    assert.deepEqual(likes.map(({ user, name, value, who }) => [user, name, value, who]), [["users/1", "likes", 7, "Ada"]]);
  });

  test("indexes time series", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    // append adds an entry at an hour counted from the start of March 8, 2024. Hour 30 is 06:00 on
    // March 9.
    const append = async (hour, value, tag) => {
      const session = store.openSession();
      session.timeSeriesFor("users/1", "HeartRate").append(new Date(Date.UTC(2024, 2, 8, hour)), value, tag);
      await session.saveChanges();
    };
    await append(1, 60, "watches/a");
    await append(2, 70, "watches/b");
    await append(30, 80);

    class Beats extends client.AbstractRawJavaScriptTimeSeriesIndexCreationTask {
      constructor() {
        super();
        this.maps.add("timeSeries.map('Users', 'HeartRate', s => s.Entries.map(e => ({ beat: e.Value, day: e.Timestamp.getUTCDate(), user: s.DocumentId, tag: e.Tag })))");
      }
    }
    class Days extends client.AbstractCsharpTimeSeriesIndexCreationTask {
      constructor() {
        super();
        this.map = "from s in timeSeries.Users.HeartRate from e in s.Entries select new { day = e.Timestamp.Date, sum = e.Values[0], count = 1 }";
        this._reduce = "from r in results group r by r.day into g select new { day = g.Key, sum = g.Sum(x => x.sum), count = g.Sum(x => x.count) }";
      }
    }
    await new Beats().execute(store);
    await new Days().execute(store);
    assert.deepEqual(await queryFields(store, Beats, "beat", "day", "user", "tag"), [[60, 8, "users/1", "watches/a"], [70, 8, "users/1", "watches/b"], [80, 9, "users/1", null]]);
    const days = async () => (await queryFields(store, Days, "day", "sum", "count")).map(([day, ...rest]) => [`${day}`.slice(0, 10), ...rest]);
    assert.deepEqual(await days(), [["2024-03-08", 130, 2], ["2024-03-09", 80, 1]]);

    await append(3, 90);
    const session = store.openSession();
    session.timeSeriesFor("users/1", "HeartRate").deleteAt(new Date(Date.UTC(2024, 2, 9, 6)));
    await session.saveChanges();
    assert.deepEqual(await days(), [["2024-03-08", 220, 3]]);
    assert.deepEqual((await queryFields(store, Beats, "beat")).flat(), [60, 70, 90]);
  });

  test("indexes compare-exchange values", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada", city: "cities/1" }), "users/2": new User({ name: "Bo", city: "cities/2" }) });
    let valueIndex = 0; // the version of the compare-exchange value, which each change must pass
    const put = async (value) => {
      const result = await store.operations.send(new client.PutCompareExchangeValueOperation("cities/1", value, valueIndex));
      assert.ok(result.successful);
      valueIndex = result.index;
    };
    await put({ name: "Ulm" });
    class Cities extends client.AbstractJavaScriptIndexCreationTask {
      constructor() {
        super();
        const { cmpxchg } = this.mapUtils();
        this.map("Users", (u) => {
          const city = cmpxchg(u.city);
          return { city: city ? city.name : "nowhere" };
        });
      }
    }
    // Texts indexes the same city as Cities, but is defined by C# source text. It has no default
    // for a missing value.
    class Texts extends client.AbstractCsharpIndexCreationTask {
      constructor() {
        super();
        this.map = "from u in docs.Users select new { city = LoadCompareExchangeValue(u.city).name }";
      }
    }
    await new Cities().execute(store);
    await new Texts().execute(store);
    const names = async (indexName, city) => {
      const users = await store.openSession().query({ indexName }).waitForNonStaleResults(20_000).whereEquals("city", city).all();
      return users.map((u) => u.name);
    };
    const namesFromBothIndexes = async (city) => [await names("Cities", city), await names("Texts", city)];
    assert.deepEqual(await namesFromBothIndexes("Ulm"), [["Ada"], ["Ada"]]);
    assert.deepEqual(await names("Cities", "nowhere"), ["Bo"]);
    await put({ name: "Graz" });
    assert.deepEqual(await namesFromBothIndexes("Ulm"), [[], []]);
    assert.deepEqual(await namesFromBothIndexes("Graz"), [["Ada"], ["Ada"]]);
    await store.operations.send(new client.DeleteCompareExchangeValueOperation("cities/1", valueIndex));
    assert.deepEqual(await namesFromBothIndexes("Graz"), [[], []]);
    assert.deepEqual((await names("Cities", "nowhere")).sort(), ["Ada", "Bo"]);
  });

  test("outputs reduce results as documents, with reference documents that list them", async (t) => {
    const store = await newStore(t);
    await save(store, { "orders/1": new Order({ day: "2024-03-08", total: 3 }), "orders/2": new Order({ day: "2024-03-09", total: 4 }), "orders/3": new Order({ day: "2024-04-01", total: 5 }) });
    class Days extends client.AbstractCsharpIndexCreationTask {
      constructor() {
        super();
        this.map = "from o in docs.Orders select new { o.day, o.total }";
        this.reduce = "from r in results group r by r.day into g select new { day = g.Key, total = g.Sum(x => x.total) }";
        this.outputReduceToCollection = "Days";
        this.patternForOutputReduceToCollectionReferences = "months/{day:yyyy-MM}";
      }
    }
    await new Days().execute(store);
    // The index writes a document for each day, and a reference document for each month, whose
    // ReduceOutputs lists the IDs of the month's days. totals returns the sorted totals of those
    // days, or null if the reference document does not exist.
    const totals = async (referenceId) => {
      const session = store.openSession();
      const reference = await session.include("ReduceOutputs").load(referenceId);
      if (!reference) return null;
      const days = Object.values(await session.load(reference.ReduceOutputs));
      return days.map((d) => d.total).sort();
    };
    // Output documents are written shortly after the reduce results, so the only way to wait for
    // them is to poll.
    const waitForTotals = (want) => within(20_000, `totals ${want}`, (async () => {
      while (!isDeepStrictEqual([await totals("months/2024-03"), await totals("months/2024-04")], want));
    })());
    await waitForTotals([[3, 4], [5]]);
    await save(store, { "orders/3": new Order({ day: "2024-03-09", total: 5 }) });
    await waitForTotals([[3, 9], null]);
  });
});
