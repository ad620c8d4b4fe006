// Connection strings and ongoing tasks, as the official clients define them. The tasks are disabled, or lead to the server itself, which the default policy refuses.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient } from "./clients.mjs";

const made = (Class, members) => Object.assign(new Class(), members);

forEachClient((client, fresh) => {
  test("connection strings come back with masks, and keep their secrets when they are put back", async (t) => {
    const store = await fresh(t);
    const send = (operation) => store.maintenance.send(operation);
    const all = [
      made(client.RavenConnectionString, { name: "to b/1", database: "b", topologyDiscoveryUrls: ["https://b.example.com"] }),
      made(client.SqlConnectionString, { name: "dw", factoryName: "Npgsql", connectionString: "Host=db.example.com;Port=5432;Database=dw;Username=etl;Password=hunter2" }),
      made(client.ElasticSearchConnectionString, { name: "es", nodes: ["https://es.example.com"], authentication: { basic: { username: "u", password: "hunter2" } } }),
      made(client.QueueConnectionString, { name: "mq", brokerType: "RabbitMq", rabbitMqConnectionSettings: { connectionString: "amqps://u:hunter2@mq.example.com/" } }),
      made(client.OlapConnectionString, { name: "lake", s3Settings: { bucketName: "lake", awsAccessKey: "a", awsSecretKey: "hunter2" } }),
    ];
    for (const one of all) assert.ok((await send(new client.PutConnectionStringOperation(one))).raftCommandIndex > 0);

    const read = await send(new client.GetConnectionStringsOperation());
    assert.doesNotMatch(JSON.stringify(read), /hunter/);
    assert.equal(Object.values(read.ravenConnectionStrings)[0].name, "to b/1"); // older clients change the case of keys
    assert.equal(read.queueConnectionStrings.mq.rabbitMqConnectionSettings.connectionString, "amqps://u:***@mq.example.com/");
    const { dw } = read.sqlConnectionStrings;
    for (const one of [dw, read.elasticSearchConnectionStrings.es, read.olapConnectionStrings.lake]) await send(new client.PutConnectionStringOperation(one));
    dw.connectionString = dw.connectionString.replace("db.example", "other.example");
    await assert.rejects(send(new client.PutConnectionStringOperation(dw)), /send the secret itself/);

    await send(new client.RemoveConnectionStringOperation(all[0]));
    assert.deepEqual((await send(new client.GetConnectionStringsOperation("to b/1", "Raven"))).ravenConnectionStrings, {});
  });

  test("tasks are added, read, updated, toggled and deleted", async (t) => {
    const store = await fresh(t);
    const send = (operation) => store.maintenance.send(operation);
    const to = made(client.RavenConnectionString, { name: "b", database: "b", topologyDiscoveryUrls: store.urls });
    const transforms = [made(client.Transformation, { name: "users", collections: ["Users"], script: "loadToUsers(this)" })];
    const etl = made(client.RavenEtlConfiguration, { name: "etl", connectionStringName: "b", transforms });
    await assert.rejects(send(new client.AddEtlOperation(etl)), /no connection string "b"/);
    await send(new client.PutConnectionStringOperation(to));

    const added = await send(new client.AddEtlOperation(etl));
    const updated = await send(new client.UpdateEtlOperation(added.taskId, etl));
    assert.ok(updated.taskId > added.taskId);
    await assert.rejects(send(new client.UpdateEtlOperation(added.taskId, etl)), /does not exist/);
    const replication = await send(new client.UpdateExternalReplicationOperation({ name: "copy", database: "b", connectionStringName: "b" }));
    const hub = await send(new client.PutPullReplicationAsHubOperation("hub"));

    const record = await store.maintenance.server.send(new client.GetDatabaseRecordOperation(store.database));
    assert.deepEqual([record.ravenEtls[0].name, record.externalReplications[0].name, record.hubPullReplications[0].name], ["etl", "copy", "hub"]);
    await store.maintenance.server.send(new client.UpdateDatabaseOperation(record, record.etag));
    await assert.rejects(send(new client.RemoveConnectionStringOperation(to)), /is used by "etl", "copy"/);

    for (const [{ taskId }, type, name] of [[updated, "RavenEtl", "etl"], [replication, "Replication", "copy"]]) {
      const info = await send(new client.GetOngoingTaskInfoOperation(name, type));
      assert.deepEqual([info.taskId, info.taskType, info.taskState, info.responsibleNode.nodeTag], [taskId, type, "Enabled", "A"]);
      if (type === "RavenEtl") assert.deepEqual(info.configuration.transforms[0].collections, ["Users"]);
      await send(new client.ToggleOngoingTaskStateOperation(taskId, type, true));
      assert.equal((await send(new client.GetOngoingTaskInfoOperation(taskId, type))).taskState, "Disabled");
      assert.equal((await send(new client.DeleteOngoingTaskOperation(taskId, type))).taskId, taskId);
      await assert.rejects(send(new client.DeleteOngoingTaskOperation(taskId, type)), /does not exist/);
    }
    await send(new client.DeleteOngoingTaskOperation(hub.taskId, "PullReplicationAsHub"));
    await send(new client.RemoveConnectionStringOperation(to));
  });
});
