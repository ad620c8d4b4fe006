// Tests for document expiration and refresh. A background job deletes a document at the time in its
// metadata property @expires, and writes it again at the time in @refresh.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";

// until polls probe until it returns a truthy value, and returns that value. It fails after 20 s.
// The tests use it to wait for the next run of a background job.
async function until(what, probe) {
  const end = Date.now() + 20_000;
  for (;;) {
    const result = await probe();
    if (result) return result;
    assert.ok(Date.now() < end, `${what} did not happen`);
    await new Promise((resolve) => { setTimeout(resolve, 50); });
  }
}

forEachClient((client, newStore) => {
  const storeWithMetadata = async (store, id, key, value) => {
    const session = store.openSession();
    const user = new User({ name: id });
    await session.store(user, id);
    session.advanced.getMetadataFor(user)[key] = value;
    await session.saveChanges();
  };
  // ago returns the time ms milliseconds ago. A negative ms gives a time in the future.
  const ago = (ms) => new Date(Date.now() - ms).toISOString();

  test("deletes expired documents, including those stored before expiration was enabled", async (t) => {
    const store = await newStore(t);
    await storeWithMetadata(store, "users/1", client.CONSTANTS.Documents.Metadata.EXPIRES, ago(1000));
    await storeWithMetadata(store, "users/2", "@expires", ago(-3600_000));
    await save(store, { "users/3": new User({ name: "stays" }) });
    assert.ok(await store.openSession().load("users/1"), "nothing may be deleted before expiration is configured");
    const result = await store.maintenance.send(new client.ConfigureExpirationOperation({ disabled: false, deleteFrequencyInSec: 1 }));
    assert.ok(result.raftCommandIndex > 0);
    await until("the delete", async () => await store.openSession().load("users/1") === null);
    assert.ok(await store.openSession().load("users/2"));
    assert.ok(await store.openSession().load("users/3"));
    await storeWithMetadata(store, "users/2", "@expires", ago(1));
    await until("the second delete", async () => await store.openSession().load("users/2") === null);
    const configured = await rawRequest(store.urls[0], `/databases/${store.database}/expiration/config`);
    assert.equal(configured.json.DeleteFrequencyInSec, 1);
  });

  test("a refresh gives the document a new change vector, and removes @refresh", async (t) => {
    const store = await newStore(t);
    await store.maintenance.send(new client.ConfigureRefreshOperation({ disabled: false, refreshFrequencyInSec: 1 }));
    await storeWithMetadata(store, "users/1", "@refresh", ago(-1500));
    const metadata = async () => {
      const session = store.openSession();
      return session.advanced.getMetadataFor(await session.load("users/1"));
    };
    const before = await metadata();
    assert.ok(before["@refresh"]);
    const after = await until("the refresh", async () => {
      const m = await metadata();
      return m["@refresh"] ? null : m;
    });
    assert.notEqual(after["@change-vector"], before["@change-vector"]);
  });

  test("rejects an @expires value that is not a date", async (t) => {
    const store = await newStore(t);
    await assert.rejects(storeWithMetadata(store, "users/1", "@expires", "tomorrow"), /@expires must be a date/);
  });
});
