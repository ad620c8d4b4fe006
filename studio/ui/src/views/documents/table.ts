// Data loading and column definitions for the document table.

import { stepsOf } from "../../editor/rql-names";
import { of, send } from "../../lib/api";
import { bytes, time } from "../../lib/format";
import { brief, elements, isNested, isNumber, members, plain } from "../../lib/json";
import { quoted } from "../../lib/rql";
import type { Column } from "../../components/Grid.svelte";

const FIRST_COLUMNS = 7; // the number of fields shown until the user chooses columns
export const FIELDS_MAX = 128; // the most fields that the server's preview returns

export interface Row {
  id: string;
  collection: string;
  modified: string;
  size: number; // in bytes
  values: Map<string, string>; // raw JSON values, by path
}

export interface Page {
  rows: Row[];
  total: number;
  available: string[]; // the field paths that these documents have
}

// loadPreview loads a page of the documents in collection, or of all documents if it is empty, most
// recently written first. Without columns, it returns all fields.
export async function preview(
  db: string,
  collection: string,
  column: string[],
  start: number,
  pageSize: number,
  signal?: AbortSignal,
): Promise<Page> {
  const answer = await send("GET", of(db, "studio/collections/preview"), { query: { collection, column, start, pageSize }, signal });
  const page = members(await answer.text());
  const rows = elements(page.get("Results")!).map((text) => {
    const row = members(text);
    return {
      id: plain(row.get("Id")),
      collection: plain(row.get("Collection")),
      modified: plain(row.get("LastModified")),
      size: Number(row.get("Size")),
      values: members(row.get("Values")!),
    };
  });
  return { rows, total: Number(page.get("TotalResults")), available: JSON.parse(page.get("AvailableColumns")!) };
}

// BUILT_IN_COLUMNS are the columns that every document has. All other columns are keyed by field
// path.
export const own: Record<string, Column> = {
  "@id": { key: "@id", title: "ID", width: 210 },
  "@collection": { key: "@collection", title: "Collection", width: 130 },
  "@last-modified": { key: "@last-modified", title: "Modified", width: 165 },
  "@size": { key: "@size", title: "Size", width: 90, number: true },
  "@contents": { key: "@contents", title: "Contents", width: 620 },
};

// A name needs its quotes only as part of a longer path.
const titleOf = (path: string) => (stepsOf(path).length === 1 && stepsOf(path)[0]) || path;

export const column = (path: string, sample?: Row): Column =>
  isField(path) ? { key: path, title: titleOf(path), width: 150, number: isNumber(sample?.values.get(path)) } : own[path]!;

// defaultColumns returns the columns to show until the user chooses some.
export const standard = (collection: string, available: string[], sample?: Row): Column[] =>
  (collection
    ? ["@id", ...available.filter((path) => !isNested(sample?.values.get(path))).slice(0, FIRST_COLUMNS), "@last-modified"]
    : ["@id", "@collection", "@last-modified", "@size", "@contents"]
  ).map((path) => column(path, sample));

export const isField = (path: string) => !Object.hasOwn(own, path);

export function text(row: Row, path: string): string {
  if (path === "@id") return row.id;
  if (path === "@collection") return row.collection;
  if (path === "@last-modified") return time(row.modified);
  if (path === "@size") return bytes(row.size);
  if (path === "@contents")
    return Array.from(row.values, ([name, value]) => `${name}: ${plain(value)}`)
      .join(", ")
      .slice(0, 300);
  return brief(row.values.get(path));
}

// documentsQuery returns a query for the documents with these IDs, or for the whole collection if
// there are none.
export function query(collection: string, ids: string[] = []): string {
  const from = `from ${collection ? quoted(collection) : "@all_docs"}`;
  return ids.length === 0 ? from : `${from} where id() in (${ids.map(quoted).join(", ")})`;
}
