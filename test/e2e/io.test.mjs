// Tests for disk I/O metrics: the HTTP responses, the live feed, and the timeline drawn by "rookery
// inspect io".

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import WebSocket from "ws";

import { rawRequest } from "./clients.mjs";
import { BINARY, Server, tempDir, within } from "./server.mjs";

// startServer starts an on-disk server with one database, and returns it with functions that put a
// document and call a debug route.
async function startServer(t) {
  const server = await Server.start(t, [`--DataDir=${tempDir(t)}`]);
  const created = await rawRequest(server.url, "/admin/databases?name=shop&replicationFactor=1", { method: "PUT", body: { DatabaseName: "shop" } });
  assert.equal(created.status, 201, created.text);
  const put = async (id) => {
    const response = await rawRequest(server.url, `/databases/shop/docs?id=${id}`, { method: "PUT", body: { id } });
    assert.equal(response.status, 201, response.text);
  };
  return { server, put, debug: (route) => rawRequest(server.url, `/databases/shop/debug/${route}`) };
}

// watch opens the live feed, a WebSocket, and returns { socket, events, closed }. After it has
// added the events of a message to events, it emits "seen" on the socket, so that a test can wait
// for more.
async function watch(t, server, options) {
  const socket = new WebSocket(`${server.url.replace("http", "ws")}/databases/shop/debug/io-metrics/live`, options);
  t.after(() => socket.terminate());
  const feed = { socket, events: [], closed: once(socket, "close") };
  socket.on("message", (text) => {
    for (const env of JSON.parse(text).Environments) feed.events.push(...env.Events);
    socket.emit("seen");
  });
  await within(5000, "the feed to open", once(socket, "open"));
  return feed;
}

const filterByType = (events, type) => events.filter((e) => e.Type === type);

test("reports the journal writes, transactions and commands of ten puts, and serves the other debug routes", async (t) => {
  const { put, debug } = await startServer(t);
  for (let i = 0; i < 10; i++) await put(`a/${i}`);
  // Each put is one commit, which writes one block of 4 KiB to the journal of the storage
  // environment "documents".
  const [env] = (await debug("io-metrics")).json.Environments;
  const writes = env.Totals.find((total) => total.Type === "JournalWrite");
  assert.equal(env.Name, "documents");
  assert.equal(writes.Count, 10);
  assert.equal(writes.Size, 10 * 4096);
  const recentWrites = env.Files.flatMap((file) => filterByType(file.Recent, "JournalWrite"));
  assert.equal(recentWrites.length, 10);
  for (const event of recentWrites) assert.ok(event.Duration > 0 && Date.parse(event.Start) > Date.now() - 60_000, JSON.stringify(event));
  const perf = (await debug("perf-metrics")).json;
  assert.equal(perf.Transactions.Count, 10);
  assert.equal(perf.Batches.Commands, 10);
  assert.equal((await debug("txinfo")).json.Environments[0].Name, "documents");
  assert.equal((await debug("performance-hints")).status, 200);
});

test("the feed sends past and new events to several clients, and closes when the server stops", async (t) => {
  const { server, put } = await startServer(t);
  await put("before");
  const feeds = [await watch(t, server), await watch(t, server, { perMessageDeflate: false })];
  await put("after");
  for (const { socket, events } of feeds) {
    while (filterByType(events, "JournalWrite").length < 2) await within(5000, "two journal writes", once(socket, "seen"));
    assert.deepEqual(events.map((e) => e.Sequence), events.map((_, i) => i + 1), "sequence numbers must have no gaps or duplicates");
  }
  assert.deepEqual(await server.shutdown(), { code: 0, signal: null });
  for (const { closed } of feeds) await within(5000, "the feed to end", closed);
});

test("the feed rejects a page from another origin", async (t) => {
  const { server } = await startServer(t);
  const foreign = new WebSocket(`${server.url.replace("http", "ws")}/databases/shop/debug/io-metrics/live`, { origin: "http://evil.example" });
  const [error] = await within(5000, "the refusal", once(foreign, "error"));
  assert.match(error.message, /403/);
  await watch(t, server, { origin: server.url }); // the server's own origin is accepted
});

test("inspect io draws the timeline of I/O events from a file, from standard input and from the server", async (t) => {
  const { server, put, debug } = await startServer(t);
  for (let i = 0; i < 5; i++) await put(`a/${i}`);
  const recording = (await debug("io-metrics?format=file")).text;
  const file = path.join(tempDir(t), "recording.ndjson");
  writeFileSync(file, recording);
  const inspect = (args, input) => {
    const { status, stdout, stderr } = spawnSync(BINARY, ["inspect", "io", ...args], { input, encoding: "utf8" });
    return { status, stdout, stderr };
  };
  const drawn = inspect([file]);
  assert.equal(drawn.status, 0, drawn.stderr);
  assert.match(drawn.stdout, /^database shop on node A/);
  // By default, the timeline is 100 characters wide.
  assert.match(drawn.stdout, /^ {2}journal \|.{100}\|$/m);
  assert.match(drawn.stdout, /^ {2}JournalWrite +5 +20\.0 KiB/m);
  assert.deepEqual(inspect(["-"], recording), drawn);
  assert.match(inspect([`${server.url}/databases/shop`, "--width", "40"]).stdout, /^ {2}journal \|.{40}\|$/m);
  const truncated = inspect(["-"], recording.slice(0, -20));
  assert.equal(truncated.status, 2, "an invalid file must be a usage error");
  assert.match(truncated.stderr, /line \d+/);
  // A missing file is not a usage error, so the exit code is 1 instead of 2.
  assert.equal(inspect([path.join(tempDir(t), "none")]).status, 1);
});
