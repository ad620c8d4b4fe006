// Tests for cluster-wide transactions: ClusterWide sessions, their atomic guards, and
// compare-exchange values in them.
//
// An atomic guard is a compare-exchange value with the key "rvn-atomic/<document ID>". It records
// the last cluster-wide transaction that wrote the document, so that concurrent transactions
// conflict. An ordinary session writes to a single node, and does not change guards.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";
import { within } from "./server.mjs";

const CLUSTER_WIDE = { transactionMode: "ClusterWide" };

forEachClient((client, newStore) => {
  // listValues returns the compare-exchange values whose keys start with prefix, by key.
  const listValues = (store, prefix) => store.operations.send(new client.GetCompareExchangeValuesOperation({ startWith: prefix }));
  // assertConflict returns true so that it can also serve as the validator of assert.rejects.
  const assertConflict = (error) => {
    assert.equal(error.name, "ClusterTransactionConcurrencyException", error.stack);
    return true;
  };

  test("stores, updates and deletes documents", async (t) => {
    const store = await newStore(t);
    const session = store.openSession(CLUSTER_WIDE);
    const ada = new User({ name: "Ada" });
    await session.store(ada, "users/1");
    await session.store(new User({ name: "Eve" }), "users/2");
    await session.saveChanges();
    assert.match(session.advanced.getChangeVectorFor(ada), /RAFT:\d+-/);
    assert.match(session.advanced.getMetadataFor(ada)["@flags"], /FromClusterTransaction/);
    ada.name = "Ada Lovelace"; // reuse the same session
    await session.saveChanges();

    const next = store.openSession(CLUSTER_WIDE);
    const both = await next.load(["users/1", "users/2"]);
    assert.deepEqual([both["users/1"].name, both["users/2"].name], ["Ada Lovelace", "Eve"]);
    both["users/1"].name = "Countess";
    await next.delete(both["users/2"]);
    await next.saveChanges();
    const ordinary = store.openSession();
    assert.equal((await ordinary.load("users/1")).name, "Countess");
    assert.equal(await ordinary.load("users/2"), null);
    assert.deepEqual(Object.keys(await listValues(store, "rvn-atomic/")), ["rvn-atomic/users/1"]);
  });

  test("rejects the whole transaction if another session changed a document", async (t) => {
    const store = await newStore(t);
    const first = store.openSession(CLUSTER_WIDE);
    await first.store(new User({ name: "a" }), "users/1");
    await first.store(new User({ name: "b" }), "users/2");
    await first.saveChanges();
    const [loser, winner] = [store.openSession(CLUSTER_WIDE), store.openSession(CLUSTER_WIDE)];
    const loaded = await loser.load(["users/1", "users/2"]);
    (await winner.load("users/1")).name = "changed";
    await winner.saveChanges();
    loaded["users/1"].name = "lost";
    await loser.delete(loaded["users/2"]);
    await assert.rejects(loser.saveChanges(), assertConflict);
    const after = await store.openSession().load(["users/1", "users/2"]);
    assert.deepEqual([after["users/1"].name, after["users/2"].name], ["changed", "b"]);
  });

  test("detects a write that an ordinary session made since the load", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "a" }) });
    const clusterSession = store.openSession(CLUSTER_WIDE);
    const user = await clusterSession.load("users/1");
    await save(store, { "users/1": new User({ name: "ordinary" }) });
    user.name = "wide";
    await assert.rejects(clusterSession.saveChanges(), assertConflict);
    assert.equal((await store.openSession().load("users/1")).name, "ordinary");
    const again = store.openSession(CLUSTER_WIDE);
    (await again.load("users/1")).name = "wide";
    await again.saveChanges();
    assert.equal((await store.openSession().load("users/1")).name, "wide");
  });

  test("recreates a deleted document, with and without loading it first", async (t) => {
    const store = await newStore(t);
    const put = async (name, loadFirst) => {
      const session = store.openSession(CLUSTER_WIDE);
      if (loadFirst) assert.equal(await session.load("users/1"), null);
      await session.store(new User({ name }), "users/1");
      await session.saveChanges();
    };
    const remove = async (options) => {
      const session = store.openSession(options);
      await session.delete("users/1");
      await session.saveChanges();
    };
    for (const loadFirst of [false, true]) {
      await put("first", loadFirst);
      await assert.rejects(put("second", false), assertConflict); // the document already exists
      await remove(undefined); // an ordinary delete leaves the guard
      await put("third", loadFirst);
      await remove(CLUSTER_WIDE);
    }
    assert.deepEqual(Object.keys(await listValues(store, "rvn-atomic/")), []);
  });

  test("reserves an e-mail address for one user", async (t) => {
    const store = await newStore(t);
    const register = async (id, email) => {
      const session = store.openSession(CLUSTER_WIDE);
      session.advanced.clusterTransaction.createCompareExchangeValue(`emails/${email}`, id);
      await session.store(new User({ email }), id);
      await session.saveChanges();
    };
    const results = await Promise.allSettled(["users/1", "users/2", "users/3"].map((id) => register(id, "ada@example.com")));
    assert.equal(results.filter((r) => r.status === "fulfilled").length, 1);
    for (const r of results) if (r.status === "rejected") assertConflict(r.reason);
    const reservation = await store.operations.send(new client.GetCompareExchangeValueOperation("emails/ada@example.com"));
    const users = await store.openSession().load(["users/1", "users/2", "users/3"]);
    assert.deepEqual(Object.entries(users).filter(([, u]) => u).map(([id]) => id), [reservation.value]);
  });

  test("reads, changes and deletes compare-exchange values in a session", async (t) => {
    const store = await newStore(t);
    const session = store.openSession(CLUSTER_WIDE);
    for (const [i, value] of [5, "testing", true, false, 0, null].entries()) {
      session.advanced.clusterTransaction.createCompareExchangeValue(`k${i}`, value);
    }
    await session.saveChanges();
    const next = store.openSession(CLUSTER_WIDE);
    const all = await next.advanced.clusterTransaction.getCompareExchangeValues(["k0", "k1", "k2", "k3", "k4", "k5"]);
    assert.deepEqual(Object.values(all).map((v) => v.value ?? null), [5, "testing", true, false, 0, null]);
    const indexBefore = all.k0.index;
    all.k0.value = 6;
    next.advanced.clusterTransaction.deleteCompareExchangeValue(all.k1);
    await next.saveChanges();
    assert.ok(all.k0.index > indexBefore);
    const remaining = await listValues(store, "k");
    assert.equal(remaining.k0.value, 6);
    assert.equal(remaining.k1, undefined);
  });

  test("creates no atomic guards when they are disabled", async (t) => {
    const store = await newStore(t);
    for (const name of ["a", "b"]) {
      const session = store.openSession({ ...CLUSTER_WIDE, disableAtomicDocumentWritesInClusterWideTransaction: true });
      await session.store(new User({ name }), "users/1");
      await session.saveChanges();
    }
    assert.deepEqual(Object.keys(await listValues(store, "")), []);
    assert.equal((await store.openSession().load("users/1")).name, "b");
  });

  test("rejects server-generated IDs and direct changes to atomic guards", async (t) => {
    const store = await newStore(t);
    for (const id of ["company|", "company/"]) {
      const session = store.openSession(CLUSTER_WIDE);
      await session.store(new User({}), id);
      await assert.rejects(session.saveChanges(), (error) => {
        assert.ok(error.message.includes(`Document id ${id} cannot end with '|' or '/' as part of cluster transaction`), error.message);
        assert.equal(error.name, "RavenException");
        return true;
      });
    }
    const session = store.openSession(CLUSTER_WIDE);
    session.advanced.clusterTransaction.createCompareExchangeValue("rvn-atomic/users/2", {});
    await assert.rejects(session.saveChanges(), /You cannot manipulate the atomic guard 'rvn-atomic\/users\/2' via the cluster-wide session/);
  });

  test("creates revisions and sends change notifications", async (t) => {
    const store = await newStore(t);
    const configuration = new client.RevisionsConfiguration();
    configuration.defaultConfig = new client.RevisionsCollectionConfiguration();
    await store.maintenance.send(new client.ConfigureRevisionsOperation(configuration));
    const changes = store.changes();
    t.after(() => changes.dispose());
    await within(5000, "the connection", changes.ensureConnectedNow());
    const watch = changes.forDocument("users/2");
    const notification = new Promise((resolve) => watch.on("data", resolve));
    await within(5000, "the confirmation", watch.ensureSubscribedNow());

    const session = store.openSession(CLUSTER_WIDE);
    const users = ["Ada", "Eve"].map((name) => new User({ name }));
    await session.store(users[0], "users/1");
    await session.store(users[1], "users/2");
    await session.saveChanges();
    const after = store.openSession();
    for (const user of users) {
      const vector = session.advanced.getChangeVectorFor(user);
      assert.equal((await after.advanced.revisions.get(vector)).name, user.name); // one transaction gives each document its own change vector
    }
    assert.equal((await within(5000, "the change", notification)).id, "users/2");
  });

  test("applies a request only once if it is repeated with the same raft-request-id", async (t) => {
    const store = await newStore(t);
    const path = `/databases/${store.database}/bulk_docs?&disableAtomicDocumentWrites=false&raft-request-id=once`;
    const body = { TransactionMode: "ClusterWide", Commands: [{ Type: "PUT", Id: "a", Document: { n: 1 } }] };
    const first = await rawRequest(store.urls[0], path, { method: "POST", body });
    assert.equal(first.status, 201, first.text);
    // If the server applied this request again, it would conflict with the guard that the first
    // request created.
    const second = await rawRequest(store.urls[0], path, { method: "POST", body });
    assert.deepEqual(second.json, first.json);
  });
});
