// External replication, hubs and sinks, between two databases of one server.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";
import { waitForDocument, putConnectionString, LOOPBACK_ONLY_ARGS } from "./external_replication.mjs";
import { until } from "./nodes.mjs";
import { Server } from "./server.mjs";

forEachClient((client, newStore) => {
  test("documents are replicated by external replication, and from a hub to a sink", async (t) => {
    const { url } = await Server.start(t, ["--RunInMemory=true", ...LOOPBACK_ONLY_ARGS]);
    // source pushes its documents to copy by external replication. It is also the hub, from which
    // sink pulls them.
    const [source, copy, sink] = [await newStore(t, url), await newStore(t, url), await newStore(t, url)];
    await save(source, { "users/1": new User({ name: "Ada" }) });

    await putConnectionString(client, source, "copy", copy);
    const externalTask = await source.maintenance.send(new client.UpdateExternalReplicationOperation({ name: "ext", connectionStringName: "copy", database: copy.database }));
    const hubTask = await source.maintenance.send(new client.PutPullReplicationAsHubOperation("stores"));
    await putConnectionString(client, sink, "hub", source);
    await sink.maintenance.send(new client.UpdatePullReplicationAsSinkOperation({ name: "sink", connectionStringName: "hub", hubName: "stores" }));
    await waitForDocument(copy, "users/1");
    await waitForDocument(sink, "users/1");

    const info = () => source.maintenance.send(new client.GetOngoingTaskInfoOperation(externalTask.taskId, "Replication"));
    await until("the task is active", async () => (await info()).taskConnectionStatus === "Active");
    const { destinationUrl, destinationDatabase, delayReplicationFor } = await info();
    assert.deepEqual([destinationUrl, destinationDatabase, delayReplicationFor], [url, copy.database, "00:00:00"]);
    const { definition, ongoingTasks } = await source.maintenance.send(new client.GetPullReplicationHubTasksInfoOperation(hubTask.taskId));
    assert.deepEqual([definition.name, definition.mode, ongoingTasks.map((task) => task.destinationDatabase)], ["stores", "HubToSink", [sink.database]]);
    const { hubName, mode } = await sink.maintenance.send(new client.GetOngoingTaskInfoOperation("sink", "PullReplicationAsSink"));
    assert.deepEqual([hubName, mode], ["stores", "HubToSink"]);

    await source.maintenance.send(new client.DeleteOngoingTaskOperation(externalTask.taskId, "Replication"));
    assert.equal((await rawRequest(url, `/databases/${source.database}/task?type=Replication&taskName=ext`)).status, 404);
  });
});
