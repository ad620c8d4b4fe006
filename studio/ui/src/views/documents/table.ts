// Data loading and column definitions for the document table.

import { parsePath } from "../../editor/rql-names";
import { databasePath, send } from "../../lib/api";
import { formatBytes, formatTime } from "../../lib/format";
import { abbreviate, rawElements, isNested, isNumber, rawProperties, displayValue } from "../../lib/json";
import { quoteRql } from "../../lib/rql";
import type { Column } from "../../components/Grid.svelte";

const DEFAULT_FIELD_COUNT = 7; // the number of fields shown until the user chooses columns
export const FIELDS_MAX = 128; // the maximum number of fields that the server's preview returns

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
  available: string[]; // the paths of the top-level fields in these documents
}

// loadPreview loads a page of the documents in collection, most recently written first. An empty
// collection name means all documents. `column` lists the paths of the values to return; if the
// list is empty, the rows have all top-level fields.
export async function loadPreview(
  db: string,
  collection: string,
  column: string[],
  start: number,
  pageSize: number,
  signal?: AbortSignal,
): Promise<Page> {
  const response = await send("GET", databasePath(db, "studio/collections/preview"), {
    query: { collection, column, start, pageSize },
    signal,
  });
  const page = rawProperties(await response.text());
  const rows = rawElements(page.get("Results")!).map((text) => {
    const row = rawProperties(text);
    return {
      id: displayValue(row.get("Id")),
      collection: displayValue(row.get("Collection")),
      modified: displayValue(row.get("LastModified")),
      size: Number(row.get("Size")),
      values: rawProperties(row.get("Values")!),
    };
  });
  return { rows, total: Number(page.get("TotalResults")), available: JSON.parse(page.get("AvailableColumns")!) };
}

// BUILT_IN_COLUMNS are the columns that every document has. All other columns are keyed by field
// path.
export const BUILT_IN_COLUMNS: Record<string, Column> = {
  "@id": { key: "@id", title: "ID", width: 210 },
  "@collection": { key: "@collection", title: "Collection", width: 130 },
  "@last-modified": { key: "@last-modified", title: "Modified", width: 165 },
  "@size": { key: "@size", title: "Size", width: 90, number: true },
  "@contents": { key: "@contents", title: "Contents", width: 620 },
};

// columnTitle returns the header of a field's column. A path puts quotes around a name that has
// special characters, as in 'v1.2'.Name. If the path is a single name, the title omits the quotes.
const columnTitle = (path: string) => (parsePath(path).length === 1 && parsePath(path)[0]) || path;

export const CHAR_WIDTH = 8.2; // the estimated width of a character in pixels, to size the columns
const ID_WIDTH_MAX = 400;
const ID_PADDING = 64; // the padding of the cell, and room for the preview button

// idWidth returns the width of a column that fits id.
export const idWidth = (id: string) => Math.min(ID_WIDTH_MAX, Math.round(id.length * CHAR_WIDTH + ID_PADDING));

export function createColumn(path: string, sample?: Row): Column {
  if (isField(path)) return { key: path, title: columnTitle(path), width: 150, number: isNumber(sample?.values.get(path)) };
  const column = BUILT_IN_COLUMNS[path]!;
  return path === "@id" && sample ? { ...column, width: Math.max(column.width, idWidth(sample.id)) } : column;
}

// defaultColumns returns the columns to show until the user chooses some. For a collection, they
// include the first fields that are neither objects nor arrays in the sample row.
export const defaultColumns = (collection: string, available: string[], sample?: Row): Column[] =>
  (collection
    ? ["@id", ...available.filter((path) => !isNested(sample?.values.get(path))).slice(0, DEFAULT_FIELD_COUNT), "@last-modified"]
    : ["@id", "@collection", "@last-modified", "@size", "@contents"]
  ).map((path) => createColumn(path, sample));

// isField reports whether a column key is the path of a document field, rather than a built-in
// column.
export const isField = (path: string) => !Object.hasOwn(BUILT_IN_COLUMNS, path);

export function cellText(row: Row, path: string): string {
  if (path === "@id") return row.id;
  if (path === "@collection") return row.collection;
  if (path === "@last-modified") return formatTime(row.modified);
  if (path === "@size") return formatBytes(row.size);
  if (path === "@contents")
    return Array.from(row.values, ([name, value]) => `${name}: ${displayValue(value)}`)
      .join(", ")
      .slice(0, 300);
  return abbreviate(row.values.get(path));
}

// documentsQuery returns a query for the documents with these IDs, or for the whole collection if
// ids is empty.
export function documentsQuery(collection: string, ids: string[] = []): string {
  const from = `from ${collection ? quoteRql(collection) : "@all_docs"}`;
  return ids.length === 0 ? from : `${from} where id() in (${ids.map(quoteRql).join(", ")})`;
}
