// External replication, hubs and sinks, between two databases of one server.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, raw, save, User } from "./clients.mjs";
import { arrives, connect, ONLY_HERE } from "./external.mjs";
import { until } from "./nodes.mjs";
import { Server } from "./server.mjs";

forEachClient((client, fresh) => {
  test("documents go out by external replication, and to a sink", async (t) => {
    const { url } = await Server.start(t, ["--RunInMemory=true", ...ONLY_HERE]);
    const [source, copy, sink] = [await fresh(t, url), await fresh(t, url), await fresh(t, url)];
    await save(source, { "users/1": new User({ name: "Ada" }) });

    await connect(client, source, "copy", copy);
    const external = await source.maintenance.send(new client.UpdateExternalReplicationOperation({ name: "ext", connectionStringName: "copy", database: copy.database }));
    const hub = await source.maintenance.send(new client.PutPullReplicationAsHubOperation("stores"));
    await connect(client, sink, "hub", source);
    await sink.maintenance.send(new client.UpdatePullReplicationAsSinkOperation({ name: "sink", connectionStringName: "hub", hubName: "stores" }));
    await arrives(copy, "users/1");
    await arrives(sink, "users/1");

    const info = () => source.maintenance.send(new client.GetOngoingTaskInfoOperation(external.taskId, "Replication"));
    await until("the task is active", async () => (await info()).taskConnectionStatus === "Active");
    const { destinationUrl, destinationDatabase, delayReplicationFor } = await info();
    assert.deepEqual([destinationUrl, destinationDatabase, delayReplicationFor], [url, copy.database, "00:00:00"]);
    const { definition, ongoingTasks } = await source.maintenance.send(new client.GetPullReplicationHubTasksInfoOperation(hub.taskId));
    assert.deepEqual([definition.name, definition.mode, ongoingTasks.map((one) => one.destinationDatabase)], ["stores", "HubToSink", [sink.database]]);
    const { hubName, mode } = await sink.maintenance.send(new client.GetOngoingTaskInfoOperation("sink", "PullReplicationAsSink"));
    assert.deepEqual([hubName, mode], ["stores", "HubToSink"]);

    await source.maintenance.send(new client.DeleteOngoingTaskOperation(external.taskId, "Replication"));
    assert.equal((await raw(url, `/databases/${source.database}/task?type=Replication&taskName=ext`)).status, 404);
  });
});
