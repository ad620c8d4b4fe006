// Forms a cluster as the test drivers of the official clients (the harnesses of their own test
// suites) do: with scripts for the admin console. The scripts call the internals of RavenDB.
// Rookery does not run them, but recognizes each statement and emulates its effect; see
// internal/server/api/clusterapi/console.go.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, openStore, rawRequest, save, User } from "./clients.mjs";
import { Server, within } from "./server.mjs";

const CLUSTER_TIMEOUT_MS = 10_000; // the drivers allow 40 s for a whole test

// runScript sends an admin console script directly to the node at url, and returns its result. It
// uses no client, because a client would choose the node itself.
async function runScript(url, text) {
  const { status, json, text: body } = await rawRequest(url, "/admin/console?serverScript=true", { method: "POST", body: { Script: text } });
  assert.equal(status, 200, body);
  return json.Result;
}

// formCluster starts n nodes with the tags A, B and so on, and makes the first node add the others.
async function formCluster(t, n) {
  const nodes = await Promise.all(Array.from({ length: n }, () => Server.start(t, ["--RunInMemory=true", "--Cluster.ElectionTimeoutInMs=3000"])));
  const tags = nodes.map((_, i) => String.fromCharCode(65 + i));
  for (const { url } of nodes) assert.equal(await runScript(url, "return server.ServerStore.LicenseManager.LicenseStatus.Type !== 'Invalid'"), true);
  await runScript(nodes[0].url, `server.ServerStore.EnsureNotPassiveAsync(null, "${tags[0]}").Wait();server.ServerStore.ValidateFixedPort = false;`);
  for (const [i, { url }] of nodes.entries()) {
    if (i === 0) continue;
    await runScript(nodes[0].url, "server.ServerStore.ValidateFixedPort = false;"
      + `server.ServerStore.AddNodeToClusterAsync("${url}", "${tags[i]}", false, false, server.ServerStore.ServerShutdown).Wait();`);
    await runScript(url, "server.ServerStore.WaitForTopology(0, server.ServerStore.ServerShutdown).Wait();");
  }
  return nodes;
}

// createDatabase creates a database with a replica on each of the nodes, and waits until each node
// has applied that command.
async function createDatabase(t, client, nodes, databaseName) {
  const { maintenance } = openStore(t, client, nodes[0].url, databaseName);
  const { raftCommandIndex } = await maintenance.server.send(new client.CreateDatabaseOperation({ databaseName }, nodes.length));
  for (const { url } of nodes) await runScript(url, `server.ServerStore.Cluster.WaitForIndexNotification("${raftCommandIndex}").Wait()`);
}

forEachClient((client) => {
  test("test drivers form a cluster, and write and read on each node", async (t) => {
    const nodes = await within(CLUSTER_TIMEOUT_MS, "the cluster", formCluster(t, 3));
    await createDatabase(t, client, nodes, "Shop");
    for (const [i, { url }] of nodes.entries()) {
      const store = new client.DocumentStore(url, "Shop");
      store.conventions.disableTopologyUpdates = true; // use only this node
      store.initialize();
      t.after(() => store.dispose());
      await save(store, { [`users/${i}`]: new User({ name: `by ${i}` }) });
      assert.equal((await store.openSession().load(`users/${i}`)).name, `by ${i}`);
    }
    for (const { url } of nodes) {
      // Poll until replication has brought the documents of all nodes.
      while ((await rawRequest(url, "/databases/Shop/stats")).json.CountOfDocuments < nodes.length);
    }
  });

  test("an identity advances only once when the client fails over; server.Dispose() stops a node", async (t) => {
    const nodes = await formCluster(t, 3);
    await createDatabase(t, client, nodes, "Shop");
    const store = openStore(t, client, nodes[0].url, "Shop");
    const next = () => store.maintenance.send(new client.NextIdentityForOperation("users|"));
    assert.equal(await next(), 1);
    // This script makes node A, which the client prefers, reject all further requests and give up
    // its leadership.
    await runScript(nodes[0].url, "server.ServerStore.InitializationCompleted.Reset(true); server.ServerStore.Initialized = false; "
      + "var leader = server.ServerStore.Engine.CurrentLeader; if (leader) leader.StepDown();");
    assert.equal(await within(CLUSTER_TIMEOUT_MS, "the next identity", next()), 2);
    await runScript(nodes[1].url, "server.Dispose()");
    assert.equal((await nodes[1].exit()).code, 0);
  });
});
