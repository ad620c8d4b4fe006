// The official clients administer a cluster and the replicas of a database.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { forEachClient, openStore, rawRequest, save, User } from "./clients.mjs";
import { startCluster, until } from "./nodes.mjs";
import { Server, tempDir } from "./server.mjs";

forEachClient((client) => {
  test("nodes are added, and replicas are added, reordered, moved and deleted", async (t) => {
    const nodes = await Promise.all([0, 1, 2].map(() => Server.start(t)));
    const [a, b, c] = nodes.map(({ url }) => url);
    const store = openStore(t, client, a, "Shop");
    const executor = client.ClusterRequestExecutor.createForSingleNode(a, "Shop", { documentConventions: store.conventions });
    t.after(() => executor.dispose());
    const execute = async (cmd) => { await executor.execute(cmd); return cmd.result; };
    await execute(new client.AddClusterNodeCommand(b, "B"));
    await execute(new client.AddClusterNodeCommand(c));

    const { server } = store.maintenance;
    const topology = async () => (await server.send(new client.GetDatabaseRecordOperation("Shop"))).topology;
    // waitForMembers waits until the database has these members in this order, and every node
    // reports that topology to clients.
    const waitForMembers = async (...tags) => {
      await until(`the members are ${tags}`, async () => JSON.stringify((await topology()).members) === JSON.stringify(tags));
      for (const url of [a, b, c]) {
        await until(`${url} reports the new topology`, async () => JSON.stringify((await rawRequest(url, "/topology?name=Shop")).json.Nodes.map((n) => n.ClusterTag)) === JSON.stringify(tags));
      }
    };
    const created = await server.send(new client.CreateDatabaseOperation({ databaseName: "Shop" }));
    assert.deepEqual(created.topology.members, ["A"]);
    await save(store, { "users/1": new User({ name: "Ada" }) });

    const added = await server.send(new client.AddDatabaseNodeOperation("Shop", "B"));
    assert.deepEqual(added.topology.promotables, ["B"]);
    await waitForMembers("A", "B");
    // Without a tag, the cluster chooses a node that has no replica yet.
    await server.send(new client.AddDatabaseNodeOperation("Shop"));
    await waitForMembers("A", "B", "C");
    await server.send(new client.PromoteDatabaseNodeOperation("Shop", "C")); // succeeds although C is already a member
    await assert.rejects(server.send(new client.AddDatabaseNodeOperation("Shop")), /already exists on all the nodes of the cluster/);

    await server.send(new client.ReorderDatabaseMembersOperation("Shop", ["C", "A", "B"]));
    await waitForMembers("C", "A", "B");
    const twoNodeTopology = { ...await topology(), members: ["B", "C"] };
    // The topology is passed twice, because client 5 reads it from the second argument and client 7
    // from the third.
    const moved = await server.send(new client.ModifyDatabaseTopologyOperation("Shop", twoNodeTopology, twoNodeTopology));
    assert.ok(moved.raftCommandIndex > 0);
    await waitForMembers("B", "C");

    const deleted = await server.send(new client.DeleteDatabasesOperation({ databaseNames: ["Shop"], hardDelete: true, fromNodes: ["B"], timeToWaitForConfirmation: 15000 }));
    assert.deepEqual(deleted.pendingDeletes, []);
    await waitForMembers("C");
    // The client's topology is out of date and has only A, which no longer has a replica. The first
    // load therefore fails, and the second finds the replica on C.
    const load = () => store.openSession().load("users/1");
    assert.equal((await load().catch(load)).name, "Ada");
  });
});

test("a removed node hands over its replica of an encrypted database", async (t) => {
  const masterKey = path.join(tempDir(t), "master.key");
  writeFileSync(masterKey, randomBytes(32), { mode: 0o600 });
  const [a, b] = await startCluster(t, [`--Security.MasterKey.Path=${masterKey}`, "--Security.UnsecuredEncryption.Allowed=true"]);
  const key = randomBytes(32).toString("base64");
  // Give both nodes the encryption key of the new database.
  for (const { url } of [a, b]) await rawRequest(url, "/admin/secrets?name=Shop", { method: "POST", body: key });
  await rawRequest(b.url, "/admin/databases?name=Shop", { method: "PUT", body: { DatabaseName: "Shop", Encrypted: true, Topology: { Members: ["A", "B"] } } });
  // The document is written to B just before B is removed, and must reach A before B's replica is
  // deleted.
  await rawRequest(b.url, "/databases/Shop/docs?id=last", { method: "PUT", body: {} });
  const removed = await rawRequest(a.url, "/admin/cluster/node?nodeTag=B", { method: "DELETE" });
  assert.equal(removed.status, 200, removed.text);
  assert.equal((await rawRequest(a.url, "/databases/Shop/docs?id=last")).status, 200);
});

test("a node with a different election timeout cannot join", async (t) => {
  const [a, b] = await Promise.all([Server.start(t), Server.start(t, ["--RunInMemory=true", "--Cluster.ElectionTimeoutInMs=500"])]);
  assert.match((await rawRequest(a.url, `/admin/cluster/node?url=${b.url}`, { method: "PUT" })).text, /ElectionTimeoutInMs is 300 on node A .* and 500 on the joining node/);
});
