// Tests for "rookery import". After an interruption, it prints a command that completes the import
// without creating duplicates. The last test is about dry runs.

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
// resumeCommand extracts the shell command that a stopped import prints after "To resume, run:".
const resumeCommand = (stderr) => stderr.match(/run.*:\n\n([^]+?)\n\n/)[1];
const countDocuments = async (url) => (await rawRequest(url, "/databases/shop/stats")).json.CountOfDocuments;

async function startWithShop(t, args) {
  const server = await Server.start(t, args);
  await rawRequest(server.url, "/admin/databases?name=shop", { method: "PUT", body: { DatabaseName: "shop" } });
  return server;
}

test("after a bad row, the printed command imports the rest, and the files after it", async (t) => {
  const { url } = await startWithShop(t);
  // The name of the first file and the name of the collection need quoting in the printed command.
  const [first, second] = ["it's $HOME.jsonl", "b.jsonl"].map((name) => path.join(tempDir(t), name));
  writeFileSync(first, '{"n":1}\n{"n":1}\n{"n":}\n');
  writeFileSync(second, '{"n":1}\n');
  const args = ["import", `${url}/shop`, "--collection", "My `things`", first, second];
  const stopped = run(args);
  assert.equal(stopped.status, 1);
  assert.match(stopped.stderr, /imported up to item 2\./);
  // Correct the bad row, and resume.
  writeFileSync(first, '{"n":1}\n{"n":1}\n{"n":3}\n');
  assert.equal(shell(resumeCommand(stopped.stderr)).status, 0);
  // Importing the same files again adds nothing, unless --new-ids is set.
  assert.match(run(args).stderr, /3 already there/);
  assert.deepEqual((await rawRequest(url, "/databases/shop/collections/stats")).json.Collections, { "My `things`": 4 });
  run([...args, "--new-ids"]);
  assert.equal(await countDocuments(url), 8);
});

for (const interruption of ["a killed server", "Ctrl+C"]) {
  test(`after ${interruption}, the printed command imports the rest`, async (t) => {
    const serverArgs = [`--DataDir=${tempDir(t)}`];
    let server = await startWithShop(t, serverArgs);
    const { url } = server;
    // The import gets only the first half of its input, and standard input stays open, so it cannot
    // finish before it is interrupted. The rows are equal, and each must still become a document.
    const half = '{"same":"row"}\n'.repeat(20_000);
    const child = spawn(BINARY, ["import", `${url}/shop`, "--collection", "Rows", "-"]);
    t.after(() => child.kill("SIGKILL"));
    let stderr = "";
    child.stderr.on("data", (text) => (stderr += text));
    child.stdin.on("error", () => {}); // the process exits before it has read all input
    const closed = once(child, "close");
    child.stdin.write(half);
    // Wait until some of the rows are committed.
    while ((await countDocuments(url)) < 8000);
    if (interruption === "Ctrl+C") child.kill("SIGINT");
    else await server.kill();
    assert.deepEqual(await closed, [1, null], stderr); // exit code 1, and no signal
    if (interruption === "Ctrl+C") assert.match(stderr, /imported up to item \d+\./);
    else server = await Server.start(t, serverArgs);

    // A restarted server has a new port, and standard input must start from its beginning again.
    const done = shell(resumeCommand(stderr).replace(url, server.url), half + half);
    assert.equal(done.status, 0, done.stderr);
    assert.equal(await countDocuments(server.url), 40_000);
  });
}

test("a dry run shows the types of the whole file, with or without a database", async (t) => {
  const { url } = await startWithShop(t);
  const file = path.join(tempDir(t), "places.csv");
  // Only the last row, with its leading zero, shows that Area is text and not a number. The padding
  // puts that row 6 MB into the file, beyond the sample from which column types are detected.
  writeFileSync(file, `Area,Pad\n${`50667,${"x".repeat(500)}\n`.repeat(12_000)}01234,y\n`);
  for (const name of ["shop", "none"]) {
    const { status, stdout, stderr } = run(["import", `${url}/${name}`, "--dry-run", file]);
    assert.equal(status, 0, stderr);
    assert.match(stdout, /^Area +Area +text /m);
    assert.match(stdout, /12001 to write/);
    assert.match(stdout, /Suggested flags: --collection Places/);
  }
  assert.equal(await countDocuments(url), 0);
  // An invalid --column is a usage error, which has the exit code 2.
  assert.equal(run(["import", `${url}/shop`, "--column", "Zip=what", file]).status, 2);
});
