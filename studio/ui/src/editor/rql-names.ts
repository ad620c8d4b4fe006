// Collections and fields as a query writes them. A name may hold any character, and must stay a name.

import { quoted } from "../lib/rql";

// Words that the parser could take for syntax where a name stands.
const SYNTAX =
  /^(all|and|as|asc|ascending|between|by|declare|desc|descending|distinct|false|filter|filter_limit|from|group|in|include|index|limit|load|match|not|null|nulls|offset|or|order|select|true|update|where|with)$/i;

const ALIAS = "doc";

// Step is the name of a field, or null for each item of an array.
export type Step = string | null;

export const nameOf = (name: string) => (/^[A-Za-z_]\w*$/.test(name) && !SYNTAX.test(name) ? name : quoted(name));

// stepsOf reads a path as the server's lists of fields have it: Lines[].Product, 'v1.2'.Name.
export function stepsOf(path: string): Step[] {
  const found = path.matchAll(/(?:'((?:[^']|'')*)'|([^.]+?))((?:\[\])*)(?:\.|$)/g);
  return [...found].flatMap(([, inQuotes, bare, items]) => [
    bare ?? inQuotes!.replaceAll("''", "'"),
    ...Array<Step>(items!.length / 2).fill(null),
  ]);
}

// pathOf returns the path of the field of that name in the object at parent.
export const pathOf = (name: string, parent = "") =>
  (parent && parent + ".") + (/^[^.'[\] ]+$/.test(name) ? name : `'${name.replaceAll("'", "''")}'`);

// isQueryable tells whether a query can name the field: an empty name can't be written.
export const isQueryable = (path: string) => path !== "" && !stepsOf(path).includes("");

// fieldOf writes a path. Arrays at its end and within arrays need no brackets: queries expand them anyway.
export function fieldOf(path: string, alias = ""): string {
  const steps = stepsOf(path);
  const names = steps.flatMap((step, i) => {
    if (step === null) return [];
    const isGoneThrough = steps[i + 1] === null && steps.slice(i + 1).some((later) => later !== null);
    return (step === "@metadata" ? step : nameOf(step)) + (isGoneThrough ? "[]" : "");
  });
  return (alias ? [alias, ...names] : names).join(".");
}

// Without an alias, a single name in quotes is read as a path.
const needsAlias = (path: string) => /[.'[\]]/.test(stepsOf(path)[0] ?? "");

export const from = (collection: string) => `from ${collection ? nameOf(collection) : "@all_docs"}`;

// source returns the from clause of a query that uses these fields, and how it writes them. No collection: all documents.
export function source(collection: string, paths: string[]): { from: string; field: (path: string) => string } {
  const alias = paths.some(needsAlias) ? ALIAS : "";
  return { from: from(collection) + (alias && ` as ${alias}`), field: (path) => fieldOf(path, alias) };
}
