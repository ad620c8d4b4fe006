// Tests for queue sinks as the official client defines them. A queue sink is a task whose script
// turns the messages of a broker into documents. The test has no broker, so the sink stays
// disabled.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, rawRequest } from "./clients.mjs";

forEachClient((client, newStore) => {
  if (!client.AddQueueSinkOperation) return; // client 5 has no queue sinks

  test("a queue sink is defined, dry-run, updated and deleted", async (t) => {
    const store = await newStore(t);
    const send = (operation) => store.maintenance.send(operation);
    const connectionString = Object.assign(new client.QueueConnectionString(), { name: "events", brokerType: "Kafka", kafkaConnectionSettings: { bootstrapServers: "127.0.0.1:9092" } });
    await send(new client.PutConnectionStringOperation(connectionString));
    const script = "this['@metadata']['@collection'] = 'Users'; put(this.Id, this)";
    const sink = { name: "in", brokerType: "Kafka", connectionStringName: "events", disabled: true, mentorName: "A", scripts: [{ name: "users", queues: ["users"], script }] };
    // The name of a Kafka topic cannot contain a space.
    await assert.rejects(send(new client.AddQueueSinkOperation({ ...sink, scripts: [{ queues: ["no topic"], script }] })), /not a valid topic name/);
    const { taskId } = await send(new client.AddQueueSinkOperation(sink));

    const info = await send(new client.GetOngoingTaskInfoOperation(taskId, "QueueSink"));
    assert.deepEqual([info.taskName, info.taskState, info.mentorNode, info.brokerType, info.url], ["in", "Disabled", "A", "Kafka", "127.0.0.1:9092"]);
    assert.deepEqual(info.configuration.scripts, sink.scripts);

    const { json } = await rawRequest(store.urls[0], `/databases/${store.database}/admin/queue-sink/test?name=in`, { method: "POST", body: { Message: '{"Id":"users/1"}' } });
    assert.deepEqual(json.Commands, [{ Type: "PUT", Id: "users/1", Document: { Id: "users/1", "@metadata": { "@collection": "Users" } } }]);

    const changed = await send(new client.UpdateQueueSinkOperation(taskId, { ...info.configuration, name: "renamed" }));
    assert.equal((await send(new client.GetOngoingTaskInfoOperation("renamed", "QueueSink"))).taskId, changed.taskId);
    await send(new client.DeleteOngoingTaskOperation(changed.taskId, "QueueSink"));
    assert.equal((await rawRequest(store.urls[0], `/databases/${store.database}/task?type=QueueSink&taskName=renamed`)).status, 404);
  });
});
