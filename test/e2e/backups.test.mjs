// Tests that define, run and restore backup tasks with the official clients. The databases are in
// memory, and their backups are on disk.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";

import { forEachClient, openStore, rawRequest, save, User } from "./clients.mjs";
import { tempDir } from "./server.mjs";

// RARE_SCHEDULE is a cron expression that fires only when February 29 is a Sunday, so backups run
// only when a test starts them.
const RARE_SCHEDULE = "0 0 29 2 */7";

// runBackup starts a full or an incremental backup of a task immediately, and waits for its
// operation to complete.
async function runBackup(client, store, taskId, isFull) {
  const { operationId, responsibleNode } = await store.maintenance.send(new client.StartBackupOperation(isFull, taskId));
  assert.equal(responsibleNode, "A");
  for (;;) {
    const { json } = await rawRequest(store.urls[0], `/databases/${store.database}/operations/state?id=${operationId}`);
    if (json.Status !== "InProgress") return assert.equal(json.Status, "Completed", JSON.stringify(json.Result));
    await pause(10);
  }
}

forEachClient((client, newStore) => {
  for (const backupType of ["Backup", "Snapshot"]) {
    test(`a ${backupType} task is defined, run, changed and restored`, async (t) => {
      const [store, folderPath] = [await newStore(t), tempDir(t)];
      const send = (operation) => store.maintenance.send(operation);
      const backupEncryptionSettings = { encryptionMode: "UseProvidedKey", key: Buffer.alloc(32, 7).toString("base64") };
      await save(store, { "users/1": new User({ name: "Ada" }) });
      const { taskId } = await send(new client.UpdatePeriodicBackupOperation({
        name: "nightly", backupType, fullBackupFrequency: RARE_SCHEDULE, incrementalBackupFrequency: RARE_SCHEDULE, localSettings: { folderPath }, backupEncryptionSettings,
        retentionPolicy: { disabled: false, minimumBackupAgeToKeep: "1.01:00:00" },
      }));
      assert.equal((await send(new client.GetPeriodicBackupStatusOperation(taskId))).status, null);
      await runBackup(client, store, taskId, true);
      const { status } = await send(new client.GetPeriodicBackupStatusOperation(taskId));
      assert.ok(status.isFull && status.isEncrypted && status.lastFullBackup instanceof Date && status.localBackup.lastFullBackup instanceof Date);
      assert.ok(existsSync(path.join(status.localBackup.backupDirectory, status.localBackup.fileName)));

      const [definition] = (await store.maintenance.server.send(new client.GetDatabaseRecordOperation(store.database))).periodicBackups;
      // The server masks the key. Sending the mask back keeps the stored key, as the restore below
      // shows.
      assert.equal(definition.backupEncryptionSettings.key, "***");
      await send(new client.UpdatePeriodicBackupOperation({ ...definition, name: "renamed" }));
      await save(store, { "users/2": new User({ name: "Grace" }) });
      await runBackup(client, store, taskId, false);
      const info = await send(new client.GetOngoingTaskInfoOperation("renamed", "Backup"));
      assert.deepEqual([info.taskId, info.backupDestinations, info.responsibleNode.nodeTag, info.retentionPolicy.minimumBackupAgeToKeep], [taskId, ["Local"], "A", "1.01:00:00"]);
      assert.ok(info.lastIncrementalBackup >= info.lastFullBackup && info.nextBackup.dateTime > new Date());

      const restoreOperation = await store.maintenance.server.send(new client.RestoreBackupOperation({
        type: "Local", databaseName: "copy", backupLocation: status.localBackup.backupDirectory, backupEncryptionSettings,
      }));
      await restoreOperation.waitForCompletion();
      assert.equal((await openStore(t, client, store.urls[0], "copy").openSession().load("users/2")).name, "Grace");

      await send(new client.ToggleOngoingTaskStateOperation(taskId, "Backup", true)); // true disables the task
      assert.equal((await send(new client.GetOngoingTaskInfoOperation(taskId, "Backup"))).taskState, "Disabled");
      await send(new client.DeleteOngoingTaskOperation(taskId, "Backup"));
      assert.deepEqual((await rawRequest(store.urls[0], `/databases/${store.database}/tasks`)).json.OngoingTasks, []);
    });
  }

  test("a server-wide task applies to databases created later, but not to excluded ones", async (t) => {
    const [excludedStore, folderPath] = [await newStore(t), tempDir(t)];
    const send = (operation) => excludedStore.maintenance.server.send(operation);
    const listBackupTasks = async (store) => (await send(new client.GetDatabaseRecordOperation(store.database))).periodicBackups;
    const { name } = await send(new client.PutServerWideBackupConfigurationOperation({
      fullBackupFrequency: RARE_SCHEDULE, localSettings: { folderPath }, excludedDatabases: [excludedStore.database],
    }));
    const laterStore = await newStore(t, excludedStore.urls[0]);
    const [task] = await listBackupTasks(laterStore);
    assert.deepEqual([await listBackupTasks(excludedStore), task.name], [[], `Server Wide Backup, ${name}`]);
    await runBackup(client, laterStore, task.taskId, true);
    assert.ok(existsSync(path.join(folderPath, laterStore.database)));

    const definition = await send(new client.GetServerWideBackupConfigurationOperation(name));
    await send(new client.PutServerWideBackupConfigurationOperation({ ...definition, excludedDatabases: [] }));
    await send(new client.ToggleServerWideTaskStateOperation(name, "Backup", true));
    assert.equal((await listBackupTasks(excludedStore))[0].disabled, true);
    await send(new client.DeleteServerWideTaskOperation(name, "Backup"));
    assert.deepEqual([await listBackupTasks(laterStore), await send(new client.GetServerWideBackupConfigurationsOperation())], [[], []]);
  });
});
