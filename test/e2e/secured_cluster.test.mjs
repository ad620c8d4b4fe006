// Tests the official clients against three secured nodes, which join with the command that the
// first node prints.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";

import { forEachClient, User } from "./clients.mjs";
import { until } from "./nodes.mjs";
import { BINARY, Server, tempDir } from "./server.mjs";

forEachClient((client) => {
  test("two nodes join with one command, a revoked token is refused, and the cluster serves after a CA rotation and a node failure", async (t) => {
    const dir = tempDir(t);
    const start = (name, args) => Server.start(t, ["--ServerUrl=https://127.0.0.1:0", `--DataDir=${path.join(dir, name)}`, ...args], { startMs: 60_000 });
    const pfx = path.join(dir, "a", "certificates", "admin.pfx");
    // run runs a command of the CLI as the first administrator.
    const run = (...args) => execFileSync(BINARY, [...args, `--cert=${pfx}`], { encoding: "utf8", stdio: "pipe" });
    const parseJoinArgs = (text) => /rookery serve (--join \S+ --token \S+)\n/.exec(text)?.[1].split(" ");

    const a = await start("a", ["--secure"]);
    await until("the join command is printed", () => parseJoinArgs(a.output));
    const others = await Promise.all(["b", "c"].map((name) => start(name, parseJoinArgs(a.output))));
    await until("both nodes report that they have joined", () => others.every((n) => /This is node [BC] of the cluster/.test(n.output)));
    await until("all nodes are voters", () => run("cluster", "status", a.url).match(/"Role":"Member"/g)?.length === 3);
    // The printed command has the join token named "first start", which has now been used twice.
    assert.match(run("cluster", "token", "list", a.url), /first start +Member .* 2\b/);

    const revokedJoinArgs = parseJoinArgs(run("cluster", "token", "create", a.url, "--name=late", "--uses=1"));
    // In the list of tokens, the ID is in the column before the name.
    run("cluster", "token", "revoke", a.url, /(\S+) +late/.exec(run("cluster", "token", "list", a.url))[1]);
    const late = await start("d", revokedJoinArgs);
    assert.equal((await late.exit()).code, 1);
    await until("the revoked token is reported", () => /join token.*\[token-unknown\]/.test(late.output));
    // A server that cannot start reports an error code. This one is given the port of node A.
    assert.throws(() => execFileSync(BINARY, ["serve", `--ServerUrl=${a.url}`, "--RunInMemory=true"], { stdio: "pipe" }), /port-in-use/);

    const store = new client.DocumentStore([a.url, ...others.map((n) => n.url)], "Shop", { type: "pfx", certificate: readFileSync(pfx), password: "" });
    t.after(() => store.dispose());
    store.initialize();
    await store.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: "Shop", encrypted: true }, 3));
    const session = store.openSession();
    session.advanced.waitForReplicationAfterSaveChanges({ replicas: 2 });
    await session.store(new User({ name: "Ada" }), "users/1");
    await session.saveChanges();

    assert.match(run("cert", "rotate-authority", others[0].url), /Signing[^]*Retired/);
    await a.kill();
    // The client fails over to another node, and trusts it although the client's PFX file has only
    // the retired certificate authority.
    assert.equal((await store.openSession().load("users/1")).name, "Ada");
  });
});
