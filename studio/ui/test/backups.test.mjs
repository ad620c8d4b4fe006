import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import path from "node:path";
import { test } from "node:test";

import { until } from "../../../test/e2e/nodes.mjs";
import { Server } from "../../../test/e2e/server.mjs";
import { button, toggleCorruption, assertFitsPhone, heading, waitForProvenBackup, backupStatus, isRejectedRequest } from "./backups.mjs";
import { assertAccessible, assertAccessibleInBothThemes, skipInMainRun, Studio, tempDir } from "./browser.mjs";

// MARKUP is a schedule name that is hard to display. If the page rendered it as HTML, it would have
// an element with the class "hostile".
const MARKUP = '<b class="hostile">50% 🐦</b>';

test("a backup shows its progress and is canceled; a schedule is edited, verified, disabled and deleted", skipInMainRun, async (t) => {
  const folder = tempDir(t);
  const studio = await Studio.open(t, { sample: true });
  // The schedule is due only on February 29, so backups run only on request. The rate limit leaves
  // time to cancel one. The editor does not show MentorNode, and must preserve it.
  const slow = { Name: MARKUP, BackupType: "Snapshot", FullBackupFrequency: "0 0 29 2 *", MaxBytesPerSec: 1024, MentorNode: "A" };
  await studio.call("POST", "/databases/Northwind/admin/periodic-backup", { ...slow, LocalSettings: { FolderPath: folder } });
  const page = await studio.page("#/db/Northwind/backups", { expected: isRejectedRequest });
  const backUp = async () => {
    await button(page, "Back up now").click();
    await button(page, "Start backup").click();
  };
  await page.getByText("No restore points yet.").waitFor();
  await backUp();
  const running = page.getByRole("region", { name: `Full backup of “${MARKUP}”` });
  await running.getByRole("progressbar").waitFor();
  await assertAccessible(page);
  await button(running, "Cancel").click();
  await page.getByText("Full backup of Northwind canceled.").first().waitFor();
  assert.equal(await page.locator(".hostile").count(), 0);

  await page.getByRole("link", { name: "Edit", exact: true }).click();
  // The hour 25 and an unknown time zone are reported as errors.
  await page.getByLabel("Cron expression of full backups").fill("0 25 * * *");
  await page.locator("p.error").getByText("25").waitFor();
  await page.getByLabel("Cron expression of full backups").fill("30 3 29 2 *");
  await page.getByLabel("Time zone").fill("Mars/Olympus");
  await page.locator("p.error").getByText("Mars/Olympus").waitFor();
  await button(page, "Save").click();
  await page.getByRole("alert").getByText("Mars/Olympus").waitFor();
  await page.getByLabel("Time zone").fill("Asia/Tokyo");
  await page.getByLabel("Rate limit").fill("");
  await button(page, "Save").click();
  await page.getByText("30 3 29 2 * (Asia/Tokyo)").waitFor();
  assert.equal((await backupStatus(studio)).Tasks[0].Definition.MentorNode, "A", "the editor dropped a property that it does not show");

  await backUp();
  await page.getByText("Full backup of Northwind completed.").first().waitFor();
  await button(page, "Run a drill").click();
  await page.getByText("Restore drill of Northwind passed.").first().waitFor();
  await button(page, "Verify files").click();
  await page.getByText(/^Verified .* none damaged\.$/).waitFor();
  const name = toggleCorruption(folder);
  await button(page, "Verify files").click();
  await page.getByRole("list", { name: "Damaged files" }).getByText(name).waitFor();
  await heading(page, "Verification found a problem").waitFor();
  await page.locator(".track .damaged").waitFor();
  await assertAccessibleInBothThemes(page);
  await assertFitsPhone(page);

  await page.reload(); // clear the notifications, which cover buttons
  await button(page, "Disable").click();
  await button(page, "Enable").waitFor();
  assert.ok(await button(page, "Back up now").isDisabled());
  await button(page, "Delete").click();
  await button(page, "Delete schedule").click();
  await heading(page, "Northwind has no backup schedule").waitFor();
});

test("a server-wide schedule with a new key is restored on an empty server", skipInMainRun, async (t) => {
  const folder = tempDir(t);
  // This setting allows encryption on a server without TLS.
  const allowed = "--Security.UnsecuredEncryption.Allowed=true";
  const sourceStudio = await Studio.open(t, { sample: true, args: ["--RunInMemory=true", allowed] });
  await sourceStudio.call("PUT", "/admin/databases?name=Scratch", { DatabaseName: "Scratch" });
  const editor = await sourceStudio.page("#/backups");
  await editor.getByRole("link", { name: "New server-wide schedule" }).click();
  await editor.getByLabel("Path on the server").fill(folder);
  await editor.getByLabel("Scratch").check();
  await editor.getByLabel("Encrypt backups").selectOption("With a new key");
  const key = await editor.locator(".copyable code").innerText();
  assert.ok(await button(editor, "Save").isDisabled(), "Save must be disabled until the key is saved");
  await editor.getByLabel("I have saved the key").check();
  await button(editor, "Save").click();
  await editor.getByRole("row", { name: /^Northwind Proven/ }).waitFor();
  await editor.getByRole("row", { name: /^Scratch No backup schedule/ }).waitFor();
  await assertAccessibleInBothThemes(editor);
  await assertFitsPhone(editor);
  // Editing the schedule keeps its key, although the server never sends the key back to the
  // browser: the first backup of Scratch, made after the edit, is opened with that key below.
  await editor.getByRole("link", { name: "Main" }).click();
  await editor.getByLabel("Scratch").uncheck();
  await button(editor, "Save").click();
  await waitForProvenBackup(sourceStudio, "Scratch");
  await button(editor, "Delete Main").click();
  await editor.getByText("The encryption key for these backups will be deleted from the server.").waitFor();
  await button(editor, "Delete schedule").click();
  await editor.getByText("No server-wide schedules yet.").waitFor();
  await editor.context().close();
  await sourceStudio.server.kill();

  const studio = await Studio.open(t, { args: [`--DataDir=${tempDir(t)}`, allowed] });
  const page = await studio.page("", { expected: isRejectedRequest });
  await page.getByRole("link", { name: "Restore from a backup" }).click();
  const findBackups = async (location, key) => {
    await page.getByLabel("Path on the server").fill(location);
    await page.getByLabel("Encryption key").fill(key);
    await button(page, "Find backups").click();
  };
  await findBackups(tempDir(t), "");
  await page.getByText("No backups here.").waitFor();
  await findBackups(path.join(folder, "Scratch"), "");
  await page.locator("p.error").getByText("key").first().waitFor();
  await findBackups(path.join(folder, "Scratch"), key);
  await page.getByRole("slider", { name: "Scratch" }).waitFor();
  await findBackups(path.join(folder, "Northwind"), key);
  await page.getByRole("slider", { name: "Northwind" }).waitFor();
  await assertAccessibleInBothThemes(page);
  await assertFitsPhone(page);

  // A restore from a damaged backup fails and names the file. After the repair, it succeeds.
  const name = toggleCorruption(path.join(folder, "Northwind"));
  const dialog = page.getByRole("dialog");
  await button(page, "Restore to this point…").click();
  await dialog.getByLabel("Encryption at rest").selectOption("Encrypted with a new key");
  assert.ok(await button(dialog, "Restore database").isDisabled(), "Restore must be disabled until the key is saved");
  await dialog.getByLabel("I have saved the key").check();
  await button(dialog, "Restore database").click();
  await dialog.getByRole("alert").getByText(name).waitFor();
  toggleCorruption(path.join(folder, "Northwind"));
  await button(dialog, "Restore database").click();
  await dialog.getByRole("link", { name: "Open database" }).click();
  await page
    .getByRole("row", { name: /employees/ })
    .first()
    .waitFor();
  assert.equal((await studio.call("GET", "/databases")).Databases[0].IsEncrypted, true);
});

test("a failing target shows its error, and its secret stays on the server", skipInMainRun, async (t) => {
  // bucket is a fake S3 server that rejects every request.
  const authHeaders = [];
  const bucket = http.createServer((request, response) => {
    authHeaders.push(request.headers.authorization);
    request.resume();
    response.writeHead(403, { "Content-Type": "application/xml" });
    response.end("<Error><Code>InvalidAccessKeyId</Code><Message>No such access key</Message></Error>");
  });
  await once(bucket.listen(0, "127.0.0.1"), "listening");
  t.after(() => bucket.close());
  const studio = await Studio.open(t, { sample: true, args: ["--RunInMemory=true", "--Outgoing.AllowLoopback=true"] });
  const page = await studio.page("#/db/Northwind/backup-schedule?target=S3", { expected: isRejectedRequest });
  const fields = { "Server URL": `http://127.0.0.1:${bucket.address().port}`, Bucket: "vault", Region: "here", "Access key": " ada " };
  for (const [label, text] of Object.entries({ ...fields, "Secret key": "lovelace" }))
    await page.getByLabel(label, { exact: true }).fill(text);
  await page.getByText("More settings").click();
  await page.getByLabel("Use path-style URLs").check();
  await button(page, "Test connection").click();
  await page
    .getByRole("status")
    .getByText(/InvalidAccessKeyId|No such access key/)
    .waitFor();
  // The spaces around the access key were trimmed.
  assert.match(authHeaders[0], /Credential=ada\//);
  await button(page, "Save").click();
  await page.getByRole("row", { name: /s3:\/\/vault.* Failing/ }).waitFor();
  await assertAccessibleInBothThemes(page);
  await assertFitsPhone(page);

  await page.getByRole("link", { name: "Edit", exact: true }).click();
  await button(page, "Replace secret key").waitFor();
  await button(page, "Test connection").click(); // with the stored secret
  await page
    .getByRole("status")
    .getByText(/InvalidAccessKeyId|No such access key/)
    .waitFor();
  for (const kind of ["Azure", "SFTP"]) await page.getByRole("checkbox", { name: kind }).check();
  await assertAccessibleInBothThemes(page);
  await assertFitsPhone(page);
  assert.doesNotMatch(JSON.stringify(await backupStatus(studio)), /lovelace/);
});

test("a backup runs on another node; before a replica is removed, a dialog lists those that stay", skipInMainRun, async (t) => {
  const folder = tempDir(t);
  const studio = await Studio.open(t, { sample: true });
  const second = await Server.start(t, ["--RunInMemory=true", "--join", studio.url]);
  const page = await studio.page("#/cluster", { expected: isRejectedRequest });
  await heading(page, "Both nodes are up").waitFor();
  await studio.call("PUT", "/admin/databases/node?name=Northwind&node=B");
  await page.goto(`${studio.url}/studio/#/db/Northwind/replicas`);
  await heading(page, "Both replicas are members").waitFor();
  const taskOnB = { Name: "On B", FullBackupFrequency: "0 0 29 2 *", MentorNode: "B", PinToMentorNode: true };
  await studio.call("POST", "/databases/Northwind/admin/periodic-backup", { ...taskOnB, LocalSettings: { FolderPath: folder } });
  await until("B runs the task", async () =>
    (await backupStatus(studio)).Tasks.some((s) => s.Owner === "B" && s.State === "Active" && s.Live),
  );
  await page.getByRole("link", { name: "Backups", exact: true }).click();
  await button(page, "Back up now").click();
  await button(page, "Start backup").click();
  await page.getByText("Full backup of Northwind completed.").first().waitFor();
  await heading(page, "You can restore Northwind as it was at").waitFor();
  await page.getByRole("slider").waitFor();

  await page.getByRole("link", { name: "Overview", exact: true }).click();
  await page.getByRole("link", { name: "Replicas", exact: true }).click();
  await button(page, "Remove the replica on node A").click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("row", { name: "A Member Up Will be deleted" }).waitFor();
  await dialog.getByRole("row", { name: "B Member Up Stays" }).waitFor();
  await dialog.getByText("The database stays available on B.").waitFor();
  await dialog.getByText(/^Last proven backup: \d{4}/).waitFor();
  await second.kill();
  await dialog.getByText("This is the last healthy copy.").waitFor();
  await assertAccessible(page);
});
