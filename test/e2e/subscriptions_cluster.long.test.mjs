// Tests for subscription workers with TLS, and on three nodes. The owner of a subscription is the
// node that runs it. The property mentorNode names the preferred owner; it is unrelated to the
// mentor of a replica.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { forEachClient, openStore, rawRequest, save } from "./clients.mjs";
import { startCluster, until } from "./nodes.mjs";
import { BINARY, Server, tempDir } from "./server.mjs";
import { users, Worker } from "./workers.mjs";

forEachClient((client) => {
  // openSecured opens a store on the database Shop with the client certificate in a PFX file. The
  // optional ca is the file of a certificate authority to trust.
  const openSecured = (t, urls, file, ca) => {
    const store = new client.DocumentStore(urls, "Shop", { type: "pfx", certificate: readFileSync(file), password: "", ca: ca && readFileSync(ca) });
    t.after(() => store.dispose());
    return store.initialize();
  };
  const createShop = (store, replicas) => store.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Shop" }, replicas));

  test("a worker on the HTTPS port needs write access, and stops when its certificate is revoked", async (t) => {
    const dir = tempDir(t);
    const { url } = await Server.start(t, ["--secure", "--ServerUrl=https://127.0.0.1:0", "--RunInMemory=true", `--DataDir=${dir}`], { startMs: 60_000 });
    const cert = (verb, ...rest) => execFileSync(BINARY, ["cert", verb, url, ...rest, "--cert=certificates/admin.pem"], { cwd: dir, stdio: "pipe" });
    const admin = openSecured(t, url, path.join(dir, "certificates", "admin.pfx"));
    await createShop(admin);
    await admin.subscriptions.create({ name: "feed", query: "from Users" });
    await save(admin, users(1, 3));

    cert("create", "app.pfx", "--access=Shop=Read");
    const app = openSecured(t, url, path.join(dir, "app.pfx"));
    assert.equal(await new Worker(t, app, "feed").waitForError(), "AuthorizationException");
    const { thumbprint } = (await admin.maintenance.server.send(new client.GetCertificatesOperation(0, 20))).find((c) => c.name === "app");
    cert("edit", thumbprint, "--access=Shop=ReadWrite");
    const worker = await new Worker(t, app, "feed").waitForAcks(3);
    assert.deepEqual(worker.retries, []);
    cert("revoke", thumbprint);
    assert.equal(await worker.waitForError(), "AuthorizationException");
  });

  // The server's certificate comes from a CA that the test creates, not from the cluster's own.
  // Each row has a description, the OpenSSL arguments that add a subject alternative name, and the
  // server arguments that give workers a separate TCP port.
  for (const [description, altNameArgs, tcpPortArgs] of [
    ["without alternative names, on the https port", "", []],
    ["without alternative names, on a TCP port", "", ["--ServerUrl.Tcp=tcp://localhost:0"]],
    ["for a DNS name, on a TCP port", " -addext subjectAltName=DNS:localhost", ["--ServerUrl.Tcp=tcp://localhost:0"]],
  ]) {
    test(`a worker trusts a server certificate from an external CA ${description}`, async (t) => {
      const dir = tempDir(t);
      const openssl = (args) => execFileSync("openssl", args.split(" "), { cwd: dir, stdio: "pipe" });
      const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
      openssl(`req -x509 ${key} -subj /CN=test-ca -days 2 -keyout ca.key -out ca.crt`);
      openssl(`req -new ${key} -subj /CN=localhost -addext extendedKeyUsage=serverAuth,clientAuth${altNameArgs} -keyout s.key -out s.csr`);
      openssl("x509 -req -in s.csr -CA ca.crt -CAkey ca.key -copy_extensions copy -days 2 -out s.crt");
      openssl("pkcs12 -export -inkey s.key -in s.crt -passout pass: -out s.pfx");
      const pfx = path.join(dir, "s.pfx");
      const { url } = await Server.start(t, ["--RunInMemory=true", `--Security.Certificate.Path=${pfx}`, "--ServerUrl=https://localhost:0", ...tcpPortArgs]);
      const store = openSecured(t, url, pfx, path.join(dir, "ca.crt"));
      await createShop(store);
      await save(store, users(1, 1));
      const worker = new Worker(t, store, await store.subscriptions.create({ query: "from Users" }));
      await worker.until("a document", () => worker.confirmed > 0 || worker.retries.length > 0);
      assert.deepEqual(worker.retries, []);
    });
  }

  test("a worker finds the owner node, follows a redirect, and survives the owner's failure", async (t) => {
    const nodes = await startCluster(t);
    const store = openStore(t, client, nodes.map((n) => n.url), "Shop");
    await createShop(store, 3);
    const saveReplicated = async (documents) => {
      const session = store.openSession();
      session.advanced.waitForReplicationAfterSaveChanges({ replicas: 2 });
      for (const [id, user] of Object.entries(documents)) await session.store(user, id);
      await session.saveChanges();
    };
    // owner asks a node which node owns the subscription "feed", as a worker does before it
    // connects.
    const owner = async (node) => (await rawRequest(node.url, "/info/remote-task/tcp?database=Shop&remote-task=feed")).json?.NodeTag;
    const waitForOwner = (tag) => until(`all nodes report ${tag} as the owner`, async () => (await Promise.all(nodes.map(owner))).every((reported) => reported === tag));
    await store.subscriptions.create({ name: "feed", query: "from Users", mentorNode: "B" });
    await waitForOwner("B");
    await saveReplicated(users(1, 10));
    const worker = await new Worker(t, store, "feed").waitForAcks(10);
    assert.deepEqual([worker.clientWorker.currentNodeTag, worker.retries], ["B", []]);

    await store.subscriptions.update({ name: "feed", mentorNode: "C" });
    await worker.until("a redirect", () => worker.retries.length > 0);
    assert.deepEqual([worker.retries[0].name, worker.retries[0].appropriateNode], ["SubscriptionDoesNotBelongToNodeException", "C"]);
    await saveReplicated(users(11, 20));
    await worker.waitForAcks(20);

    await nodes[2].kill(); // C, the owner
    await save(store, users(21, 30));
    await worker.until("the remaining documents", () => worker.ids.includes("users/30") && worker.confirmed === worker.items.length);
    assert.deepEqual(worker.ids, Object.keys(users(1, 30)));
  });

  test("on three secured nodes a worker gets the address and the certificate of the owner", async (t) => {
    const dir = tempDir(t);
    const nodes = [];
    const start = async (name, args) => nodes.push(await Server.start(t, ["--ServerUrl=https://127.0.0.1:0", `--DataDir=${path.join(dir, name)}`, ...args], { startMs: 60_000 }));
    const joinArgs = () => /rookery serve (--join \S+ --token \S+)\n/.exec(nodes[0].output)?.[1].split(" ");
    await start("a", ["--secure"]);
    await until("the join command is printed", joinArgs);
    for (const name of ["b", "c"]) await start(name, joinArgs());
    const pfx = path.join(dir, "a", "certificates", "admin.pfx");
    const status = () => execFileSync(BINARY, ["cluster", "status", nodes[0].url, `--cert=${pfx}`], { encoding: "utf8", stdio: "pipe" });
    await until("all nodes are voters", () => status().match(/"Role":"Member"/g)?.length === 3);

    const store = openSecured(t, nodes[0].url, pfx);
    await createShop(store, 3);
    await save(store, users(1, 3));
    for (const tag of ["A", "B", "C"]) {
      const worker = await new Worker(t, store, await store.subscriptions.create({ query: "from Users", mentorNode: tag })).waitForAcks(3);
      assert.deepEqual([worker.clientWorker.currentNodeTag, worker.retries], [tag, []]);
      worker.close();
    }
    // Kill the nodes before the cleanup of the test removes their directories.
    await Promise.all(nodes.map((node) => node.kill()));
  });
});
