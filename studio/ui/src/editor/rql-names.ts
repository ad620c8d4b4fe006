// Writes collection and field names in RQL. A name may contain any character, and must never be
// parsed as syntax.

import { quoted } from "../lib/rql";

// Words that the parser could mistake for syntax where a name is expected.
const SYNTAX =
  /^(all|and|as|asc|ascending|between|by|declare|desc|descending|distinct|false|filter|filter_limit|from|group|in|include|index|limit|load|match|not|null|nulls|offset|or|order|select|true|update|where|with)$/i;

const ALIAS = "doc";

// PathSegment is a field name, or null for "each item of an array".
export type Step = string | null;

export const nameOf = (name: string) => (/^[A-Za-z_]\w*$/.test(name) && !SYNTAX.test(name) ? name : quoted(name));

// parsePath parses a path in the notation of the server's field lists, such as Lines[].Product or
// 'v1.2'.Name.
export function stepsOf(path: string): Step[] {
  const found = path.matchAll(/(?:'((?:[^']|'')*)'|([^.]+?))((?:\[\])*)(?:\.|$)/g);
  return [...found].flatMap(([, inQuotes, bare, items]) => [
    bare ?? inQuotes!.replaceAll("''", "'"),
    ...Array<Step>(items!.length / 2).fill(null),
  ]);
}

// joinPath returns the path of the field name in the object at path parent.
export const pathOf = (name: string, parent = "") =>
  (parent && parent + ".") + (/^[^.'[\] ]+$/.test(name) ? name : `'${name.replaceAll("'", "''")}'`);

// isQueryable reports whether a query can refer to the field. RQL cannot express an empty name.
export const isQueryable = (path: string) => path !== "" && !stepsOf(path).includes("");

// fieldToRql writes a path in RQL. An array at the end of the path or directly inside another array
// needs no brackets, because queries expand it anyway.
export function fieldOf(path: string, alias = ""): string {
  const steps = stepsOf(path);
  const names = steps.flatMap((step, i) => {
    if (step === null) return [];
    const isGoneThrough = steps[i + 1] === null && steps.slice(i + 1).some((later) => later !== null);
    return (step === "@metadata" ? step : nameOf(step)) + (isGoneThrough ? "[]" : "");
  });
  return (alias ? [alias, ...names] : names).join(".");
}

// Without an alias, the server parses a single quoted name as a path.
const needsAlias = (path: string) => /[.'[\]]/.test(stepsOf(path)[0] ?? "");

export const from = (collection: string) => `from ${collection ? nameOf(collection) : "@all_docs"}`;

// querySource returns the from clause for a query that uses these paths, and a function that writes
// a path for that query. An empty collection means all documents.
export function source(collection: string, paths: string[]): { from: string; field: (path: string) => string } {
  const alias = paths.some(needsAlias) ? ALIAS : "";
  return { from: from(collection) + (alias && ` as ${alias}`), field: (path) => fieldOf(path, alias) };
}
