import assert from "node:assert/strict";
import { test } from "node:test";

import { until } from "../../../test/e2e/nodes.mjs";
import { button, assertFitsPhone, heading, putNote, loadNoteText, isRejectedRequest } from "./backups.mjs";
import { assertAccessible, assertAccessibleInBothThemes, intercept, skipInMainRun, saveScreenshot, Studio, tempDir } from "./browser.mjs";

test("a first backup passes its drill, and restores a point in time, a document and a collection", skipInMainRun, async (t) => {
  const folder = tempDir(t);
  const studio = await Studio.open(t, { sample: true, args: [`--DataDir=${tempDir(t)}`] });
  await studio.call("POST", "/databases/Northwind/admin/expiration/config", { Disabled: false });
  const page = await studio.page("#/databases", { width: 1440, height: 900 });
  await page.getByRole("link", { name: "No backup schedule" }).click();
  await heading(page, "Northwind has no backup schedule").waitFor();
  await page.getByRole("contentinfo").getByText("No backup schedule").waitFor();
  await assertAccessible(page);

  await page.getByRole("link", { name: "Folder" }).click();
  await page.getByLabel("Path on the server").fill(folder);
  await button(page, "Test connection").click();
  await page.getByText(`${folder} works.`).waitFor();
  await page
    .getByText(/^Next, in your local time: \d{4}/)
    .nth(1)
    .waitFor();
  await assertAccessibleInBothThemes(page);
  await assertFitsPhone(page);
  await button(page, "Save").click();
  await heading(page, "You can restore Northwind to any moment").waitFor();
  await page.getByRole("region", { name: "Restore drills" }).getByText("Passed:").first().waitFor();
  await page.locator(".track .proven").waitFor();
  await page
    .getByRole("contentinfo")
    .getByText(/backup/i)
    .waitFor({ state: "detached" });

  await putNote(studio, "notes/1", "right");
  await putNote(studio, "notes/2", "deleted by mistake");
  // The test restores to restoreTime, which is after the two writes above and before the mistakes
  // below.
  const restoreTime = new Date(Date.now() + 1);
  await until("a later time", () => Date.now() > restoreTime);
  await putNote(studio, "notes/1", "wrong");
  await studio.call("DELETE", "/databases/Northwind/docs?id=notes/2");
  await page.getByLabel("Time or transaction").fill(restoreTime.toISOString());
  await page.getByText(/^Restores the full backup of .* of the log\.$/).waitFor();
  await assertAccessibleInBothThemes(page);
  await assertFitsPhone(page);
  await saveScreenshot(page, "backups");

  const dialog = page.getByRole("dialog");
  const restore = button(page, "Restore to this point…");
  await restore.click();
  await dialog.getByLabel("New database", { exact: true }).fill("northwind");
  await dialog.getByText("A restore never overwrites a database").waitFor();
  assert.ok(await button(dialog, "Restore database").isDisabled());
  await dialog.getByLabel("New database", { exact: true }).fill("Copy");
  await assertAccessible(page);
  await button(dialog, "Restore database").click();
  await dialog.getByText(/^Copy restored with 1,0\d\d documents\.$/).waitFor();
  assert.equal(await loadNoteText(studio, "Copy", "notes/1"), "right");
  await button(dialog.locator("footer"), "Close").click();

  await restore.click();
  await dialog.getByLabel("One document").check();
  await dialog.getByLabel("Document ID").fill("notes/3");
  await button(dialog, "Compare versions").click();
  await dialog.getByText("The backup has no document “notes/3”").waitFor();
  await dialog.getByLabel("Document ID").fill("notes/1");
  await button(dialog, "Compare versions").click();
  await dialog.getByLabel("Current", { exact: true }).getByText("wrong").waitFor();
  await dialog.getByLabel("In the backup").getByText("right").waitFor();
  assert.equal(await loadNoteText(studio, "Northwind", "notes/1"), "wrong", "the document was restored before the user confirmed");
  await assertAccessible(page);
  await assertFitsPhone(page);
  await button(dialog, "Restore document").click();
  await dialog.getByText("1 document restored into Northwind.").waitFor();
  assert.equal(await loadNoteText(studio, "Northwind", "notes/1"), "right");
  await page.keyboard.press("Escape");

  await putNote(studio, "notes/1", "newer");
  await restore.click();
  await dialog.getByLabel("One collection").check();
  await dialog.getByLabel("Collection", { exact: true }).fill("Notes");
  await dialog.getByLabel("Only documents that don't exist now").check();
  await button(dialog, "Find documents").click();
  await dialog.getByText("The backup has 2 documents in Notes").waitFor();
  await button(dialog, "Restore missing documents").click();
  await dialog.getByRole("link", { name: "Open collection" }).click();
  await page.getByRole("row", { name: /deleted by mistake/ }).waitFor();
  assert.equal(await loadNoteText(studio, "Northwind", "notes/1"), "newer");

  await page.goto(`${studio.url}/studio/#/databases`);
  await button(page.getByRole("row", { name: /^Northwind/ }), "Delete").click();
  await dialog.getByRole("row", { name: "A Member Up Will be deleted" }).waitFor();
  await dialog.getByText("This is the last copy.").waitFor();
  await dialog.getByText(/^Last proven backup: \d{4}/).waitFor();
  await assertAccessible(page);
  await page.keyboard.press("Escape");
  await button(page.getByRole("row", { name: /^Copy/ }), "Delete").click();
  await dialog.getByText("Copy has no proven backup.").waitFor();
  await page.keyboard.press("Escape");

  // A restored database starts with its tasks turned off.
  await page.getByRole("link", { name: "Tasks off" }).click();
  const expiration = page.getByRole("row", { name: /\bExpiration\b/ });
  await expiration.getByText("Paused", { exact: true }).waitFor();
  await button(page, "Resume tasks").click();
  await button(dialog, "Resume tasks").click();
  await expiration.getByText("Active").waitFor();
  await page.getByText("The tasks of this restored database are off").waitFor({ state: "detached" });

  await page.goto(`${studio.url}/studio/#/db/Northwind/tasks`);
  // Main is the default name of the schedule. Pausing its task disables the schedule.
  await button(page, "Pause Main").click();
  await page.getByRole("link", { name: "Main" }).click();
  await heading(page, "Main Disabled").waitFor();
});

// A history of weeks with a gap and two timelines would take too long to create, so the list of
// restore points is mocked.
test("the timeline selects restore points by mouse, keyboard and text, but never in a gap", skipInMainRun, async (t) => {
  // In these helpers, n is a day of March 2026. Spans are the ranges that can be restored. Timeline
  // "a" runs from day 1 to day 16, with a gap from day 9 to day 12. Timeline "b" follows until day
  // 21, and reuses transaction numbers of "a".
  const day = (n, clock = "02:00:00") => `2026-03-${String(n).padStart(2, "0")}T${clock}Z`;
  const point = (n, Transaction) => ({ Time: day(n), Transaction });
  const backup = (n, Full, Timeline, Transaction) => ({
    Chain: "c",
    FileName: `file${n}`,
    Kind: "Snapshot",
    Full,
    Time: day(n),
    Timeline,
    Transaction,
  });
  const Shop = {
    Name: "Shop",
    Id: "1",
    Backups: [backup(1, true, "a", 10), backup(4, false, "a", 40), backup(12, false, "a", 120), backup(16, true, "b", 30)],
    Spans: [
      { Timeline: "a", From: point(1, 10), To: point(9, 90) },
      { Timeline: "a", From: point(12, 120), To: point(16, 160) },
      { Timeline: "b", From: point(16, 30), To: point(21, 50) },
    ],
    Gaps: [{ Timeline: "a", From: point(9, 90), To: point(12, 120) }],
  };
  const studio = await Studio.open(t);
  const page = await studio.page("#/restore", { expected: isRejectedRequest });
  await intercept(page, "**/admin/restore/points", (route) => route.fulfill({ json: { Location: "/b", Databases: [Shop], Problems: [] } }));
  await intercept(page, "**/admin/restore/database", (route) => route.fulfill({ status: 400, json: { Message: "made up" } }));
  await page.getByLabel("Path on the server").fill("/b");
  await page.keyboard.press("Enter");
  const lane = page.getByRole("slider");
  const field = page.getByLabel("Time or transaction");

  // requestedPoint starts a restore, which the mock rejects, and returns the properties of the
  // request that select the restore point. None are set for the latest point.
  async function requestedPoint() {
    await button(page, "Restore to this point…").click();
    const [request] = await Promise.all([page.waitForRequest("**/admin/restore/database"), button(page, "Restore database").click()]);
    await page.getByRole("alert").getByText("made up").waitFor();
    await page.keyboard.press("Escape");
    const { Type, BackupLocation, SourceDatabase, DatabaseName, ReplicationFactor, ...rest } = request.postDataJSON();
    return rest;
  }

  assert.deepEqual(await requestedPoint(), {});
  await lane.press("PageDown"); // to the previous backup
  assert.deepEqual(await requestedPoint(), { LastFileNameToRestore: "file16" });
  await lane.press("Shift+ArrowLeft"); // one second back
  assert.deepEqual(await requestedPoint(), { PointInTime: day(16, "01:59:59.000") });
  await lane.press("Home");
  await lane.press("ArrowLeft"); // stays at the oldest point
  assert.deepEqual(await requestedPoint(), { LastFileNameToRestore: "file1" });
  await lane.press("End");
  assert.equal(await field.inputValue(), "");

  await page.locator(".track .incremental").first().click();
  assert.deepEqual(await requestedPoint(), { LastFileNameToRestore: "file4" });
  await page.locator(".track .gap").click(); // selects the last point before the gap
  await page.getByText("No restore point at this time.").waitFor();
  assert.deepEqual(await requestedPoint(), { Transaction: 90, Timeline: "a" });
  await field.fill("2026-03-05 12:00+02:00");
  await button(page, "Minute").click(); // zooms in, so that an arrow key moves by one second
  await lane.press("ArrowRight");
  assert.deepEqual(await requestedPoint(), { PointInTime: day(5, "10:00:01.000") });

  // Both timelines have a transaction 45, and the newer one is the default.
  await field.fill("45");
  assert.deepEqual(await requestedPoint(), { Transaction: 45, Timeline: "b" });
  await page.getByLabel("Timeline", { exact: true }).selectOption("a");
  assert.deepEqual(await requestedPoint(), { Transaction: 45, Timeline: "a" });
  for (const [text, message] of [
    ["100", "Transaction 100 is not in this target."],
    ["2026-02-01", "The oldest restore point is"],
    ["2026-02-30", "Enter a time such as"],
    ["yesterday", "Enter a time such as"],
  ]) {
    await field.fill(text);
    await page.getByText(message).waitFor();
    assert.ok(await button(page, "Restore to this point…").isDisabled(), text);
  }
});

// A real restore of a small database finishes before a page could show it.
test("a database that is being restored shows its state, and receives no requests", skipInMainRun, async (t) => {
  const studio = await Studio.open(t, { sample: true });
  let state = "RestoreInProgress";
  const prepare = (page) =>
    page.route(`${studio.url}/databases`, async (route) => {
      const json = await (await route.fetch()).json();
      json.Databases[0].DatabaseState = state;
      await route.fulfill({ json });
    });
  const page = await studio.page("#/databases", { prepare });
  const requestedUrls = [];
  page.on("request", (request) => request.url().includes("/databases/Northwind/") && requestedUrls.push(request.url()));
  await page.getByRole("row", { name: "Northwind Available Restoring View progress" }).waitFor();
  await page.goto(`${studio.url}/studio/#/db/Northwind/documents`);
  await heading(page, "Northwind is being restored").waitFor();
  await assertAccessible(page);
  assert.deepEqual(requestedUrls, []);
  state = "Normal";
  await page
    .getByRole("row", { name: /employees/ })
    .first()
    .waitFor();
  await page.unrouteAll({ behavior: "wait" });
});
