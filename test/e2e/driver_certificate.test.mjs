// Tests a secured server started the way the official clients' test drivers (the harnesses of their
// own test suites) start it. Server and client share one PFX file from OpenSSL, whose certificate
// has CN=localhost and no subject alternative name.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, readFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { forEachClient, save, User } from "./clients.mjs";
import { Server, tempDir } from "./server.mjs";

forEachClient((client) => {
  test("a client with the server's certificate is an administrator, until that certificate is replaced", async (t) => {
    const dir = tempDir(t);
    const openssl = (args) => execFileSync("openssl", args.split(" "), { cwd: dir, stdio: "pipe" });
    const read = (name) => readFileSync(path.join(dir, name));
    // issue creates <name>.pfx, with a new key and a certificate from the test CA that is valid for
    // both a server and a client.
    const issue = (name) => {
      openssl(`req -new -newkey rsa:2048 -nodes -subj /CN=localhost -addext extendedKeyUsage=serverAuth,clientAuth -keyout ${name}.key -out ${name}.csr`);
      openssl(`x509 -req -in ${name}.csr -CA ca.crt -CAkey ca.key -copy_extensions copy -days 2 -out ${name}.crt`);
      openssl(`pkcs12 -export -inkey ${name}.key -in ${name}.crt -passout pass: -out ${name}.pfx`);
      chmodSync(path.join(dir, `${name}.pfx`), 0o644); // the mode that the file has in a Git checkout
    };
    openssl("req -x509 -newkey rsa:2048 -nodes -subj /CN=test-ca -days 2 -keyout ca.key -out ca.crt");
    issue("server");

    const { url } = await Server.start(t, [
      "--RunInMemory=true", `--Security.Certificate.Path=${path.join(dir, "server.pfx")}`, "--ServerUrl=https://localhost:0", "--ServerUrl.Tcp=tcp://localhost:0",
      `--DataDir=${path.join(dir, "data")}`,
    ]);
    const open = (file) => {
      const store = new client.DocumentStore(url, "Shop", { type: "pfx", certificate: read(file), password: "", ca: read("ca.crt") });
      t.after(() => store.dispose());
      return store.initialize();
    };
    const admin = open("server.pfx");
    await admin.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Shop" }));
    await save(admin, { "users/1": new User({ name: "Ada" }) });
    const { rawData } = await admin.maintenance.server.send(new client.CreateClientCertificateOperation("other", {}, "ValidUser"));
    // rawData is a ZIP archive with the files of the new certificate.
    assert.ok(rawData.length > 4096);
    // An in-memory server with a configured certificate does not create its data directory.
    assert.ok(!existsSync(path.join(dir, "data")));

    // replace replaces the server's certificate; true means immediately.
    const replace = (bytes) => admin.maintenance.server.send(new client.ReplaceClusterCertificateOperation(bytes, true));
    await assert.rejects(replace(Buffer.from([1, 2, 3, 4])), /Unable to load the provided certificate/);
    issue("next");
    await replace(read("next.pfx"));
    await assert.rejects(admin.openSession().load("users/1"), { name: "AuthorizationException" });
    assert.equal((await open("next.pfx").openSession().load("users/1")).name, "Ada");
  });
});
