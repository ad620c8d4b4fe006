// The rows of src/views.ts, for tests that visit them all. Node can't import that file: it imports components.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const source = readFileSync(new URL("../src/views.ts", import.meta.url), "utf8");
const rows = source.slice(source.indexOf("export const views")).match(/^ {2}\{$.*?^ {2}\},$/gms);
assert.equal(rows.length, source.match(/^ +load: \(\) => (?!Promise)/gm).length, "a row of views.ts was not recognized");

// VIEWS has the properties of each row that are strings.
export const VIEWS = rows.map((row) =>
  Object.fromEntries([...row.matchAll(/^ {4}(\w+): "(.*)",$/gm)].map(([, name, value]) => [name, value])),
);

// placeOf is the address of a view: in Northwind, unless it is one of the server.
export const placeOf = (view, query = "") => `#/${view.of === "server" ? "" : "db/Northwind/"}${view.path}${query && "?" + query}`;

// visit goes to a view, and waits until it has had a response to all that it asks for.
export async function visit(page, view, query) {
  const pending = new Set();
  const [begun, ended] = [(request) => pending.add(request), (request) => pending.delete(request)];
  page.on("request", begun).on("requestfinished", ended).on("requestfailed", ended);
  await page.evaluate((to) => (location.hash = to), placeOf(view, query));
  await page.locator("header").getByRole("heading", { level: 1, name: view.title, exact: true }).waitFor();
  await page.locator(".shown > *").first().waitFor({ state: "attached" });
  do {
    await Promise.all([...pending].map((request) => request.response()));
    await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
  } while (pending.size > 0);
  page.off("request", begun).off("requestfinished", ended).off("requestfailed", ended);
}
