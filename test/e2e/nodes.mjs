// Helpers that start a cluster of real processes, and poll with a timeout.

import { setTimeout as pause } from "node:timers/promises";

import { rawRequest } from "./clients.mjs";
import { freePort } from "./recorder.mjs";
import { Server, tempDir } from "./server.mjs";

const TIMEOUT_MS = 60_000;

// until polls condition until it returns a truthy value, and throws after TIMEOUT_MS. The argument
// what describes the condition in the error message.
export async function until(what, condition) {
  const deadline = Date.now() + TIMEOUT_MS;
  while (!await condition()) {
    if (Date.now() > deadline) throw new Error(`waited ${TIMEOUT_MS} ms until ${what}`);
    await pause(20);
  }
}

// startCluster starts the voting nodes A, B and C with the extra arguments args, and returns { tag,
// url, kill, start } for each. After kill, start restarts a node with the same URL and data.
export async function startCluster(t, args = []) {
  const nodes = [];
  // This hook is registered first, so that the nodes are killed before their directories are
  // removed.
  t.after(() => Promise.all(nodes.map((node) => node.kill())));
  for (const tag of ["A", "B", "C"]) {
    const url = `http://127.0.0.1:${await freePort()}`;
    const nodeArgs = [`--ServerUrl=${url}`, `--DataDir=${tempDir(t)}`, ...args, ...(nodes.length > 0 ? ["--join", nodes[0].url] : [])];
    let server;
    const start = async () => { server = await Server.start(t, nodeArgs); };
    await start();
    nodes.push({ tag, url, start, kill: () => server.kill() });
    await until(`${tag} is a voter`, async () => tag in (await rawRequest(url, "/cluster/topology")).json.Topology.Members);
  }
  return nodes;
}
