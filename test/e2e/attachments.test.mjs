// Tests for attachments: sessions, operations, copy and move, revisions, and raw range requests.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { test } from "node:test";

import { forEachClient, rawRequest, save, User } from "./clients.mjs";

const sha256 = (content) => createHash("sha256").update(content).digest("base64");

const readAll = async (stream) => {
  const parts = [];
  for await (const part of stream) parts.push(part);
  return Buffer.concat(parts);
};

forEachClient((client, newStore) => {
  const statistics = (store) => store.maintenance.send(new client.GetStatisticsOperation());
  // getAttachment returns the details and the content of an attachment, or null if it does not
  // exist. With the type "Revision", it reads from the revision that has the given change vector.
  const getAttachment = async (store, id, name, type = "Document", changeVector = null) => {
    const found = await store.operations.send(new client.GetAttachmentOperation(id, name, type, changeVector));
    if (!found) return null;
    const content = await readAll(found.data);
    found.dispose?.();
    return { details: found.details, content };
  };

  test("deletes several attachments with one operation", { skip: !client.DeleteAttachmentsOperation }, async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({}), "users/2": new User({}) });
    const [first, second, kept] = [["users/1", "a"], ["users/2", "a"], ["users/2", "b"]];
    for (const [id, name] of [first, second, kept]) {
      await store.operations.send(new client.PutAttachmentOperation(id, name, Buffer.from(name), "text/plain"));
    }
    const deleted = [first, ["users/1", "missing"], ["users/3", "a"], second];
    await store.operations.send(new client.DeleteAttachmentsOperation(deleted.map(([documentId, name]) => ({ documentId, name }))));
    assert.equal((await statistics(store)).countOfAttachments, 1);
    assert.equal((await getAttachment(store, ...kept)).content.toString(), "b");
  });

  test("stores attachments through a session, and lists them by name", async (t) => {
    const store = await newStore(t);
    const session = store.openSession();
    const user = new User({ name: "Ada" });
    await session.store(user, "users/1");
    const contents = { "profile.png": [1, 2, 3], "background #$^%.jpg": [10, 20, 30, 40, 50], "שלום.txt": [6, 7], empty: [] };
    // The odd content type must be stored as it is, with its case.
    for (const [name, bytes] of Object.entries(contents)) {
      session.advanced.attachments.store("users/1", name, Buffer.from(bytes), name === "profile.png" ? "ImGgE/jPeG" : undefined);
    }
    await session.saveChanges();
    const { url, database } = { url: store.urls[0], database: store.database };

    const reader = store.openSession();
    const loaded = await reader.load("users/1");
    const metadata = reader.advanced.getMetadataFor(loaded);
    assert.equal(metadata["@flags"], "HasAttachments");
    const names = reader.advanced.attachments.getNames(loaded);
    assert.deepEqual(names.map((a) => a.name), ["background #$^%.jpg", "empty", "profile.png", "שלום.txt"]);
    assert.deepEqual(names.map((a) => a.size), [5, 0, 3, 2]);
    for (const [name, bytes] of Object.entries(contents)) {
      const content = Buffer.from(bytes);
      assert.ok(await reader.advanced.attachments.exists("users/1", name));
      const found = await reader.advanced.attachments.get("users/1", name);
      assert.deepEqual(await readAll(found.data), content);
      assert.equal(found.details.hash, sha256(content));
      assert.equal(found.details.size, content.length);
      assert.equal(found.details.documentId, "users/1");
      assert.match(found.details.changeVector, /^A:\d+-/);
      assert.equal(found.details.contentType ?? "", name === "profile.png" ? "ImGgE/jPeG" : "");
    }
    assert.equal(await reader.advanced.attachments.exists("users/1", "nothing"), false);
    assert.equal(await reader.advanced.attachments.get("users/1", "nothing"), null);
    assert.equal(await reader.advanced.attachments.get("users/404", "nothing"), null);

    const stats = await statistics(store);
    assert.equal(stats.countOfAttachments, 4);
    assert.equal(stats.countOfUniqueAttachments, 4);
    // Attachment names are case-insensitive.
    assert.equal((await rawRequest(url, `/databases/${database}/attachments?id=users/1&name=PROFILE.png`)).status, 200);
  });

  test("deletes attachments, and clears the flag with the last one", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    // The three attachments have the same content, so they count as one unique attachment.
    for (const name of ["a", "b", "c"]) await store.operations.send(new client.PutAttachmentOperation("users/1", name, Buffer.from("same"), "text/plain"));
    assert.deepEqual([(await statistics(store)).countOfAttachments, (await statistics(store)).countOfUniqueAttachments], [3, 1]);
    const session = store.openSession();
    const user = await session.load("users/1");
    session.advanced.attachments.delete(user, "a");
    session.advanced.attachments.delete("users/1", "b");
    session.advanced.attachments.delete("users/1", "never there");
    await session.saveChanges();
    assert.deepEqual(store.openSession().advanced.attachments.getNames(null), []);
    // Deleting an attachment a second time is not an error.
    await store.operations.send(new client.DeleteAttachmentOperation("users/1", "c"));
    await store.operations.send(new client.DeleteAttachmentOperation("users/1", "c"));
    const reader = store.openSession();
    const metadata = reader.advanced.getMetadataFor(await reader.load("users/1"));
    assert.equal(metadata["@flags"], undefined);
    assert.equal(metadata["@attachments"], undefined);
    assert.deepEqual([(await statistics(store)).countOfAttachments, (await statistics(store)).countOfUniqueAttachments], [0, 0]);
  });

  test("a batch may delete an attachment after it has deleted its document", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    await store.operations.send(new client.PutAttachmentOperation("users/1", "a", Buffer.from("x"), ""));
    const commands = [{ Type: "DELETE", Id: "users/1" }, { Type: "AttachmentDELETE", Id: "users/1", Name: "a", ChangeVector: null }];
    const response = await rawRequest(store.urls[0], `/databases/${store.database}/bulk_docs`, { method: "POST", body: { Commands: commands } });
    assert.equal(response.status, 201);
    assert.equal((await statistics(store)).countOfUniqueAttachments, 0);
  });

  test("uploads and downloads a 20 MB attachment", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    const content = randomBytes(20 << 20);
    const put = await store.operations.send(
      new client.PutAttachmentOperation("users/1", "big", content, "application/octet-stream")); // client 7 cannot send a stream here
    assert.equal(put.size, content.length);
    assert.equal(put.hash, sha256(content));
    assert.equal(put.documentId, "users/1");
    assert.equal(put.name, "big");
    assert.ok((await getAttachment(store, "users/1", "big")).content.equals(content));

    const session = store.openSession();
    session.advanced.attachments.store("users/1", "again", Readable.from(content), "x/y");
    session.advanced.attachments.store("users/1", "small", Buffer.from("small"), "x/y");
    await session.saveChanges();
    assert.ok((await getAttachment(store, "users/1", "again")).content.equals(content));
    assert.equal((await getAttachment(store, "users/1", "small")).content.toString(), "small");
    const stats = await statistics(store);
    assert.deepEqual([stats.countOfAttachments, stats.countOfUniqueAttachments], [3, 2]);
  });

  test("copies, moves and renames attachments", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }), "users/2": new User({ name: "Eve" }) });
    await store.operations.send(new client.PutAttachmentOperation("users/1", "a", Buffer.from("content"), "x/y"));
    let session = store.openSession();
    session.advanced.attachments.copy("users/1", "a", "users/2", "copy");
    await session.saveChanges();
    const copy = await getAttachment(store, "users/2", "copy");
    assert.equal(copy.content.toString(), "content");
    assert.equal(copy.details.contentType, "x/y");

    session = store.openSession();
    session.advanced.attachments.rename("users/1", "a", "b");
    await session.saveChanges();
    assert.equal(await getAttachment(store, "users/1", "a"), null);
    assert.equal((await getAttachment(store, "users/1", "b")).content.toString(), "content");

    session = store.openSession();
    session.advanced.attachments.move("users/1", "b", "users/2", "moved");
    await session.saveChanges();
    const reader = store.openSession();
    assert.deepEqual(reader.advanced.attachments.getNames(await reader.load("users/2")).map((a) => a.name), ["copy", "moved"]);
    assert.deepEqual(reader.advanced.attachments.getNames(await reader.load("users/1")), []);

    session = store.openSession();
    session.advanced.attachments.copy("users/2", "copy", "users/2", "moved");
    await assert.rejects(session.saveChanges(), { name: "ConcurrencyException" });
    session = store.openSession();
    session.advanced.attachments.copy("users/2", "nothing", "users/1", "x");
    await assert.rejects(session.saveChanges(), { name: "AttachmentDoesNotExistException" });
    session = store.openSession();
    session.advanced.attachments.copy("users/2", "copy", "users/404", "x");
    await assert.rejects(session.saveChanges(), { name: "DocumentDoesNotExistException" });
    const stats = await statistics(store);
    assert.deepEqual([stats.countOfAttachments, stats.countOfUniqueAttachments], [2, 1]);
  });

  test("rejects an attachment of a missing document, and rolls back the batch", async (t) => {
    const store = await newStore(t);
    const put = new client.PutAttachmentOperation("users/404", "a", Buffer.from("x"), "");
    await assert.rejects(store.operations.send(put), { name: "DocumentDoesNotExistException" });
    const session = store.openSession();
    await session.store(new User({ name: "Ada" }), "users/1");
    session.advanced.attachments.store("users/404", "a", Buffer.from("x"));
    await assert.rejects(session.saveChanges(), { name: "DocumentDoesNotExistException" });
    const stats = await statistics(store);
    assert.deepEqual([stats.countOfDocuments, stats.countOfUniqueAttachments], [0, 0]);
  });

  test("keeps attachments that revisions reference", async (t) => {
    const store = await newStore(t);
    // Each document keeps its four newest revisions.
    const configuration = new client.RevisionsConfiguration();
    const collection = Object.assign(new client.RevisionsCollectionConfiguration(), { minimumRevisionsToKeep: 4 });
    configuration.collections = new Map([["Users", collection]]);
    await store.maintenance.send(new client.ConfigureRevisionsOperation(configuration));
    await save(store, { "users/1": new User({ name: "Ada" }) });
    const etags = [];
    for (const name of ["a", "b", "c"]) {
      const put = await store.operations.send(new client.PutAttachmentOperation("users/1", name, Buffer.from(`content ${name}`), "x/y"));
      etags.push(Number(/A:(\d+)-/.exec(put.changeVector)[1]));
    }
    // The first write used the etags 1 and 2, for the document and its revision. Each put then uses
    // one etag for the attachment, one for the document, one for the new revision, and one for each
    // attachment of that revision.
    assert.deepEqual(etags, [3, 7, 12]);
    const counts = async () => {
      const s = await statistics(store);
      return [s.countOfAttachments, s.countOfUniqueAttachments, s.countOfRevisionDocuments];
    };
    // The document has three attachments, and its four revisions have 3, 2, 1 and 0, newest first.
    assert.deepEqual(await counts(), [9, 3, 4]);
    const session = store.openSession();
    const revisions = await session.advanced.revisions.getMetadataFor("users/1");
    assert.deepEqual(revisions.map((r) => (r["@attachments"] ?? []).length), [3, 2, 1, 0]);
    assert.match(revisions[0]["@flags"], /HasAttachments/);
    const revisionAttachment = await getAttachment(store, "users/1", "a", "Revision", revisions[2]["@change-vector"]);
    assert.equal(revisionAttachment.content.toString(), "content a");
    assert.equal(await getAttachment(store, "users/1", "b", "Revision", revisions[2]["@change-vector"]), null);

    // The delete removes the document's three attachments. It also adds a revision, which displaces
    // the oldest revision, the one without attachments.
    await session.delete("users/1");
    await session.saveChanges();
    assert.deepEqual(await counts(), [6, 3, 4]);
    assert.equal(await getAttachment(store, "users/1", "a"), null);
    assert.equal((await getAttachment(store, "users/1", "c", "Revision", revisions[0]["@change-vector"])).content.toString(), "content c");
    // Each further write displaces one revision, with its 1, 2 and then 3 attachments. The content
    // is deleted with the last revision that references it.
    for (const want of [[5, 3], [3, 3], [0, 0]]) {
      await save(store, { "users/1": new User({ name: `x${want}` }) });
      assert.deepEqual((await counts()).slice(0, 2), want);
    }
  });

  test("supports range requests and conditional requests", async (t) => {
    const store = await newStore(t);
    await save(store, { "users/1": new User({ name: "Ada" }) });
    await store.operations.send(new client.PutAttachmentOperation("users/1", "a", Buffer.from("0123456789"), "text/plain"));
    const [url, path] = [store.urls[0], `/databases/${store.database}/attachments?id=users%2F1&name=a`];
    const request = (headers, method) => rawRequest(url, path, { headers, method });
    const fullResponse = await request();
    assert.equal(fullResponse.text, "0123456789");
    assert.equal(fullResponse.headers.get("attachment-size"), "10");
    const partialResponse = await request({ Range: "bytes=2-4" });
    assert.deepEqual([partialResponse.status, partialResponse.text, partialResponse.headers.get("content-range")], [206, "234", "bytes 2-4/10"]);
    assert.equal((await request({ Range: "bytes=-3" })).text, "789");
    assert.equal((await request({ Range: "bytes=10-" })).status, 416);
    const etag = fullResponse.headers.get("etag");
    assert.equal((await request({ "If-None-Match": etag })).status, 304);
    // The server also accepts an ETag without quotes.
    assert.equal((await request({ "If-None-Match": etag.replaceAll('"', "") }, "HEAD")).status, 304);
    // If-Range does not match, so the response has the whole content.
    assert.equal((await request({ Range: "bytes=0-0", "If-Range": '"other"' })).status, 200);
    assert.equal((await request({ "If-Match": '"A:999-x"' }, "DELETE")).status, 409);
    assert.equal((await request({ "If-Match": etag }, "DELETE")).status, 204);
    assert.equal((await request()).status, 404);
    assert.equal((await request({}, "HEAD")).status, 404);
  });
});
