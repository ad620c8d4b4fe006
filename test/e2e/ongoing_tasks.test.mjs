// Tests for connection strings and ongoing tasks (ETL, and replication with other clusters) defined
// by the official clients. No task transfers data: the destination is the server itself, and by
// default a server refuses to connect to loopback addresses.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient } from "./clients.mjs";

const construct = (Class, properties) => Object.assign(new Class(), properties);

forEachClient((client, newStore) => {
  test("connection strings are returned with masked secrets, and keep the secrets when saved with the masks", async (t) => {
    const store = await newStore(t);
    const send = (operation) => store.maintenance.send(operation);
    const all = [
      construct(client.RavenConnectionString, { name: "to b/1", database: "b", topologyDiscoveryUrls: ["https://b.example.com"] }),
      construct(client.SqlConnectionString, { name: "dw", factoryName: "Npgsql", connectionString: "Host=db.example.com;Port=5432;Database=dw;Username=etl;Password=hunter2" }),
      construct(client.ElasticSearchConnectionString, { name: "es", nodes: ["https://es.example.com"], authentication: { basic: { username: "u", password: "hunter2" } } }),
      construct(client.QueueConnectionString, { name: "mq", brokerType: "RabbitMq", rabbitMqConnectionSettings: { connectionString: "amqps://u:hunter2@mq.example.com/" } }),
      construct(client.OlapConnectionString, { name: "lake", s3Settings: { bucketName: "lake", awsAccessKey: "a", awsSecretKey: "hunter2" } }),
    ];
    for (const connectionString of all) assert.ok((await send(new client.PutConnectionStringOperation(connectionString))).raftCommandIndex > 0);

    const read = await send(new client.GetConnectionStringsOperation());
    assert.doesNotMatch(JSON.stringify(read), /hunter/);
    assert.equal(Object.values(read.ravenConnectionStrings)[0].name, "to b/1"); // not looked up by name, because older clients change the case of keys
    assert.equal(read.queueConnectionStrings.mq.rabbitMqConnectionSettings.connectionString, "amqps://u:***@mq.example.com/");
    const { dw } = read.sqlConnectionStrings;
    for (const connectionString of [dw, read.elasticSearchConnectionStrings.es, read.olapConnectionStrings.lake]) await send(new client.PutConnectionStringOperation(connectionString));
    // A mask is rejected if the host has changed. Otherwise a user could have the stored secret
    // sent to a server of their choice.
    dw.connectionString = dw.connectionString.replace("db.example", "other.example");
    await assert.rejects(send(new client.PutConnectionStringOperation(dw)), /send the secret itself/);

    await send(new client.RemoveConnectionStringOperation(all[0]));
    assert.deepEqual((await send(new client.GetConnectionStringsOperation("to b/1", "Raven"))).ravenConnectionStrings, {});
  });

  test("tasks are added, read, updated, toggled and deleted", async (t) => {
    const store = await newStore(t);
    const send = (operation) => store.maintenance.send(operation);
    const destination = construct(client.RavenConnectionString, { name: "b", database: "b", topologyDiscoveryUrls: store.urls });
    const transforms = [construct(client.Transformation, { name: "users", collections: ["Users"], script: "loadToUsers(this)" })];
    const etl = construct(client.RavenEtlConfiguration, { name: "etl", connectionStringName: "b", transforms });
    await assert.rejects(send(new client.AddEtlOperation(etl)), /no connection string "b"/);
    await send(new client.PutConnectionStringOperation(destination));

    const added = await send(new client.AddEtlOperation(etl));
    const updated = await send(new client.UpdateEtlOperation(added.taskId, etl));
    assert.ok(updated.taskId > added.taskId); // each update gives an ETL task a new ID
    await assert.rejects(send(new client.UpdateEtlOperation(added.taskId, etl)), /does not exist/);
    const replication = await send(new client.UpdateExternalReplicationOperation({ name: "copy", database: "b", connectionStringName: "b" }));
    const hub = await send(new client.PutPullReplicationAsHubOperation("hub"));

    const record = await store.maintenance.server.send(new client.GetDatabaseRecordOperation(store.database));
    assert.deepEqual([record.ravenEtls[0].name, record.externalReplications[0].name, record.hubPullReplications[0].name], ["etl", "copy", "hub"]);
    // Writing the database record back unchanged keeps the tasks.
    await store.maintenance.server.send(new client.UpdateDatabaseOperation(record, record.etag));
    await assert.rejects(send(new client.RemoveConnectionStringOperation(destination)), /is used by "etl", "copy"/);

    for (const [{ taskId }, type, name] of [[updated, "RavenEtl", "etl"], [replication, "Replication", "copy"]]) {
      const info = await send(new client.GetOngoingTaskInfoOperation(name, type));
      assert.deepEqual([info.taskId, info.taskType, info.taskState, info.responsibleNode.nodeTag], [taskId, type, "Enabled", "A"]);
      if (type === "RavenEtl") assert.deepEqual(info.configuration.transforms[0].collections, ["Users"]);
      await send(new client.ToggleOngoingTaskStateOperation(taskId, type, true)); // true disables the task
      assert.equal((await send(new client.GetOngoingTaskInfoOperation(taskId, type))).taskState, "Disabled");
      assert.equal((await send(new client.DeleteOngoingTaskOperation(taskId, type))).taskId, taskId);
      await assert.rejects(send(new client.DeleteOngoingTaskOperation(taskId, type)), /does not exist/);
    }
    await send(new client.DeleteOngoingTaskOperation(hub.taskId, "PullReplicationAsHub"));
    await send(new client.RemoveConnectionStringOperation(destination));
  });
});
