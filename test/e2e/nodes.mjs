// A cluster of real processes, and a bounded way to wait for it.

import { setTimeout as pause } from "node:timers/promises";

import { raw } from "./clients.mjs";
import { freePort } from "./recorder.mjs";
import { Server, tempDir } from "./server.mjs";

const PATIENCE_MS = 60_000;

// until polls until holds returns something truthy.
export async function until(what, holds) {
  const deadline = Date.now() + PATIENCE_MS;
  while (!await holds()) {
    if (Date.now() > deadline) throw new Error(`waited ${PATIENCE_MS} ms until ${what}`);
    await pause(20);
  }
}

// startCluster starts the voting nodes A, B and C. After kill, start brings a node back with its URL and data.
export async function startCluster(t, args = []) {
  const nodes = [];
  t.after(() => Promise.all(nodes.map((node) => node.kill()))); // before their directories are removed
  for (const tag of ["A", "B", "C"]) {
    const url = `http://127.0.0.1:${await freePort()}`;
    const own = [`--ServerUrl=${url}`, `--DataDir=${tempDir(t)}`, ...args, ...(nodes.length > 0 ? ["--join", nodes[0].url] : [])];
    let server;
    const start = async () => { server = await Server.start(t, own); };
    await start();
    nodes.push({ tag, url, start, kill: () => server.kill() });
    await until(`${tag} votes`, async () => tag in (await raw(url, "/cluster/topology")).json.Topology.Members);
  }
  return nodes;
}
