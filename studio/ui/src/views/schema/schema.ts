// The fields of a collection, inferred from a sample of its documents.

import { fromClause, parsePath } from "../../editor/rql-names";
import { databasePath, send } from "../../lib/api";
import { rawElements, rawProperties, displayValue } from "../../lib/json";

export interface SchemaField {
  Path: string; // for example Lines[].Product; see parsePath
  Count: number; // the number of sampled documents that have the field
  Types: Record<string, number>; // counts by type: string, number, boolean, null, object, array
  samples: string[]; // example values, as raw JSON
}

export interface Schema {
  Collection: string;
  Documents: number; // the number of documents in the collection
  Sampled: number; // how many of them the server examined
  Truncated: boolean; // the server reached a limit, so some fields may be missing
  fields: SchemaField[];
}

export async function loadSchema(db: string, name: string, sampleSize?: number, signal?: AbortSignal): Promise<Schema> {
  const text = await (await send("GET", databasePath(db, "collections/schema"), { query: { name, sample: sampleSize }, signal })).text();
  const fields = rawElements(rawProperties(text).get("Fields")!).map((f) => ({
    ...JSON.parse(f),
    samples: rawElements(rawProperties(f).get("Samples")!),
  }));
  return { ...JSON.parse(text), fields };
}

// nonNullTypes omits null, because an optional value does not count as a second type.
export const nonNullTypes = (field: SchemaField) => Object.keys(field.Types).filter((type) => type !== "null");

export const isMixed = (field: SchemaField) => nonNullTypes(field).length > 1;

export const hasOnlyType = (field: SchemaField, type: string) => nonNullTypes(field).join() === type;

// isTruncated reports whether an example value may be only the beginning of a string. The server
// marks a string that it has shortened with a final "…".
export const isTruncated = (sample: string) => displayValue(sample).endsWith("…");

export const isDate = (text: string) => /^\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d|$)/.test(text);

// RQL conditions convert between types and expand arrays, so only a script can test for a type. The
// argument path comes from parsePath, in which null means each item of an array.
const HAS_TYPE = `declare function hasType(value, path, type) {
  if (path.length === 0) return type === (value === null ? "null" : Array.isArray(value) ? "array" : typeof value);
  if (path[0] === null) return Array.isArray(value) && value.some(item => hasType(item, path.slice(1), type));
  return value !== null && typeof value === "object" && !Array.isArray(value) && hasType(value[path[0]], path.slice(1), type);
}`;

// typeQuery returns a query for the documents in which a field has the given type. It has the form
// of the URL parameters of the query view: q is the query, and p holds its parameters as JSON.
export const typeQuery = (collection: string, path: string, type: string) => ({
  q: `${HAS_TYPE}\n${fromClause(collection)} as doc\nfilter hasType(doc, $path, $type)`,
  p: JSON.stringify({ path: parsePath(path), type }),
});
