// Tests for ETL tasks defined by the official clients. Only the task whose destination is another
// database delivers documents. The other tasks point to a closed port, so the test only manages
// them and makes a dry run.

import assert from "node:assert/strict";
import { once } from "node:events";
import net from "node:net";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";
import { Server } from "./server.mjs";

const construct = (Class, properties) => Object.assign(new Class(), properties);

// startServer starts a server whose tasks may connect to loopback addresses, and returns its URL.
const startServer = async (t) => (await Server.start(t, ["--RunInMemory=true", "--Outgoing.AllowLoopback=true"])).url;

// until polls probe until it returns a truthy value, and returns that value. Only the suite's
// timeout limits the wait.
async function until(t, probe) {
  for (;;) {
    const found = await probe();
    if (found) return found;
    await pause(10, null, { signal: t.signal });
  }
}

// closedPort returns a port on which nothing listens.
async function closedPort() {
  const listener = net.createServer().listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address();
  await once(listener.close(), "close");
  return port;
}

async function remove(store, id) {
  const session = store.openSession();
  await session.delete(id);
  await session.saveChanges();
}

forEachClient((client, newStore) => {
  // Only the newer client takes the transforms to reset.
  test("an update resets the transforms that it names", { skip: !client.DeleteAttachmentsOperation }, async (t) => {
    const url = await startServer(t);
    const [source, copy] = [await newStore(t, url), await newStore(t, url)];
    const send = (operation) => source.maintenance.send(operation);
    const waitForCopy = () => until(t, () => copy.openSession().load("users/1"));
    await save(source, { "users/1": new User({ name: "Ada" }) });
    await send(new client.PutConnectionStringOperation(construct(client.RavenConnectionString, { name: "copy", database: copy.database, topologyDiscoveryUrls: [url] })));
    const transforms = [construct(client.Transformation, { name: "users", collections: ["Users"] })];
    const etl = construct(client.RavenEtlConfiguration, { name: "etl", connectionStringName: "copy", transforms });
    const { taskId } = await send(new client.AddEtlOperation(etl));
    await waitForCopy();
    await remove(copy, "users/1");
    await assert.rejects(send(new client.UpdateEtlOperation(taskId, etl, ["orders"])), /transform \\?"orders\\?" does not exist/);
    await send(new client.UpdateEtlOperation(taskId, etl, ["users"])); // The refused update has left the ID valid.
    await waitForCopy();
  });

  test("ETL copies documents to another database, with and without a script, and again after a reset", async (t) => {
    const url = await startServer(t);
    const [source, copy] = [await newStore(t, url), await newStore(t, url)];
    const send = (operation) => source.maintenance.send(operation);
    // waitForName waits until a document of the copy has this name. With undefined, it waits until
    // the document is gone.
    const waitForName = (id, name) => until(t, async () => (await copy.openSession().load(id))?.name === name);
    await save(source, { "users/1": new User({ name: "Ada" }), "users/2": new User({ name: "Grace" }) });
    await send(new client.PutConnectionStringOperation(construct(client.RavenConnectionString, { name: "copy", database: copy.database, topologyDiscoveryUrls: [url] })));
    const transform = construct(client.Transformation, { name: "users", collections: ["Users"] });
    const etl = construct(client.RavenEtlConfiguration, { name: "etl", connectionStringName: "copy", transforms: [transform] });
    const added = await send(new client.AddEtlOperation(etl));
    await waitForName("users/2", "Grace");
    await remove(source, "users/2");
    await waitForName("users/2", undefined);

    transform.script = "this.name = this.name.toUpperCase(); loadToUsers(this);";
    const updated = await send(new client.UpdateEtlOperation(added.taskId, etl));
    assert.ok(updated.taskId > added.taskId); // each update gives an ETL task a new ID
    await save(source, { "users/3": new User({ name: "Edsger" }) });
    await until(t, () => copy.openSession().load("users/3"));
    await waitForName("users/1", "Ada"); // a new script applies only to later writes

    // A reset sends all documents again, now through the script, including the one that is removed
    // from the copy here.
    await remove(copy, "users/3");
    await send(new client.ResetEtlOperation("etl", "users"));
    await waitForName("users/1", "ADA");
    await waitForName("users/3", "EDSGER");

    const info = await send(new client.GetOngoingTaskInfoOperation(updated.taskId, "RavenEtl"));
    assert.deepEqual([info.taskState, info.taskConnectionStatus, info.destinationUrl, info.configuration.transforms[0].script], ["Enabled", "Active", url, transform.script]);
    transform.script = "loadToUsers(";
    await assert.rejects(send(new client.UpdateEtlOperation(updated.taskId, etl)), /transform "users"/);
  });

  test("tasks with unreachable destinations are added, read, updated, reset and deleted", async (t) => {
    const [store, port] = [await newStore(t, await startServer(t)), await closedPort()];
    const send = (operation) => store.maintenance.send(operation);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    // Each row has the task type, the name of the configuration class and its properties, and the
    // name of the connection string class and its properties. Every secret is "hunter2", which must
    // not appear in the statistics or in a dry run.
    const kinds = [
      ["SqlEtl", "SqlEtlConfiguration", { sqlTables: [{ tableName: "Users", documentIdColumn: "Id", insertOnlyMode: false }] },
        "SqlConnectionString", { factoryName: "System.Data.SqlClient", connectionString: `Data Source=127.0.0.1,${port};User ID=etl;Password=hunter2;Initial Catalog=dw` }],
      ["OlapEtl", "OlapEtlConfiguration", { runFrequency: "0 * * * *", format: "Parquet", olapTables: [{ tableName: "Users", documentIdColumn: "Id" }] },
        "OlapConnectionString", { s3Settings: { bucketName: "lake", awsAccessKey: "a", awsSecretKey: "hunter2", awsRegionName: "here", customServerUrl: `http://127.0.0.1:${port}`, forcePathStyle: true } }],
      ["ElasticSearchEtl", "ElasticSearchEtlConfiguration", { elasticIndexes: [{ indexName: "Users", documentIdProperty: "Id" }] },
        "ElasticSearchConnectionString", { nodes: [`http://127.0.0.1:${port}`] }],
      ["QueueEtl", "QueueEtlConfiguration", { brokerType: "Kafka", queues: [{ name: "Users", deleteProcessedDocuments: true }] },
        "QueueConnectionString", { brokerType: "Kafka", kafkaConnectionSettings: { bootstrapServers: `127.0.0.1:${port}` } }],
      ["QueueEtl", "QueueEtlConfiguration", { brokerType: "RabbitMq" },
        "QueueConnectionString", { brokerType: "RabbitMq", rabbitMqConnectionSettings: { connectionString: `amqp://etl:hunter2@127.0.0.1:${port}/` } }],
    ];
    for (const [type, configurationClass, options, connectionStringClass, destination] of kinds) {
      await send(new client.PutConnectionStringOperation(construct(client[connectionStringClass], { name: "to", ...destination })));
      const script = type === "OlapEtl" ? "loadToUsers(noPartition(), { name: this.name })" : "loadToUsers({ name: this.name })";
      const transforms = [construct(client.Transformation, { name: "users", collections: ["Users"], script })];
      const etl = construct(client[configurationClass], { name: "etl", connectionStringName: "to", transforms, ...options });
      const added = await send(new client.AddEtlOperation(etl));
      const { taskId } = await send(new client.UpdateEtlOperation(added.taskId, etl));
      await send(new client.ResetEtlOperation("etl", "users"));
      const info = await send(new client.GetOngoingTaskInfoOperation(taskId, type));
      assert.deepEqual([info.taskName, info.taskState, info.configuration.transforms[0].script], ["etl", "Enabled", script]);

      const dryRun = await rawRequest(store.urls[0], `/databases/${store.database}/admin/etl/test?name=etl`, { method: "POST", body: {} });
      assert.match(JSON.stringify(dryRun.json.Results?.[0].Steps), /Ada/, dryRun.text);
      assert.doesNotMatch((await rawRequest(store.urls[0], `/databases/${store.database}/etl/stats`)).text + dryRun.text, /hunter2/);
      await send(new client.DeleteOngoingTaskOperation(taskId, type));
    }
    assert.equal((await store.openSession().load("users/1")).name, "Ada");
  });
});
