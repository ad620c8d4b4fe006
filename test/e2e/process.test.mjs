// Tests for the server process: restarts that keep data, and the ways to shut it down. The test
// drivers are the harnesses with which the official clients' own test suites run a server.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { test } from "node:test";

import { forEachClient, openStore, rawRequest, save, User } from "./clients.mjs";
import { Server, tempDir } from "./server.mjs";

forEachClient((client, newStore) => {
  test("keeps data across a restart", async (t) => {
    const dir = tempDir(t);
    let server = await Server.start(t, [`--DataDir=${dir}`]);
    let store = await newStore(t, server.url);
    const { database } = store;
    await save(store, { "users/1": new User({ name: "Ada" }), "users/2": new User({ name: "Grace" }) });
    const session = store.openSession();
    const changeVector = session.advanced.getChangeVectorFor(await session.load("users/1"));
    // The client generates the ID of this user from a range of numbers that the server hands out.
    // After a restart, the server must not hand out the same range again.
    const generated = new User({ name: "generated" });
    await session.store(generated);
    await session.saveChanges();
    store.dispose();

    for (const stop of ["shutdown", "terminate"]) {
      assert.deepEqual(await server[stop](), { code: 0, signal: null }, `${stop}:\n${server.output}`);
      server = await Server.start(t, [`--DataDir=${dir}`]);
      store = openStore(t, client, server.url, database);
      const again = store.openSession();
      const ada = await again.load("users/1");
      assert.equal(ada.name, "Ada", stop);
      assert.equal(again.advanced.getChangeVectorFor(ada), changeVector, stop);
      const newer = new User({ name: "newer" });
      await again.store(newer);
      await again.saveChanges();
      assert.notEqual(newer.id, generated.id, "an ID must not be generated twice");
    }
    const stats = await store.maintenance.send(new client.GetCollectionStatisticsOperation());
    assert.equal(stats.collections.Users, 5); // three from the start, and one after each restart
  });
});

test("exits on the test drivers' shutdown command, which has no newline", async (t) => {
  const server = await Server.start(t);
  assert.deepEqual(await server.shutdown(), { code: 0, signal: null });
});

test("exits on SIGTERM", async (t) => {
  const server = await Server.start(t);
  assert.deepEqual(await server.terminate(), { code: 0, signal: null });
});

test("keeps running when standard input is closed", async (t) => {
  const server = await Server.start(t);
  server.child.stdin.end();
  for (let i = 0; i < 5; i++) assert.equal((await rawRequest(server.url, "/build/version")).status, 200);
  assert.equal(server.child.exitCode, null);
});

test("exits when the process named by Testing.ParentProcessId exits", async (t) => {
  // This process only idles until it is killed.
  const parent = spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"]);
  t.after(() => parent.kill("SIGKILL"));
  const server = await Server.start(t, ["--RunInMemory=true"], { parent: parent.pid });
  parent.kill("SIGKILL");
  await server.exit();
});

test("prints its URL on a separate line, and serves requests there", async (t) => {
  const server = await Server.start(t);
  assert.match(server.output, /^Server available on: http:\/\/127\.0\.0\.1:\d+$/m);
  const topology = await rawRequest(server.url, "/cluster/topology");
  assert.deepEqual(Object.values(topology.json.Topology.Members), [server.url]);
});
