// Tests for document compression: configured per collection, and automatic for long strings.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

import { forEachClient, Order, rawRequest, save } from "./clients.mjs";
import { BINARY, Server, tempDir } from "./server.mjs";

// order returns a document of about 1 KB that depends only on n.
function order(n) {
  const lines = [];
  for (let i = 0; i < 7; i++) {
    const product = (n * 31 + i * 7) % 77;
    lines.push({ product: `products/${product}-A`, productName: `Product number ${product}`, pricePerUnit: (n * 13 + i) % 500, quantity: 1 + (n + i) % 40 });
  }
  return new Order({ company: `companies/${n % 91}-A`, employee: `employees/${n % 9}-A`, orderedAt: new Date(8e11 + n * 1e7).toISOString(), lines });
}

// writeOrders writes the orders with the numbers from "from" up to but excluding "to", 500 in each
// session.
async function writeOrders(store, from, to) {
  for (let n = from; n < to; n += 500) {
    const orders = {};
    for (let i = n; i < Math.min(to, n + 500); i++) orders[`orders/${i}`] = order(i);
    await save(store, orders);
  }
}

// sizes returns the size of the collection Orders in bytes, as stored and without compression.
async function sizes(url, store) {
  const { json } = await rawRequest(url, `/databases/${store.database}/collections/stats/detailed`);
  const { DocumentsSize, DocumentsSizeBeforeCompression } = json.Collections.Orders;
  return { stored: DocumentsSize.SizeInBytes, uncompressed: DocumentsSizeBeforeCompression.SizeInBytes };
}

forEachClient((client, newStore) => {
  test("compresses the configured collections, and reads documents back unchanged", async (t) => {
    const dir = tempDir(t);
    const server = await Server.start(t, [`--DataDir=${dir}`]);
    const store = await newStore(t, server.url);
    await writeOrders(store, 0, 500);
    let size = await sizes(server.url, store);
    assert.equal(size.stored, size.uncompressed, "nothing may be compressed before compression is configured");

    const response = await store.maintenance.send(new client.UpdateDocumentsCompressionConfigurationOperation({
      collections: ["Orders"], compressRevisions: true, compressAllCollections: false,
    }));
    assert.ok(response.raftCommandIndex > 0);
    // The server trains a compression dictionary on the first documents. Each round rewrites the
    // same documents, until enough of them use that dictionary to halve the size of the collection.
    for (let round = 0; round < 20 && size.stored > 0.5 * size.uncompressed; round++) {
      await writeOrders(store, 0, 3000);
      size = await sizes(server.url, store);
    }
    assert.ok(size.stored <= 0.5 * size.uncompressed, JSON.stringify(size));

    const session = store.openSession();
    for (const n of [0, 499, 2999]) {
      const { id, ...read } = { ...(await session.load(`orders/${n}`)) };
      delete read["@metadata"];
      assert.deepEqual(read, { ...order(n) });
    }
    await store.maintenance.send(new client.UpdateDocumentsCompressionConfigurationOperation({ collections: [] }));
    assert.equal((await store.openSession().load("orders/7")).company, order(7).company, "compressed documents must stay readable");

    await server.shutdown();
    const checked = spawnSync(BINARY, ["check", dir], { encoding: "utf8" });
    assert.equal(checked.status, 0, checked.stdout + checked.stderr);
  });

  test("compresses long strings automatically", async (t) => {
    const { url } = await Server.start(t);
    const store = await newStore(t, url);
    const text = Array.from({ length: 400 }, (_, i) => `Chapter ${i}: it was the best of times, it was the worst of times. `).join("");
    await save(store, { "orders/1": new Order({ text }) });
    assert.equal((await store.openSession().load("orders/1")).text, text);
    const size = await sizes(url, store);
    assert.ok(size.stored < size.uncompressed / 2, JSON.stringify(size));
  });
});
