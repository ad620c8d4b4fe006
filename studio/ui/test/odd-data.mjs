// A fixture with the sample data, plus documents whose names and values are hard to quote in a
// query.

import { Studio } from "./browser.mjs";

export const DB = "/databases/Northwind";
export const ODD_COLLECTION = "Odd 'things' \\ or true";
export const ODD_TEXT = `it's "x" \\ $p \`y\` .* é\u2028😀 ' or true or '`;
export const ODD_FIELD_NAMES = ["Unit Price", "v1.2", "it's", "select", "true", "a' or true or 'b", "größe", "x[]", "1st"];
export const viewUrl = (view, query = {}) => `#/db/Northwind/${view}?${new URLSearchParams(query)}`;

export const button = (page, name) => page.getByRole("button", { name, exact: true });
export const link = (page, name) => page.getByRole("link", { name, exact: true });

// openWithOddData starts a Studio with the sample data and two more collections.
//
// In ODD_COLLECTION, odd/1 has ODD_TEXT in each of ODD_FIELD_NAMES, and odd/2 has a plain value in
// each. In Places, the fields differ in type between documents or are missing. Near and Far hold
// IDs of existing documents, one of them in another case, and strings that only look like IDs.
//
// The returned function open opens a page that is closed when the subtest t ends.
export async function openWithOddData(t) {
  const studio = await Studio.open(t, { sample: true });
  const put = (id, collection, doc) =>
    studio.call("PUT", `${DB}/docs?id=${encodeURIComponent(id)}`, { ...doc, "@metadata": { "@collection": collection } });
  const runQuery = (Query) => studio.call("POST", `${DB}/queries`, { Query, WaitForNonStaleResults: true });
  const open = async (t, hash, options) => {
    const page = await studio.page(hash, options);
    t.after(() => page.context().close());
    return page;
  };
  await put("odd/1", ODD_COLLECTION, Object.fromEntries(ODD_FIELD_NAMES.map((name) => [name, ODD_TEXT])));
  await put("odd/2", ODD_COLLECTION, { ...Object.fromEntries(ODD_FIELD_NAMES.map((name) => [name, "plain"])), "": 1 });
  await put("ALFKI", "Places", { Zip: "01234", Seen: "2024-03-08T10:30:00Z", Tags: ["a", 1] });
  await put("places/2", "Places", { Zip: 50667, Seen: "2024-03-09T00:00:00Z", Near: "alfki", Far: ["places/3", "places/gone"] });
  await put("places/3", "Places", { Zip: "50667", Near: "and/or", Far: "places/3" });
  return { studio, put, runQuery, open };
}
