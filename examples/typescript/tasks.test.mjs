import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";

import { BINARY, Server, tempDir } from "../../test/e2e/server.mjs";

test("the description passes the linter, and a client generated from it works", async (t) => {
  const dir = tempDir(t);
  const args = ["--secure", "--ServerUrl=https://127.0.0.1:0", `--DataDir=${dir}`];
  const { url } = await Server.start(t, args, { startMs: 60_000 });
  const ca = `${dir}/certificates/ca.pem`;
  const env = {
    ...process.env,
    ROOKERY_URL: url,
    ROOKERY_CERT: `${dir}/certificates/admin.pfx`,
    NODE_EXTRA_CA_CERTS: ca,
    REDOCLY_TELEMETRY: "off",
    REDOCLY_SUPPRESS_UPDATE_NOTICE: "true",
  };
  const run = (program, ...args) => execFileSync(program, args, { env, encoding: "utf8", stdio: "pipe" }).trim();

  run("curl", "-fsS", "--cacert", ca, `${url}/openapi.json`, "--create-dirs", "-o", "build/openapi.json");
  run("node_modules/.bin/redocly", "lint", "--format=summary", "build/openapi.json");
  run("npm", "run", "build");

  run(BINARY, "database", "create", `${url}/Tasks`);
  env.ROOKERY_API_KEY = run(BINARY, "api-key", "create", url, "tasks", "--access", "Tasks=ReadWrite");
  const tasks = (...args) => run("node", "tasks.ts", ...args);
  for (const title of ["Write", "Review", "Ship"]) tasks("add", title);
  tasks("finish", "tasks/1");
  assert.equal(tasks("list"), "tasks/2 Review\ntasks/3 Ship");
  assert.throws(() => tasks("finish", "tasks/9"), /404/);
});
