// Helpers shared by the backup and restore tests.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { until } from "../../../test/e2e/nodes.mjs";

// isRejectedRequest matches the console error of a 4xx, 500 or 503 response. Pass it to Studio.page
// as the option expected.
export const isRejectedRequest = (text) => /status of (4\d\d|50[03])/.test(text);

export const button = (within, name) => within.getByRole("button", { name, exact: true });
export const heading = (within, name) => within.getByRole("heading", { name });
export const backupStatus = (studio, db = "Northwind") => studio.call("GET", `/databases/${db}/admin/backups`);
export const putNote = (studio, id, Text) =>
  studio.call("PUT", `/databases/Northwind/docs?id=${id}`, { Text, "@metadata": { "@collection": "Notes" } });
export const loadNoteText = async (studio, db, id) => (await studio.call("GET", `/databases/${db}/docs?id=${id}`)).Results[0].Text;

// waitForProvenBackup waits until the database has a proven backup and its first schedule is idle.
// A backup is proven once a restore drill has restored it and found the copy equal to the database.
export const waitForProvenBackup = (studio, db) =>
  until("a proven backup", async () => {
    const { LastProven, Tasks } = await backupStatus(studio, db);
    return LastProven && !Tasks[0].Running;
  });

// assertFitsPhone fails if the page would scroll horizontally on a phone.
export async function assertFitsPhone(page) {
  const size = page.viewportSize();
  await page.setViewportSize({ width: 390, height: 800 });
  // Editors and charts adapt to the new width only after their resize observers have run.
  await until("the page to fit the window", () =>
    page.locator("html, .body, dialog").evaluateAll((all) => all.every((e) => e.scrollWidth <= e.clientWidth)),
  );
  await page.setViewportSize(size);
}

// toggleCorruption flips a bit in the largest .part file under folder, and returns the file's name.
// Such files hold the pages of a snapshot backup. A second call repairs the file.
export function toggleCorruption(folder) {
  const parts = readdirSync(folder, { recursive: true }).filter((name) => name.endsWith(".part"));
  const [[name, content]] = parts.map((name) => [name, readFileSync(path.join(folder, name))]).sort((a, b) => b[1].length - a[1].length);
  content[content.length >> 1] ^= 1;
  writeFileSync(path.join(folder, name), content);
  return path.basename(name);
}
