// Tests for patches: session methods such as increment and patch, patch operations, and failing
// scripts.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";

forEachClient((client, newStore) => {
  // patchRequest returns a patch whose script can read the optional values as args.
  const patchRequest = (script, values) => Object.assign(client.PatchRequest.forScript(script), values && { values });
  const load = (store, id) => store.openSession().load(id);

  test("a session applies several patches to one document in one request", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada", stuff: [1, 2, 3], age: 30, address: { city: "Riga" } }) });
    const session = store.openSession();
    session.advanced.patch("users/1", "name", "Eve");
    session.advanced.patch("users/1", "address.city", "Oslo");
    session.advanced.patch("users/1", "born", { year: 1815 });
    session.advanced.increment("users/1", "age", 2);
    session.advanced.increment("users/1", "visits", 5);
    session.advanced.patchArray("users/1", "stuff", (list) => list.push(4, 5));
    session.advanced.patchArray("users/1", "stuff", (list) => list.removeAt(0));
    await session.saveChanges();
    const user = await load(store, "users/1");
    assert.deepEqual(
      { name: user.name, address: user.address, born: user.born, age: user.age, visits: user.visits, stuff: user.stuff },
      { name: "Eve", address: { city: "Oslo" }, born: { year: 1815 }, age: 32, visits: 5, stuff: [2, 3, 4, 5] });
  });

  test("an operation applies a JSON Patch whole or not at all", { skip: !client.JsonPatchDocumentOperation }, async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada", stuff: [1] }) });
    const send = (id, patch) => store.operations.send(new client.JsonPatchDocumentOperation(id, patch));
    const result = await send("users/1", new client.JsonPatchDocument().replace("/name", "Eve").add("/stuff/-", 2));
    assert.deepEqual([result.status, result.collection, result.modifiedDocument.stuff], ["Patched", "Users", [1, 2]]);
    await assert.rejects(send("users/1", new client.JsonPatchDocument().replace("/name", "Joy").test("/stuff/0", 7)));
    assert.equal((await load(store, "users/1")).name, "Eve");
    assert.equal((await send("users/2", new client.JsonPatchDocument().add("/name", "Joy"))).status, "DocumentDoesNotExist");
  });

  // Only the newer client has these options.
  test("a patch or delete by query waits for indexes on request", { skip: !client.JsonPatchDocumentOperation }, async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ age: 1 }), "users/2": new User({ age: 2 }) });
    const index = Object.assign(new client.IndexDefinition(), { name: "Ages", maps: new Set(["from u in docs.Users select new { u.age }"]) });
    await store.maintenance.send(new client.PutIndexesOperation(index));
    const run = async (Operation, query, waitForIndexesTimeout) => {
      const indexPatchOptions = { waitForIndexesTimeout, throwOnTimeoutInWaitForIndexes: true, waitForSpecificIndexes: ["Ages"] };
      await (await store.operations.send(new Operation(Object.assign(new client.IndexQuery(), { query }), { indexPatchOptions }))).waitForCompletion();
    };
    await run(client.PatchByQueryOperation, "from Users update { this.age = 7; }", 60_000);
    assert.equal(await store.openSession().query({ indexName: "Ages" }).whereEquals("age", 7).count(), 2);
    await store.maintenance.send(new client.StopIndexingOperation());
    await assert.rejects(run(client.DeleteByQueryOperation, "from Users", 1), /the documents were changed, but could not verify.*Ages/);
  });

  test("a session checks the documents that it has only read", { skip: !client.JsonPatchDocumentOperation }, async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    const copyName = async (id, beforeSave) => {
      const session = store.openSession({ optimisticConcurrencyMode: "WritesAndReads" });
      const copy = new User({ name: (await session.load("users/1")).name });
      await session.store(copy, id);
      await beforeSave?.();
      await session.saveChanges();
      assert.ok(session.advanced.getChangeVectorFor(copy));
    };
    await copyName("users/2");
    await assert.rejects(copyName("users/3", () => save(store, { "users/1": new User({ name: "Eve" }) })), { name: "ConcurrencyException" });
    assert.deepEqual([(await load(store, "users/2")).name, await load(store, "users/3")], ["Ada", null]);
  });

  test("a patch refreshes the entity that the session has loaded", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada", age: 30 }) });
    const session = store.openSession();
    const user = await session.load("users/1");
    session.advanced.increment(user, "age", 1);
    await session.saveChanges();
    assert.equal(user.age, 31);
    user.name = "Eve"; // saved with the change vector that the patch returned
    session.advanced.useOptimisticConcurrency = true;
    await session.saveChanges();
    assert.deepEqual([(await load(store, "users/1")).name, (await load(store, "users/1")).age], ["Eve", 31]);
  });

  test("addOrPatch and its variants create a missing document", async (t) => {
    const store = await newStore(t);
    const inSession = async (act) => {
      const session = store.openSession();
      act(session.advanced);
      await session.saveChanges();
    };
    // Each loop runs the same call twice: the first run creates the document, and the second
    // patches it.
    for (const want of ["first", "second"]) {
      await inSession((s) => s.addOrPatch("users/1", new User({ name: "first" }), "name", "second"));
      assert.equal((await load(store, "users/1")).name, want);
    }
    for (const want of [1, 4]) {
      await inSession((s) => s.addOrIncrement("users/2", new User({ count: 1 }), "count", 3));
      assert.equal((await load(store, "users/2")).count, want);
    }
    for (const want of [["a"], ["a", "b"]]) {
      await inSession((s) => s.addOrPatchArray("users/3", new User({ list: ["a"] }), "list", (list) => list.push("b")));
      assert.deepEqual((await load(store, "users/3")).list, want);
    }
  });

  test("a patch operation returns its status", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    // The arguments are those of PatchOperation: the document ID, the expected change vector, the
    // patch, the patch for a missing document, and whether a wrong change vector skips the patch
    // instead of failing it.
    const status = async (...args) => (await store.operations.send(new client.PatchOperation(...args))).status;
    for (const want of ["Patched", "NotModified"]) {
      const result = await store.operations.send(new client.PatchOperation("users/1", null, patchRequest("this.name = args.name", { name: "Eve" })), undefined, User);
      assert.equal(result.status, want);
      assert.equal(result.document.name, "Eve");
    }
    assert.equal(await status("users/9", null, patchRequest("this.name = 1")), "DocumentDoesNotExist");
    assert.equal(await status("users/9", null, patchRequest("this.name = 1"), patchRequest("this.name = 2")), "Created");
    assert.equal((await load(store, "users/9")).name, 2);
    const stale = new client.PatchOperation("users/1", "A:1-nobody", patchRequest("this.name = 1"));
    await assert.rejects(store.operations.send(stale), { name: "ConcurrencyException" });
    assert.equal(await status("users/1", "A:1-nobody", patchRequest("this.name = 1"), null, true), "Skipped");
  });

  test("a batch patch applies to all documents or to none", async (t) => {
    const store = await newStore(t);
    const ids = ["users/1", "users/2", "users/3", "users/4"];
    await save(store, Object.fromEntries(ids.map((id) => [id, new User({ name: id })])));
    const names = () => Promise.all(ids.map(async (id) => (await load(store, id)).name));
    const patchAll = async (targets) => {
      const session = store.openSession();
      session.advanced.defer(new client.BatchPatchCommandData(patchRequest("this.name = args.name", { name: "x" }), null, ...targets));
      await session.saveChanges();
    };
    await assert.rejects(patchAll([{ id: ids[0], changeVector: "invalidCV" }, { id: ids[1], changeVector: null }]), { name: "ConcurrencyException" });
    assert.deepEqual(await names(), ids);
    await patchAll(ids);
    assert.deepEqual(await names(), ["x", "x", "x", "x"]);
  });

  test("reports script errors, and leaves the document unchanged", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    for (const [script, pattern] of [
      ["throw 5", /script: 5/],
      ["this.name = = 1", /line 1, column 13/],
      ["let x;\nx.y.z = 1", /line 2.*TypeError/],
      ["while (true) {}", /over the limit on steps/],
    ]) {
      const operation = store.operations.send(new client.PatchOperation("users/1", null, patchRequest(script)));
      await assert.rejects(operation, (error) => error.name === "JavaScriptException" && pattern.test(error.message), script);
    }
    assert.equal((await load(store, "users/1")).name, "Ada");
  });

  test("preserves numbers that a double cannot represent", async (t) => {
    const store = await newStore(t);
    const path = `/databases/${store.database}/docs?id=n`;
    await rawRequest(store.urls[0], path, { method: "PUT", body: `{"n":9007199254740993,"d":0.12345678901234567890123,"l":[1.50]}` });
    const session = store.openSession();
    session.advanced.increment("n", "count", 1);
    session.advanced.patchArray("n", "l", (list) => list.push(2));
    await session.saveChanges();
    assert.match((await rawRequest(store.urls[0], path)).text, /"n":9007199254740993,"d":0\.12345678901234567890123,"l":\[1\.50,2\],"count":1/);
  });
});
