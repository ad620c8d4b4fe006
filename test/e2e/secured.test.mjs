// Tests a server with TLS: the official clients use and manage the certificates that it issues.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { forEachClient, save, User } from "./clients.mjs";
import { BINARY, Server, tempDir } from "./server.mjs";

forEachClient((client) => {
  test("a certificate is created, used, changed and revoked", async (t) => {
    const dir = tempDir(t);
    const args = ["--secure", "--ServerUrl=https://127.0.0.1:0", "--RunInMemory=true", `--DataDir=${dir}`];
    const { url } = await Server.start(t, args, { startMs: 60_000 }); // generating an RSA key takes a random amount of time
    const open = (file) => {
      const store = new client.DocumentStore(url, "Shop", { type: "pfx", certificate: readFileSync(path.join(dir, file)), password: "" });
      t.after(() => store.dispose());
      return store.initialize();
    };
    // cert runs the command "rookery cert <verb>" as the first administrator, whose certificate the
    // server has written to certificates/.
    const cert = (verb, ...rest) => execFileSync(BINARY, ["cert", verb, url, ...rest, "--cert=certificates/admin.pem"], { cwd: dir, encoding: "utf8", stdio: "pipe" });
    const assertUnauthorized = (action) => assert.rejects(action, { name: "AuthorizationException" });

    const admin = open("certificates/admin.pfx");
    await admin.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Shop", encrypted: true }));
    await save(admin, { "users/1": new User({ name: "Ada" }) });

    cert("create", "app.pfx", "--access=Shop=Read");
    assert.throws(() => cert("create", "app.pfx"), /exists/); // the file is not overwritten
    const app = open("app.pfx");
    assert.equal((await app.openSession().load("users/1")).name, "Ada");
    await assertUnauthorized(() => save(app, { "users/2": new User({}) }));

    const { thumbprint } = (await admin.maintenance.server.send(new client.GetCertificatesOperation(0, 20))).find((c) => c.name === "app");
    cert("edit", thumbprint, "--access=Shop=ReadWrite");
    assert.match(cert("list"), /app .*ValidUser +Shop=ReadWrite/);
    await save(app, { "users/2": new User({}) });

    await admin.maintenance.server.send(new client.DeleteCertificateOperation(thumbprint));
    await assertUnauthorized(() => app.openSession().load("users/1"));
    // The certificate was deleted from the server. Register the same file again, now as an
    // operator, who may create certificates.
    cert("add", "app.pfx", "--clearance=Operator");
    assert.ok(await app.openSession().load("users/2"));
    const { rawData } = await app.maintenance.server.send(new client.CreateClientCertificateOperation("other", {}, "ValidUser"));
    assert.equal(rawData.subarray(0, 2).toString(), "PK"); // the signature of a ZIP archive
    cert("revoke", thumbprint);
    await assertUnauthorized(() => app.openSession().load("users/2"));
  });
});
