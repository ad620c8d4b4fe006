// Walks through ten common tasks of an operator, and reports the clicks and the time of each. The
// manual lists the clicks, and the test fails if it needs another number.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { until } from "../../../test/e2e/nodes.mjs";
import { Server } from "../../../test/e2e/server.mjs";
import { heading, isRejectedRequest, waitForProvenBackup } from "./backups.mjs";
import { Studio, tempDir } from "./browser.mjs";
import { Steps } from "./steps.mjs";

const read = (file) => readFileSync(new URL(file, import.meta.url), "utf8");
const MANUAL = read("../../../docs/reference/studio-features.md");

test("the feature matrix lists every view", () => {
  const listed = MANUAL.split("\n").flatMap((row) => row.split(" | ")[1]?.split(", ") ?? []);
  const titles = [...read("../src/views.ts").matchAll(/^ {4}title: "(.+)",$/gm)].map((match) => match[1]);
  assert.ok(titles.length > 0);
  assert.deepEqual(
    titles.filter((title) => !listed.includes(title)),
    [],
  );
});

test("ten operator tasks take the documented clicks", async (t) => {
  const studio = await Studio.open(t, { secured: true, sample: true, args: [] });
  const page = await studio.page("", { key: (await studio.key("ops", "ClusterAdmin")).Key, expected: isRejectedRequest });
  const menu = page.getByRole("navigation", { name: "Views" });
  const dialog = page.getByRole("dialog");
  const northwind = page.getByRole("row").filter({ has: page.getByRole("link", { name: "Northwind", exact: true }) });
  const status = () => studio.call("GET", "/admin/cluster/status");
  const accounts = async () => (await studio.call("GET", "/admin/api-keys")).Results.map((key) => key.Account);
  const openNorthwind = async (steps) => {
    await steps.follow(northwind, "Northwind");
    await menu.getByRole("button", { name: "switch database" }).waitFor();
  };

  // task starts at the list of databases, and times run until it has seen the task's effect.
  const task = (name, run) =>
    t.test(name, async (t) => {
      await page.goto(`${studio.url}/studio/`);
      await northwind.waitFor();
      const steps = new Steps();
      await run(steps);
      t.diagnostic(String(steps));
      const row = `| ${name} | ${steps.clicks} | ${steps.fields} |`;
      assert.ok(MANUAL.includes(row), `the manual lacks ${row}`);
    });

  await task("create a database", async (steps) => {
    await steps.click(page, "New database");
    await steps.fill(dialog, "Name", "Shop");
    await steps.click(dialog, "Create");
    await page.waitForURL(/db\/Shop/);
  });

  await task("compact a database", async (steps) => {
    await steps.click(northwind, "Compact");
    await page
      .getByText(/^Northwind compacted/)
      .first()
      .waitFor();
  });

  await task("schedule backups", async (steps) => {
    await steps.follow(northwind, "No backup schedule");
    await steps.follow(page, /^Folder/);
    await steps.fill(page, /^Path on the server/, tempDir(t));
    await steps.click(page, "Save");
    await waitForProvenBackup(studio);
  });

  await task("restore a backup", async (steps) => {
    await openNorthwind(steps);
    await steps.follow(menu, "Backups");
    await steps.click(page, "Restore to this point…");
    await steps.fill(dialog, "New database", "Copy");
    await steps.click(dialog, "Restore database");
    await dialog.getByText(/^Copy restored with 1,0\d\d documents/).waitFor();
  });

  await task("create an API key", async (steps) => {
    await steps.follow(menu, "Access");
    await steps.click(page, "New API key");
    await steps.fill(dialog, "Account", "monitoring");
    await steps.click(dialog, /^Operator/, "radio");
    await steps.click(dialog, "Create key");
    await until("the key exists", async () => (await accounts()).includes("monitoring"));
  });

  await task("revoke an API key", async (steps) => {
    await steps.follow(menu, "Access");
    await steps.click(page, /^Revoke monitoring/);
    await steps.click(dialog, "Revoke key");
    await until("the key is gone", async () => !(await accounts()).includes("monitoring"));
  });

  await task("add a node", async (steps) => {
    await steps.follow(menu, "Cluster");
    await steps.click(page, "Add node");
    await steps.click(dialog, "Create join token");
    const joinArgs = (await dialog.getByText(/--token rkj1/).innerText()).split(" ").slice(2);
    let server;
    t.after(() => server?.kill()); // before its directory is removed
    server = await Server.start(t, ["--ServerUrl=https://127.0.0.1:0", `--DataDir=${tempDir(t)}`, ...joinArgs], { startMs: 60_000 });
    await until("B votes", async () => (await status()).Nodes[1]?.Role === "Member");
  });

  await task("add a replica", async (steps) => {
    await openNorthwind(steps);
    await steps.follow(menu, "Overview");
    await steps.follow(page, "Replicas");
    await steps.click(page, "Add replica");
    await steps.click(dialog, "Add replica");
    await until("B has caught up", async () => (await status()).Databases.find((d) => d.Name === "Northwind").Members.includes("B"));
  });

  await task("download a debug package", async (steps) => {
    await steps.follow(menu, "Diagnostics");
    await steps.follow(page, "Debug package");
    const [download] = await Promise.all([page.waitForEvent("download"), steps.follow(page, /Download/)]);
    assert.ok(readFileSync(await download.path()).includes("Northwind/stats.json"));
  });

  await task("drain a node", async (steps) => {
    await steps.follow(menu, "Cluster");
    await steps.click(page, "Drain node B");
    await steps.click(dialog, "Drain node");
    await heading(page, /^(Node B is safe to stop|Don't stop node B yet)/).waitFor();
    assert.ok((await status()).Nodes[1].Draining);
  });
});
