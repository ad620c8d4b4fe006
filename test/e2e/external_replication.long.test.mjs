// Slow tests for replication between clusters, for which two databases of one server stand in. The
// tests wait for a reconnect, or for a secured server to generate its keys. A sink connects to a
// hub, which never connects to the sink.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import https from "node:https";
import path from "node:path";
import { json } from "node:stream/consumers";
import { test } from "node:test";

import { forEachClient, save, User } from "./clients.mjs";
import { waitForDocument, putConnectionString, load, LOOPBACK_ONLY_ARGS } from "./external_replication.mjs";
import { until } from "./nodes.mjs";
import { Server, tempDir } from "./server.mjs";

const user = (name) => new User({ name });

forEachClient((client, newStore) => {
  const newStorePair = async (t) => {
    const { url } = await Server.start(t, ["--RunInMemory=true", ...LOOPBACK_ONLY_ARGS]);
    return [await newStore(t, url), await newStore(t, url)];
  };
  // waitForSinkError waits until the task named "sink" reports an error that contains text.
  const waitForSinkError = (store, text) => until(`the sink reports ${text}`, async () =>
    (await store.maintenance.send(new client.GetOngoingTaskInfoOperation("sink", "PullReplicationAsSink"))).error?.includes(text));

  test("a conflict remains if the destination does not resolve conflicts", async (t) => {
    const [source, copy] = await newStorePair(t);
    // The destination gets no resolution scripts, and resolveToLatest is turned off.
    await copy.maintenance.server.send(new client.ModifyConflictSolverOperation(copy.database, {}, false));
    await save(source, { "users/1": user("Ada") });
    await save(copy, { "users/1": user("Eve") });
    // Documents are replicated in the order of their writes, so users/1 has arrived once the marker
    // has.
    await save(source, { marker: user("") });
    await putConnectionString(client, source, "copy", copy);
    await source.maintenance.send(new client.UpdateExternalReplicationOperation({ connectionStringName: "copy" }));
    await waitForDocument(copy, "marker");
    await assert.rejects(() => load(copy, "users/1"), { name: "DocumentConflictException" });
  });

  test("a hub is disabled, delayed and deleted while its sink is connected", async (t) => {
    const [hub, sink] = await newStorePair(t);
    const putHub = (options) => hub.maintenance.send(new client.PutPullReplicationAsHubOperation({ name: "stores", ...options }));
    const { taskId } = await putHub();
    await putConnectionString(client, sink, "hub", hub);
    // hubDefinitionName is the older name of hubName.
    await sink.maintenance.send(new client.UpdatePullReplicationAsSinkOperation({ name: "sink", connectionStringName: "hub", hubDefinitionName: "stores" }));
    await save(hub, { "users/1": user("Ada") });
    await waitForDocument(sink, "users/1");

    await putHub({ taskId, disabled: true });
    await save(hub, { "users/2": user("Eve") });
    await waitForSinkError(sink, "is disabled");
    // Enable the hub again, with a delay of one day: the sink reconnects, but does not get users/2.
    await putHub({ taskId, delayReplicationFor: "1.00:00:00" });
    await until("the sink has reconnected", async () => (await hub.maintenance.send(new client.GetPullReplicationHubTasksInfoOperation(taskId))).ongoingTasks.length);
    assert.equal(await load(sink, "users/2"), null);
    await putHub({ taskId });
    await waitForDocument(sink, "users/2");

    await hub.maintenance.send(new client.DeleteOngoingTaskOperation(taskId, "PullReplicationAsHub"));
    await waitForSinkError(sink, "has no hub");
  });

  test("a server-wide task is in every database record except the excluded one", async (t) => {
    const [included, excluded] = await newStorePair(t);
    const send = (operation) => included.maintenance.server.send(operation);
    const { name } = await send(new client.PutServerWideExternalReplicationOperation({
      disabled: true, delayReplicationFor: "00:03:00", topologyDiscoveryUrls: included.urls, excludedDatabases: [excluded.database],
    }));
    assert.equal((await send(new client.GetServerWideExternalReplicationOperation(name))).delayReplicationFor, "00:03:00");
    const counts = () => Promise.all([included, excluded].map(async ({ database }) => (await send(new client.GetDatabaseRecordOperation(database))).externalReplications?.length ?? 0));
    assert.deepEqual(await counts(), [1, 0]);
    await send(new client.DeleteServerWideTaskOperation(name, "Replication"));
    assert.deepEqual(await counts(), [0, 0]);
  });

  test("a secured hub filters both directions by the sink's certificate", async (t) => {
    const dir = tempDir(t);
    const { url } = await Server.start(t, ["--secure", "--ServerUrl=https://127.0.0.1:0", "--RunInMemory=true", `--DataDir=${dir}`, ...LOOPBACK_ONLY_ARGS], { startMs: 60_000 });
    const pfx = readFileSync(path.join(dir, "certificates/admin.pfx"));
    const createAndOpen = async (databaseName) => {
      const store = new client.DocumentStore(url, databaseName, { type: "pfx", certificate: pfx, password: "" });
      t.after(() => store.dispose());
      await store.initialize().maintenance.server.send(new client.CreateDatabaseOperation({ databaseName }));
      return store;
    };
    const [hub, sink] = [await createAndOpen("Hub"), await createAndOpen("Sink")];
    const certificate = await json(await new Promise((resolve, reject) => {
      https.request(`${url}/databases/Hub/admin/pull-replication/generate-certificate`, { method: "POST", pfx, agent: false }, resolve).on("error", reject).end();
    }));
    // An access registers a sink's certificate with the hub, together with the IDs that may be
    // replicated in each direction.
    const access = { name: "one", certificateBase64: certificate.PublicKey, allowedHubToSinkPaths: ["products/*"], allowedSinkToHubPaths: ["orders/*"] };
    await assert.rejects(() => hub.maintenance.send(new client.RegisterReplicationHubAccessOperation("stores", access)), /has no hub/);
    await hub.maintenance.send(new client.PutPullReplicationAsHubOperation({ name: "stores", mode: "HubToSink,SinkToHub", withFiltering: true }));
    await hub.maintenance.send(new client.RegisterReplicationHubAccessOperation("stores", access));
    const [listed] = await hub.maintenance.send(new client.GetReplicationHubAccessOperation("stores"));
    assert.deepEqual([listed.thumbprint, listed.allowedSinkToHubPaths], [certificate.Thumbprint, ["orders/*"]]);

    // On each side, the first document is outside the allowed paths. It has been skipped once the
    // second document has arrived.
    await save(hub, { "salaries/1": user("hub"), "products/1": user("hub") });
    await save(sink, { "products/2": user("sink"), "orders/1": user("sink") });
    await putConnectionString(client, sink, "hub", hub);
    await sink.maintenance.send(new client.UpdatePullReplicationAsSinkOperation({
      name: "sink", connectionStringName: "hub", hubName: "stores", mode: "HubToSink,SinkToHub", certificateWithPrivateKey: certificate.Certificate,
    }));
    await waitForDocument(sink, "products/1");
    await waitForDocument(hub, "orders/1");
    assert.deepEqual([await load(sink, "salaries/1"), await load(hub, "products/2")], [null, null]);

    await hub.maintenance.send(new client.UnregisterReplicationHubAccessOperation("stores", certificate.Thumbprint));
    await waitForSinkError(sink, "refuses these credentials");
  });
});
