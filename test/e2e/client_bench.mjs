// Measures loads and saves per second with the official Node.js clients; see make bench-node-client.

import { test } from "node:test";

import { forEachClient, Order, save } from "./clients.mjs";
import { Server, tempDir } from "./server.mjs";

const CONCURRENCY = 8;
const ROUND_MS = 1500;

// medianRate returns the median rate of three rounds, after one to warm up.
async function medianRate(step) {
  const rates = [];
  for (let round = 0; round < 4; round++) {
    let count = 0;
    const start = performance.now();
    const loop = async () => {
      while (performance.now() - start < ROUND_MS) await step(`orders/${count++ % 100}`);
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, loop));
    rates.push(Math.round((1000 * count) / (performance.now() - start)));
  }
  return rates.slice(1).sort((a, b) => a - b)[1];
}

forEachClient((client, newStore) => {
  test("rates", async (t) => {
    const server = await Server.start(t, [`--DataDir=${tempDir(t)}`]);
    const { database } = await newStore(t, server.url);
    for (const usesCustomFetch of t.fullName.includes("7") ? [false, true] : [false]) {
      const store = new client.DocumentStore(server.url, database);
      if (usesCustomFetch) store.conventions.customFetch = (url, init) => fetch(url, { ...init, dispatcher: undefined });
      store.initialize();
      const saves = await medianRate((id) => save(store, { [id]: new Order({ note: "x".repeat(1000) }) }));
      const loads = await medianRate((id) => store.openSession({ noCaching: true }).load(id));
      t.diagnostic(`customFetch ${usesCustomFetch}: ${loads} loads and ${saves} saves per second`);
      store.dispose();
    }
  });
});
