// Tests for the features that only the 7.x clients have.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";

import { forEachClient, save, User } from "./clients.mjs";
import { Server } from "./server.mjs";

async function search(store, ...args) {
  const users = await store.openSession().query({ collection: "Users" }).waitForNonStaleResults().vectorSearch(...args).all();
  return users.map((user) => user.name);
}

// loadUntil loads a document until its metadata has a property. The test's timeout ends the wait.
async function loadUntil(t, store, id, property) {
  while (!(await store.openSession().load(id))?.["@metadata"][property]) t.signal.throwIfAborted();
}

forEachClient((client, newStore) => {
  if (!client.ConfigureSchemaValidationOperation) return;

  test("vectorSearch takes numbers, base64 and documents", async (t) => {
    const store = await newStore(t);
    await save(store, { a: new User({ name: "Ada", taste: [1, 0] }), b: new User({ name: "Bo", taste: [0, 1] }) });
    const base64 = Buffer.from(new Float32Array([0, 1]).buffer).toString("base64");
    const asInt8 = (f) => f.withEmbedding("taste").targetQuantization("Int8");

    assert.deepEqual(await search(store, "taste", [0.1, 0.9]), ["Bo", "Ada"]);
    assert.deepEqual(await search(store, asInt8, (v) => v.byEmbedding([1, 0]), { isExact: true, similarity: 0.9 }), ["Ada"]);
    assert.deepEqual(await search(store, (f) => f.withBase64("taste"), (v) => v.byBase64(base64), { numberOfCandidates: 1 }), ["Bo"]);
    assert.deepEqual(await search(store, "taste", (v) => v.forDocument("b")), ["Bo", "Ada"]);
    await assert.rejects(search(store, "taste", [1, 2, 3]), { name: "InvalidQueryException", message: /3 dimensions/ });
  });

  test("an embeddings task makes text searchable", async (t) => {
    const model = createServer(async (request, response) => {
      const data = (await json(request)).input.map((text, index) => ({ index, embedding: [1, text.length] }));
      response.setHeader("Connection", "close").end(JSON.stringify({ data }));
    }).listen(0, "127.0.0.1");
    t.after(() => model.close());
    await once(model, "listening");
    const store = await newStore(t, (await Server.start(t, ["--RunInMemory=true", "--Outgoing.AllowLoopback=true"])).url);
    await save(store, { a: new User({ name: "Ada" }), b: new User({ name: "Bo" }) });

    const openAiSettings = new client.OpenAiSettings("key", `http://127.0.0.1:${model.address().port}`, "lengths");
    const connection = Object.assign(new client.AiConnectionString(), { name: "model", modelType: "TextEmbeddings", openAiSettings });
    await store.maintenance.send(new client.PutConnectionStringOperation(connection));
    const chunkingOptions = { chunkingMethod: "PlainTextSplit", maxTokensPerChunk: 100, overlapTokens: 0 };
    await store.maintenance.send(new client.AddEmbeddingsGenerationOperation(Object.assign(new client.EmbeddingsGenerationConfiguration(), {
      name: "Names", identifier: "names", connectionStringName: "model", collection: "Users",
      embeddingsPathConfigurations: [{ path: "name", chunkingOptions }], chunkingOptionsForQuerying: chunkingOptions,
    })));
    await loadUntil(t, store, "embeddings/names/b", "@attachments");
    assert.deepEqual(await search(store, (f) => f.withText("name").usingTask("names"), (v) => v.byText("Cy")), ["Bo", "Ada"]);
  });

  test("a schema rejects the whole session", async (t) => {
    const store = await newStore(t);
    const schema = JSON.stringify({ required: ["name"] });
    await store.maintenance.send(new client.ConfigureSchemaValidationOperation({ validatorsPerCollection: { Users: { schema } } }));
    const stored = await store.maintenance.send(new client.GetSchemaValidationConfiguration());
    assert.equal(Object.values(stored.validatorsPerCollection)[0].schema, schema);

    await assert.rejects(save(store, { a: new User({ name: "Ada" }), b: new User({}) }), /required property 'name'/);
    assert.equal(await store.openSession().load("a"), null);
  });

  test("an archived document can be loaded, but is not indexed", async (t) => {
    const store = await newStore(t);
    const session = store.openSession();
    const user = new User({ name: "Ada" });
    await session.store(user, "a");
    session.advanced.getMetadataFor(user)["@archive-at"] = "2020-01-01T00:00:00Z";
    await session.saveChanges();
    const count = () => store.openSession().query({ collection: "Users" }).whereEquals("name", "Ada").waitForNonStaleResults().count();
    assert.equal(await count(), 1);

    await store.maintenance.send(new client.ConfigureDataArchivalOperation({ disabled: false, archiveFrequencyInSec: 1 }));
    await loadUntil(t, store, "a", "@archived");
    assert.equal(await count(), 0);
  });
});
