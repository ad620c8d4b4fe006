// Tests for interrupted imports: the command that rookery prints completes the import without
// creating duplicates.

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { rawRequest } from "./clients.mjs";
import { BINARY, Server, tempDir } from "./server.mjs";

const run = (args, input) => spawnSync(BINARY, args, { input, encoding: "utf8" });
const shell = (line, input) => spawnSync("sh", ["-c", line], { input, encoding: "utf8" });
const resumeCommand = (stderr) => stderr.match(/run.*:\n\n([^]+?)\n\n/)[1];
const countDocuments = async (url) => (await rawRequest(url, "/databases/shop/stats")).json.CountOfDocuments;

async function startWithShop(t, args) {
  const server = await Server.start(t, args);
  await rawRequest(server.url, "/admin/databases?name=shop", { method: "PUT", body: { DatabaseName: "shop" } });
  return server;
}

test("after a bad row, the printed command imports the rest, and the files after it", async (t) => {
  const { url } = await startWithShop(t);
  const [first, second] = ["it's $HOME.jsonl", "b.jsonl"].map((name) => path.join(tempDir(t), name));
  writeFileSync(first, '{"n":1}\n{"n":1}\n{"n":}\n');
  writeFileSync(second, '{"n":1}\n');
  const args = ["import", `${url}/shop`, "--collection", "My `things`", first, second];
  const stopped = run(args);
  assert.equal(stopped.status, 1);
  assert.match(stopped.stderr, /imported up to item 2\./);
  writeFileSync(first, '{"n":1}\n{"n":1}\n{"n":3}\n');
  assert.equal(shell(resumeCommand(stopped.stderr)).status, 0);
  assert.match(run(args).stderr, /3 already there/);
  assert.deepEqual((await rawRequest(url, "/databases/shop/collections/stats")).json.Collections, { "My `things`": 4 });
  run([...args, "--new-ids"]);
  assert.equal(await countDocuments(url), 8);
});

for (const interruption of ["a killed server", "Ctrl+C"]) {
  test(`after ${interruption}, the printed command imports the rest`, async (t) => {
    const settings = [`--DataDir=${tempDir(t)}`];
    let server = await startWithShop(t, settings);
    const { url } = server;
    const half = '{"same":"row"}\n'.repeat(20_000);
    const child = spawn(BINARY, ["import", `${url}/shop`, "--collection", "Rows", "-"]);
    t.after(() => child.kill("SIGKILL"));
    let stderr = "";
    child.stderr.on("data", (text) => (stderr += text));
    child.stdin.on("error", () => {}); // the process exits before it has read all input
    const closed = once(child, "close");
    child.stdin.write(half);
    while ((await countDocuments(url)) < 8000);
    if (interruption === "Ctrl+C") child.kill("SIGINT");
    else await server.kill();
    assert.deepEqual(await closed, [1, null], stderr);
    if (interruption === "Ctrl+C") assert.match(stderr, /imported up to item \d+\./);
    else server = await Server.start(t, settings);

    const done = shell(resumeCommand(stderr).replace(url, server.url), half + half);
    assert.equal(done.status, 0, done.stderr);
    assert.equal(await countDocuments(server.url), 40_000);
  });
}

test("a dry run shows the types of the whole file, with or without a database", async (t) => {
  const { url } = await startWithShop(t);
  const file = path.join(tempDir(t), "places.csv");
  writeFileSync(file, `Area,Pad\n${`50667,${"x".repeat(500)}\n`.repeat(12_000)}01234,y\n`);
  for (const name of ["shop", "none"]) {
    const { status, stdout, stderr } = run(["import", `${url}/${name}`, "--dry-run", file]);
    assert.equal(status, 0, stderr);
    assert.match(stdout, /^Area +Area +text /m);
    assert.match(stdout, /12001 to write/);
    assert.match(stdout, /Suggested flags: --collection Places/);
  }
  assert.equal(await countDocuments(url), 0);
  assert.equal(run(["import", `${url}/shop`, "--column", "Zip=what", file]).status, 2);
});
