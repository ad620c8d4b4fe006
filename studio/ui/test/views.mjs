// The entries of src/views.ts, for tests that visit every view. They are parsed from the source,
// because Node cannot import a file that imports components.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const source = readFileSync(new URL("../src/views.ts", import.meta.url), "utf8");
// An entry is the text from a line "{" to a line "},", both indented by two spaces. Every entry has
// a property load, so counting those properties shows whether an entry was missed. The pattern
// excludes the declaration of load in the interface View, whose type starts with Promise.
const entries = source.slice(source.indexOf("export const views")).match(/^ {2}\{$.*?^ {2}\},$/gms);
assert.equal(entries.length, source.match(/^ +load: \(\) => (?!Promise)/gm).length, "an entry of views.ts was not recognized");

// VIEWS holds the string properties of each entry.
export const VIEWS = entries.map((entry) =>
  Object.fromEntries([...entry.matchAll(/^ {4}(\w+): "(.*)",$/gm)].map(([, name, value]) => [name, value])),
);

// viewHash returns the URL hash of a view, in the database Northwind unless it is a server-level
// view.
export const viewHash = (view, query = "") => `#/${view.of === "server" ? "" : "db/Northwind/"}${view.path}${query && "?" + query}`;

// visit navigates to a view, and waits until all of its requests have been answered.
export async function visit(page, view, query) {
  const pending = new Set();
  const [onStart, onEnd] = [(request) => pending.add(request), (request) => pending.delete(request)];
  page.on("request", onStart).on("requestfinished", onEnd).on("requestfailed", onEnd);
  await page.evaluate((to) => (location.hash = to), viewHash(view, query));
  await page.locator("header").getByRole("heading", { level: 1, name: view.title, exact: true }).waitFor();
  // The element ".view-container" gets a child once the component of the view is loaded.
  await page.locator(".view-container > *").first().waitFor({ state: "attached" });
  // A response can make the view send more requests. Waiting for two animation frames lets the view
  // render first.
  do {
    await Promise.all([...pending].map((request) => request.response()));
    await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
  } while (pending.size > 0);
  page.off("request", onStart).off("requestfinished", onEnd).off("requestfailed", onEnd);
}
