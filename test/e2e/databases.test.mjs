// Databases: create, list, describe, delete; statistics; the sample data.

import assert from "node:assert/strict";
import { test } from "node:test";

import { forEachClient, openStore, rawRequest, save, User } from "./clients.mjs";
import { Server } from "./server.mjs";

forEachClient((client, newStore) => {
  test("creates, lists, describes and deletes databases", async (t) => {
    const store = await newStore(t);
    const server = store.maintenance.server;
    await server.send(new client.CreateDatabaseOperation({ databaseName: "Another", settings: { "Indexing.Static.SearchEngineType": "Lucene" } }));
    const names = await server.send(new client.GetDatabaseNamesOperation(0, 10));
    assert.deepEqual([...names].sort(), ["Another", store.database].sort());

    const record = await server.send(new client.GetDatabaseRecordOperation("Another"));
    assert.equal(record.databaseName, "Another");
    assert.ok(record.etag > 0);
    assert.equal(await server.send(new client.GetDatabaseRecordOperation("Nowhere")) ?? null, null);
    assert.equal((await rawRequest(store.urls[0], "/admin/databases?name=Nowhere")).status, 404);

    await server.send(new client.DeleteDatabasesOperation({ databaseNames: ["Another"], hardDelete: true }));
    assert.deepEqual([...await server.send(new client.GetDatabaseNamesOperation(0, 10))], [store.database]);
  });

  test("adopts the client configuration for all databases", async (t) => {
    const store = await newStore(t);
    const server = store.maintenance.server;
    await server.send(new client.PutServerWideClientConfigurationOperation({ maxNumberOfRequestsPerSession: 77 }));
    assert.equal((await server.send(new client.GetServerWideClientConfigurationOperation())).maxNumberOfRequestsPerSession, 77);
    await store.maintenance.send(new client.GetStatisticsOperation());
    assert.equal(store.getRequestExecutor().conventions.maxNumberOfRequestsPerSession, 77);
  });

  test("raises the error of a command that names something missing", async (t) => {
    const server = (await newStore(t)).maintenance.server;
    await assert.rejects(server.send(new client.SetDatabasesLockOperation("Nowhere", "Unlock")), { name: "DatabaseDoesNotExistException" });
    const restore = new client.RestoreBackupOperation({ type: "Local", databaseName: "Restored", backupLocation: "no-such-folder" });
    await assert.rejects(server.send(restore), /has no backups/);
    const fromFile = new client.RestoreBackupOperation({ type: "Local", databaseName: "Restored", backupLocation: "absent.ravendb-full-backup" });
    await assert.rejects(server.send(fromFile), /absent\.ravendb-full-backup/);
  });

  test("raises an error for the kill of an unknown operation", async (t) => {
    const executor = (await newStore(t)).getRequestExecutor();
    await assert.rejects(executor.execute(new client.KillOperationCommand(987)), /987/);
  });

  test("refuses a second database of the same name", async (t) => {
    const store = await newStore(t);
    await assert.rejects(
      store.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: store.database })),
      { name: "ConcurrencyException" },
    );
  });

  test("reports a missing database", async (t) => {
    const { url } = await Server.start(t);
    const store = openStore(t, client, url, "Missing");
    const session = store.openSession();
    await assert.rejects(session.load("users/1"), { name: "DatabaseDoesNotExistException" });
    const response = await rawRequest(url, "/databases/Missing/docs?id=users%2F1");
    assert.equal(response.status, 503);
    assert.equal(response.headers.get("database-missing"), "Missing");
    assert.match(response.json.Type, /DatabaseDoesNotExistException$/);
  });

  test("reports a deleted database as missing", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}) });
    await store.maintenance.server.send(new client.DeleteDatabasesOperation({ databaseNames: [store.database], hardDelete: true }));
    await assert.rejects(store.openSession().load("users/1"), { name: "DatabaseDoesNotExistException" });
  });

  test("isolates databases from each other", async (t) => {
    const { url } = await Server.start(t);
    const [one, two] = [await newStore(t, url), await newStore(t, url)];
    await save(one, { "users/1": new User({ name: "one" }) });
    assert.equal(await two.openSession().load("users/1"), null);
  });

  test("reports the statistics of a database and of its collections", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}), "users/2": new User({}), "others/1": { name: "plain", "@metadata": { "@collection": "Others" } } });
    const stats = await store.maintenance.send(new client.GetStatisticsOperation());
    assert.equal(stats.countOfDocuments, 3);
    assert.match(stats.databaseId, /^[\w+/]{22}$/);
    assert.match(stats.databaseChangeVector, /^A:\d+-/);
    const collections = await store.maintenance.send(new client.GetCollectionStatisticsOperation());
    assert.equal(collections.countOfDocuments, 3);
    assert.equal(collections.collections.Users, 2);
  });

  test("reports the server version", async (t) => {
    const store = await newStore(t);
    const build = await store.maintenance.server.send(new client.GetBuildNumberOperation());
    assert.ok(build.productVersion && build.fullVersion && Number.isInteger(build.buildVersion));
  });

  test("fills an empty database with the sample data", async (t) => {
    const store = await newStore(t);
    const path = `/databases/${store.database}/studio/sample-data?operateOnTypes=Documents`;
    const response = await rawRequest(store.urls[0], path, { method: "POST" });
    assert.equal(Math.floor(response.status / 100), 2, response.text);

    const stats = await store.maintenance.send(new client.GetStatisticsOperation());
    assert.equal(stats.countOfDocuments, 1059);
    const { collections } = await store.maintenance.send(new client.GetCollectionStatisticsOperation());
    assert.deepEqual(
      Object.fromEntries(Object.entries(collections).sort()),
      { "@hilo": 8, Categories: 8, Companies: 91, Employees: 9, Orders: 830, Products: 77, Regions: 4, Shippers: 3, Suppliers: 29 },
    );

    const session = store.openSession();
    const order = await session.include("Company").include("Lines[].Product").load("orders/1-A");
    const requests = session.advanced.numberOfRequests;
    assert.ok((await session.load(order.Company)).Name);
    for (const line of order.Lines) assert.equal((await session.load(line.Product)).Name, line.ProductName);
    assert.equal(session.advanced.numberOfRequests, requests);

    // The client derives the ID prefix companies/ from the class name, and gets the number from the
    // server. The @hilo documents of the sample data record which numbers are already in use.
    class Company { constructor(name) { this.Name = name; } }
    const newCompany = new Company("New");
    await session.store(newCompany);
    await session.saveChanges();
    assert.ok(Number(/^companies\/(\d+)-A$/.exec(newCompany.id)[1]) > 91, `${newCompany.id} must not collide with a sample company`);

    const secondResponse = await rawRequest(store.urls[0], path, { method: "POST" });
    assert.ok(secondResponse.status >= 400, "sample data must be rejected for a non-empty database");
  });
});
