// Tests the official clients against three nodes: discovery, read balancing, failover and failback.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";
import { startCluster, until } from "./nodes.mjs";
import { BINARY } from "./server.mjs";

// respondingNode returns the tag of the node that serves a query in the session.
async function respondingNode(session) {
  let stats;
  await session.query({ collection: "Users" }).noCaching().statistics((s) => { stats = s; }).all();
  return stats.nodeTag;
}

// readNodeTags returns the sorted, concatenated tags of the nodes that serve the reads of three
// consecutive sessions: "A" if node A serves all of them, "ABC" if each node serves one.
async function readNodeTags(store) {
  const tags = new Set();
  for (let i = 0; i < 3; i++) tags.add(await respondingNode(store.openSession()));
  return [...tags].sort().join("");
}

// saveReplicated stores a user, and waits until it is replicated as options requires: to a
// majority, or to a number of other replicas.
async function saveReplicated(store, id, name, options) {
  const session = store.openSession();
  await session.store(new User({ name }), id);
  session.advanced.waitForReplicationAfterSaveChanges({ timeout: 60_000, throwOnTimeout: true, ...options });
  await session.saveChanges();
}

// loadName reads the name of a user directly from one node. It returns undefined if the node does
// not have the document.
const loadName = async (node, id) => (await rawRequest(node.url, `/databases/Shop/docs?id=${id}`)).json?.Results?.[0]?.name;

forEachClient((client) => {
  // The subtests share one cluster, and each depends on the state left by the previous one.
  test("three nodes", async (t) => {
    const nodes = await startCluster(t);
    const [a, b, c] = nodes;
    await rawRequest(a.url, "/admin/databases?name=Shop", { method: "PUT", body: { DatabaseName: "Shop", Topology: { Members: ["A", "B", "C"] } } });
    for (const node of nodes) await until(`${node.tag} has the database`, async () => (await rawRequest(node.url, "/databases/Shop/stats")).status === 200);
    // openShop opens a store that initially knows only node C. The client still prefers node A,
    // because A is the first node in the database's topology.
    const openShop = (t, conventions = {}) => {
      const store = new client.DocumentStore(c.url, "Shop");
      Object.assign(store.conventions, conventions);
      t.after(() => store.dispose());
      return store.initialize();
    };
    const store = openShop(t);
    const users = (session = store.openSession()) => session.query({ collection: "Users" });

    await t.test("finds all nodes from one URL", async () => {
      assert.equal(await readNodeTags(store), "A");
      assert.deepEqual(store.getRequestExecutor().getTopologyNodes().map((n) => n.url), nodes.map((n) => n.url));
    });

    await t.test("waits for replicas", async () => {
      await saveReplicated(store, "users/1", "Ada", { majority: true });
      assert.ok([await loadName(b, "users/1"), await loadName(c, "users/1")].includes("Ada"));
      await saveReplicated(store, "users/2", "Bob", { replicas: 2 });
      for (const node of nodes) assert.equal(await loadName(node, "users/2"), "Bob");
    });

    await t.test("waits for indexes", async () => {
      assert.equal(await users().whereEquals("name", "Cy").count(), 0);
      const session = store.openSession();
      await session.store(new User({ name: "Cy" }), "users/3");
      session.advanced.waitForIndexesAfterSaveChanges({ timeout: 60_000, throwOnTimeout: true });
      await session.saveChanges();
      assert.equal(await users().whereEquals("name", "Cy").count(), 1);
    });

    await t.test("RoundRobin spreads reads over all nodes", async (t) => {
      assert.equal(await readNodeTags(openShop(t, { readBalanceBehavior: "RoundRobin" })), "ABC");
    });

    await t.test("FastestNode reads from the winner of the speed test", async (t) => {
      const fastestNodeStore = openShop(t, { readBalanceBehavior: "FastestNode" });
      const load = async () => assert.equal((await fastestNodeStore.openSession().load("users/1")).name, "Ada");
      await load();
      // In a speed test, the client sends its reads to all nodes to find the fastest one. Neither
      // client starts its first speed test automatically: both treat their initial speedTestMode,
      // 1, as a speed test that is being set up. The value 2 means that a speed test is running.
      const executor = fastestNodeStore.getRequestExecutor();
      executor._nodeSelector._state.speedTestMode = 2;
      assert.ok(executor.inSpeedTestPhase());
      await until("a node has won", async () => { await load(); return !executor.inSpeedTestPhase(); });
      assert.equal(await readNodeTags(fastestNodeStore), (await executor.getFastestNode()).currentNode.clusterTag);
    });

    await t.test("UseSessionContext sends the reads and writes of a tenant to one node", async (t) => {
      let tenant;
      const balanced = openShop(t, { loadBalanceBehavior: "UseSessionContext", loadBalancerPerSessionContextSelector: () => tenant });
      const usedTags = new Set();
      for (let i = 0; i < 8; i++) {
        tenant = `tenants/${i}`;
        const tag = await readNodeTags(balanced);
        const doc = new User({ name: tenant });
        await save(balanced, { [tenant]: doc });
        assert.equal(await loadName(nodes.find((n) => n.tag === tag), tenant), tenant);
        usedTags.add(tag);
      }
      assert.ok(usedTags.size > 1, "the tenants must be spread over more than one node");
      // There are three users and eight tenants.
      for (const node of nodes) await until(`${node.tag} has all documents`, async () => (await rawRequest(node.url, "/databases/Shop/stats")).json.CountOfDocuments === 11);
    });

    await t.test("follows the client configuration of the server", async () => {
      for (const [behavior, want] of [["RoundRobin", "ABC"], ["None", "A"]]) {
        await rawRequest(b.url, "/databases/Shop/admin/configuration/client", { method: "PUT", body: { ReadBalanceBehavior: behavior } });
        await until(`the client follows ${behavior}`, async () => await readNodeTags(store) === want);
      }
    });

    await t.test("every node returns 304 for an unchanged document", async () => {
      const path = "/databases/Shop/docs?id=users/1";
      const headers = { "If-None-Match": (await rawRequest(a.url, path)).headers.get("etag") };
      for (const node of nodes) assert.equal((await rawRequest(node.url, path, { headers })).status, 304);
    });

    await t.test("fails over without returning stale cached data", async (t) => {
      const readNames = async () => [
        (await store.openSession().load("users/1")).name,
        (await store.openSession().load("users/2")).name,
        (await store.openSession().advanced.lazily.load("users/2").getValue()).name,
        (await users().all()).find((u) => u.id === "users/2").name,
      ];
      assert.deepEqual(await readNames(), ["Ada", "Bob", "Bob", "Bob"]);
      await a.kill();
      await saveReplicated(openShop(t), "users/2", "Bea", { majority: true });
      assert.deepEqual(await readNames(), ["Ada", "Bea", "Bea", "Bea"]);
      assert.equal(await readNodeTags(store), "B");
    });

    await t.test("times out waiting for a replica that is down, and keeps the write", async () => {
      await assert.rejects(saveReplicated(store, "users/4", "Di", { replicas: 2, timeout: 100 }), /could not verify that/i);
      await until("C has the document", async () => await loadName(c, "users/4") === "Di");
    });

    await t.test("without a majority, one node serves writes and queries even after a restart, but refuses cluster commands", async () => {
      // Node A is still down, so only C remains. The field left of users/5 is for the delete by
      // query below.
      await b.kill();
      await save(store, { "users/5": new User({ name: "Eve", age: 5, left: true }) });
      await c.kill();
      await c.start();
      // A compare-exchange value needs a majority. The refusal is awaited at the end, so that the
      // other checks run in the meantime.
      const refusal = assert.rejects(openShop(t).operations.send(new client.PutCompareExchangeValueOperation("k", 1, 0)), /nodes A, B are unreachable/);
      const session = store.openSession();
      const fay = new User({ name: "Fay", age: 6, city: "Ulm" });
      await session.store(fay);
      session.advanced.patch("users/1", "age", 36);
      await session.saveChanges();
      // The client generates IDs from a HiLo range, a range of numbers that it gets from a node.
      // Without a majority, node C adds eight random letters to its tag to keep the IDs unique.
      assert.match(fay.id, /-C[A-Z]{8}$/);
      assert.equal(await users().whereGreaterThan("age", 0).count(), 3);

      const streaming = store.openSession();
      const streamed = [];
      for await (const row of await streaming.advanced.stream(users(streaming).whereEquals("age", 6))) streamed.push(row.id);
      assert.deepEqual(streamed, [fay.id]);
      // The node cannot propose an auto-index, so it scans the collection. The CLI warns of that in
      // each output format.
      for (const format of ["ndjson", "table"]) {
        const { stdout, stderr } = await promisify(execFile)(BINARY, ["query", `${c.url}/Shop`, "from Users where age = 6", "-o", format]);
        assert.match(stdout, /Fay/);
        assert.match(stderr, /^warning: .* by a scan/m);
      }
      for (const operation of [
        new client.PatchByQueryOperation("from Users where city = 'Ulm' update { this.name = 'Flo' }"),
        new client.DeleteByQueryOperation("from Users where left = true"),
      ]) await (await store.operations.send(operation)).waitForCompletion();
      assert.deepEqual([await loadName(c, fay.id), await loadName(c, "users/5")], ["Flo", undefined]);
      await refusal;
    });

    await t.test("the nodes converge, and the client fails back to the preferred node", async () => {
      const documents = async (node) => JSON.stringify((await rawRequest(node.url, "/databases/Shop/docs?startsWith=users/")).json.Results);
      const want = await documents(c);
      await a.start();
      await b.start();
      for (const node of nodes) await until(`${node.tag} has caught up`, async () => await documents(node) === want);
      await until("the client is back on A", async () => await readNodeTags(store) === "A");
    });
  });
});
