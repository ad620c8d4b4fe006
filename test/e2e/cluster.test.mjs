// The official clients against three nodes: they find them, balance reads, fail over and come home.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

import { forEachClient, raw, save, User } from "./clients.mjs";
import { startCluster, until } from "./nodes.mjs";
import { BINARY } from "./server.mjs";

// answeredBy returns the tag of the node that answers a query of the session.
async function answeredBy(session) {
  let stats;
  await session.query({ collection: "Users" }).noCaching().statistics((s) => { stats = s; }).all();
  return stats.nodeTag;
}

// readers returns the nodes that answer three sessions in a row.
async function readers(store) {
  const tags = new Set();
  for (let i = 0; i < 3; i++) tags.add(await answeredBy(store.openSession()));
  return [...tags].sort().join("");
}

async function saveReplicated(store, id, name, options) {
  const session = store.openSession();
  await session.store(new User({ name }), id);
  session.advanced.waitForReplicationAfterSaveChanges({ timeout: 60_000, throwOnTimeout: true, ...options });
  await session.saveChanges();
}

const nameOn = async (node, id) => (await raw(node.url, `/databases/Shop/docs?id=${id}`)).json?.Results?.[0]?.name;

forEachClient((client) => {
  // The steps share a cluster, and each begins where the one before has ended.
  test("three nodes", async (t) => {
    const nodes = await startCluster(t);
    const [a, b, c] = nodes;
    await raw(a.url, "/admin/databases?name=Shop", { method: "PUT", body: { DatabaseName: "Shop", Topology: { Members: ["A", "B", "C"] } } });
    for (const node of nodes) await until(`${node.tag} has the database`, async () => (await raw(node.url, "/databases/Shop/stats")).status === 200);
    const open = (t, conventions = {}) => {
      const store = new client.DocumentStore(c.url, "Shop");
      Object.assign(store.conventions, conventions);
      t.after(() => store.dispose());
      return store.initialize();
    };
    const store = open(t);
    const users = (session = store.openSession()) => session.query({ collection: "Users" });

    await t.test("finds all nodes from one URL", async () => {
      assert.equal(await readers(store), "A");
      assert.deepEqual(store.getRequestExecutor().getTopologyNodes().map((n) => n.url), nodes.map((n) => n.url));
    });

    await t.test("waits for replicas", async () => {
      await saveReplicated(store, "users/1", "Ada", { majority: true });
      assert.ok([await nameOn(b, "users/1"), await nameOn(c, "users/1")].includes("Ada"));
      await saveReplicated(store, "users/2", "Bob", { replicas: 2 });
      for (const node of nodes) assert.equal(await nameOn(node, "users/2"), "Bob");
    });

    await t.test("waits for indexes", async () => {
      assert.equal(await users().whereEquals("name", "Cy").count(), 0);
      const session = store.openSession();
      await session.store(new User({ name: "Cy" }), "users/3");
      session.advanced.waitForIndexesAfterSaveChanges({ timeout: 60_000, throwOnTimeout: true });
      await session.saveChanges();
      assert.equal(await users().whereEquals("name", "Cy").count(), 1);
    });

    await t.test("RoundRobin", async (t) => {
      assert.equal(await readers(open(t, { readBalanceBehavior: "RoundRobin" })), "ABC");
    });

    await t.test("FastestNode", async (t) => {
      const racing = open(t, { readBalanceBehavior: "FastestNode" });
      const load = async () => assert.equal((await racing.openSession().load("users/1")).name, "Ada");
      await load();
      // Neither client starts its first race by itself: both take their initial mode, 1, for a race that is being set up.
      const executor = racing.getRequestExecutor();
      executor._nodeSelector._state.speedTestMode = 2;
      assert.ok(executor.inSpeedTestPhase());
      await until("a node has won", async () => { await load(); return !executor.inSpeedTestPhase(); });
      assert.equal(await readers(racing), (await executor.getFastestNode()).currentNode.clusterTag);
    });

    await t.test("UseSessionContext", async (t) => {
      let tenant;
      const balanced = open(t, { loadBalanceBehavior: "UseSessionContext", loadBalancerPerSessionContextSelector: () => tenant });
      const used = new Set();
      for (let i = 0; i < 8; i++) {
        tenant = `tenants/${i}`;
        const tag = await readers(balanced);
        const doc = new User({ name: tenant });
        await save(balanced, { [tenant]: doc });
        assert.equal(await nameOn(nodes.find((n) => n.tag === tag), tenant), tenant);
        used.add(tag);
      }
      assert.ok(used.size > 1, "all tenants use one node");
      for (const node of nodes) await until(`${node.tag} has all`, async () => (await raw(node.url, "/databases/Shop/stats")).json.CountOfDocuments === 11);
    });

    await t.test("follows the client configuration of the server", async () => {
      for (const [behavior, want] of [["RoundRobin", "ABC"], ["None", "A"]]) {
        await raw(b.url, "/databases/Shop/admin/configuration/client", { method: "PUT", body: { ReadBalanceBehavior: behavior } });
        await until(`the client follows ${behavior}`, async () => await readers(store) === want);
      }
    });

    await t.test("any node answers 304 for an unchanged document", async () => {
      const path = "/databases/Shop/docs?id=users/1";
      const headers = { "If-None-Match": (await raw(a.url, path)).headers.get("etag") };
      for (const node of nodes) assert.equal((await raw(node.url, path, { headers })).status, 304);
    });

    await t.test("fails over, and its cache hides no change", async (t) => {
      const seen = async () => [
        (await store.openSession().load("users/1")).name,
        (await store.openSession().load("users/2")).name,
        (await store.openSession().advanced.lazily.load("users/2").getValue()).name,
        (await users().all()).find((u) => u.id === "users/2").name,
      ];
      assert.deepEqual(await seen(), ["Ada", "Bob", "Bob", "Bob"]);
      await a.kill();
      await saveReplicated(open(t), "users/2", "Bea", { majority: true });
      assert.deepEqual(await seen(), ["Ada", "Bea", "Bea", "Bea"]);
      assert.equal(await readers(store), "B");
    });

    await t.test("times out waiting for a replica that is down, and keeps the write", async () => {
      await assert.rejects(saveReplicated(store, "users/4", "Di", { replicas: 2, timeout: 100 }), /could not verify that/i);
      await until("C has it", async () => await nameOn(c, "users/4") === "Di");
    });

    await t.test("goes on with one node, also after its restart", async () => {
      await b.kill();
      await save(store, { "users/5": new User({ name: "Eve", age: 5, left: true }) });
      await c.kill();
      await c.start();
      const refusal = assert.rejects(open(t).operations.send(new client.PutCompareExchangeValueOperation("k", 1, 0)), /nodes A, B are unreachable/);
      const session = store.openSession();
      const fay = new User({ name: "Fay", age: 6, city: "Ulm" });
      await session.store(fay);
      session.advanced.patch("users/1", "age", 36);
      await session.saveChanges();
      assert.match(fay.id, /-C[A-Z]{8}$/); // without a majority, the range has a tag of its own
      assert.equal(await users().whereGreaterThan("age", 0).count(), 3);

      const streaming = store.openSession();
      const streamed = [];
      for await (const row of await streaming.advanced.stream(users(streaming).whereEquals("age", 6))) streamed.push(row.id);
      assert.deepEqual(streamed, [fay.id]);
      for (const form of ["ndjson", "table"]) {
        const { stdout, stderr } = await promisify(execFile)(BINARY, ["query", `${c.url}/Shop`, "from Users where age = 6", "-o", form]);
        assert.match(stdout, /Fay/);
        assert.match(stderr, /^warning: .* by a scan/m);
      }
      for (const operation of [
        new client.PatchByQueryOperation("from Users where city = 'Ulm' update { this.name = 'Flo' }"),
        new client.DeleteByQueryOperation("from Users where left = true"),
      ]) await (await store.operations.send(operation)).waitForCompletion();
      assert.deepEqual([await nameOn(c, fay.id), await nameOn(c, "users/5")], ["Flo", undefined]);
      await refusal;
    });

    await t.test("the nodes converge, and the client comes home", async () => {
      const documents = async (node) => JSON.stringify((await raw(node.url, "/databases/Shop/docs?startsWith=users/")).json.Results);
      const want = await documents(c);
      await a.start();
      await b.start();
      for (const node of nodes) await until(`${node.tag} has caught up`, async () => await documents(node) === want);
      await until("the client is back on A", async () => await readers(store) === "A");
    });
  });
});
