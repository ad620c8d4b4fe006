// Writes collection and field names in RQL. A name may contain any character, and must never be
// parsed as syntax.
//
// A path in this file is in the notation of the server's field lists, which differs from RQL. Dots
// separate the field names, and [] means each item of an array, as in Lines[].Product. A name with
// special characters is in single quotes, as in 'v1.2'.Name, and a quote within it is doubled.

import { quoteRql } from "../lib/rql";

// Words that the parser could mistake for syntax where a name is expected.
const RESERVED_WORDS =
  /^(all|and|as|asc|ascending|between|by|declare|desc|descending|distinct|false|filter|filter_limit|from|group|in|include|index|limit|load|match|not|null|nulls|offset|or|order|select|true|update|where|with)$/i;

const ALIAS = "doc"; // the alias of the collection, in queries that need one; see needsAlias

// PathSegment is a field name, or null for "each item of an array".
export type PathSegment = string | null;

// quoteName returns name unchanged if it is a plain identifier and not reserved, or else as a
// string literal.
export const quoteName = (name: string) => (/^[A-Za-z_]\w*$/.test(name) && !RESERVED_WORDS.test(name) ? name : quoteRql(name));

// parsePath splits a path into its segments: Lines[].Product becomes ["Lines", null, "Product"].
export function parsePath(path: string): PathSegment[] {
  const matches = path.matchAll(/(?:'((?:[^']|'')*)'|([^.]+?))((?:\[\])*)(?:\.|$)/g);
  return [...matches].flatMap(([, inQuotes, bare, brackets]) => [
    bare ?? inQuotes!.replaceAll("''", "'"),
    ...Array<PathSegment>(brackets!.length / 2).fill(null),
  ]);
}

// joinPath returns the path of a field, given its name and the path of the object that contains it.
export const joinPath = (name: string, parent = "") =>
  (parent && parent + ".") + (/^[^.'[\] ]+$/.test(name) ? name : `'${name.replaceAll("'", "''")}'`);

// isQueryable reports whether a query can refer to the field. RQL cannot express an empty name.
export const isQueryable = (path: string) => path !== "" && !parsePath(path).includes("");

// fieldToRql writes a path in RQL. An array at the end of the path or directly inside another array
// needs no brackets, because queries expand it anyway.
export function fieldToRql(path: string, alias = ""): string {
  const segments = parsePath(path);
  const names = segments.flatMap((segment, i) => {
    if (segment === null) return [];
    const needsBrackets = segments[i + 1] === null && segments.slice(i + 1).some((later) => later !== null);
    return (segment === "@metadata" ? segment : quoteName(segment)) + (needsBrackets ? "[]" : "");
  });
  return (alias ? [alias, ...names] : names).join(".");
}

// needsAlias reports whether the first name in path contains a character of the path syntax. The
// server parses a quoted name on its own, such as 'v1.2', as a path. It takes the name literally
// only after an alias, as in doc.'v1.2'.
const needsAlias = (path: string) => /[.'[\]]/.test(parsePath(path)[0] ?? "");

// fromClause returns the from clause for a collection, or for all documents if collection is empty.
export const fromClause = (collection: string) => `from ${collection ? quoteName(collection) : "@all_docs"}`;

// querySource returns the from clause for a query that uses these paths, and a function that writes
// a path for that query. An empty collection means all documents.
export function querySource(collection: string, paths: string[]): { from: string; field: (path: string) => string } {
  const alias = paths.some(needsAlias) ? ALIAS : "";
  return { from: fromClause(collection) + (alias && ` as ${alias}`), field: (path) => fieldToRql(path, alias) };
}
