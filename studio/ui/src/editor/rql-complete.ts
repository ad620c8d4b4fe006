// Autocompletion for RQL: names from the database, functions, and the next clause.

import type { Completion, CompletionContext, CompletionResult } from "@codemirror/autocomplete";

import { get, databasePath, post } from "../lib/api";
import { quoteRql } from "../lib/rql";
import { currentDatabase } from "../lib/state.svelte";
import { fieldToRql, isQueryable, quoteName, joinPath } from "./rql-names";

// Number of documents from which field names are collected. The newest ones are used, because they
// best resemble future documents.
const SAMPLE_SIZE = 20;

const clause = (label: string, apply = label + " "): Completion => ({ label, apply, type: "keyword" });
const call = (label: string, detail: string): Completion => ({ label, detail, apply: label + "(", type: "function" });

const clauses = ["where", "order by", "group by", "select", "include", "load", "filter", "limit", "update"].map((word) => clause(word));
const operators = [
  "and",
  "or",
  "not",
  "in",
  "all in",
  "between",
  "as",
  "desc",
  "asc",
  "as long",
  "as double",
  "as alphaNumeric",
  "distinct",
].map((word) => clause(word));
const functions: Record<string, Completion[]> = {
  where: [
    call("search", "field, 'words'"),
    call("startsWith", "field, 'text'"),
    call("endsWith", "field, 'text'"),
    call("exists", "field"),
    call("regex", "field, 'pattern'"),
    call("exact", "condition"),
    call("boost", "condition, factor"),
    call("fuzzy", "field = 'text', similarity"),
    call("proximity", "search(…), distance"),
    call("lucene", "field, 'query'"),
    call("intersect", "condition, condition"),
    call("moreLikeThis", "condition"),
    call("id", ""),
    call("spatial.within", "place, shape"),
    call("spatial.intersects", "place, shape"),
    call("spatial.contains", "place, shape"),
    call("spatial.disjoint", "place, shape"),
    call("spatial.point", "latitude, longitude"),
    call("spatial.circle", "radius, latitude, longitude"),
    call("spatial.wkt", "'shape'"),
  ],
  select: [
    call("count", ""),
    call("sum", "field"),
    call("key", ""),
    call("id", ""),
    call("facet", "field, sum(field)"),
    call("suggest", "field, 'text'"),
    call("timeseries", "from series …"),
    call("counter", "name"),
  ],
  include: [
    call("counters", "names"),
    call("timeseries", "'name', from, to"),
    call("highlight", "field, length, number"),
    call("explanations", ""),
    call("timings", ""),
    call("cmpxchg", "field"),
    call("revisions", "field"),
  ],
  "order by": [call("score", ""), call("random", ""), call("spatial.distance", "place, point"), call("count", ""), call("sum", "field")],
};
functions.filter = functions.where!;

// collectPaths adds the paths of all fields nested in value, such as "Lines[].Product".
function collectPaths(value: unknown, at: string, into: Set<string>) {
  if (Array.isArray(value)) {
    for (const item of value) if (typeof item === "object") collectPaths(item, at + "[]", into);
  } else if (typeof value === "object" && value !== null) {
    for (const [name, member] of Object.entries(value)) {
      if (name === "@metadata") continue;
      const path = joinPath(name, at);
      into.add(path);
      collectPaths(member, path, into);
    }
  }
}

const fieldCache = new Map<string, Promise<string[]>>(); // field names, by database and source

// loadFields returns the queryable fields of a source: the paths in the documents of a collection,
// or the fields of an index.
function loadFields(source: string, isIndex: boolean): Promise<string[]> {
  const key = `${currentDatabase.name}\n${isIndex}\n${source}`;
  if (!fieldCache.has(key)) {
    const read = async () => {
      const text = `from ${isIndex ? "index " : ""}${quoteRql(source)}`;
      const { Results } = await post(databasePath(currentDatabase.name, "queries"), {
        query: isIndex ? { debug: "entries" } : {},
        body: { Query: text, PageSize: SAMPLE_SIZE },
      });
      const found = new Set<string>();
      for (const row of Results) collectPaths(row, "", found);
      // Index fields are not paths, even though their names may contain dots.
      const toRql = (path: string) => (isIndex ? path.replace(/^'([\w.[\]]+)'$/, "$1") : fieldToRql(path));
      return [...found].filter(isQueryable).map(toRql).sort();
    };
    fieldCache.set(
      key,
      read().catch(() => (fieldCache.delete(key), [])),
    );
  }
  return fieldCache.get(key)!;
}

const lastClause =
  /\b(from|where|order\s+by|group\s+by|select|include|load|filter|limit|update)\b(?!.*\b(?:from|where|order\s+by|group\s+by|select|include|load|filter|limit|update)\b)/is;

// Matches a string literal, terminated or not.
const STRING_LITERAL = /'(?:\\.|[^'\\])*('|$)|"(?:\\.|[^"\\])*("|$)/gs;

// completeSources returns the collection or index names if the text before the cursor ends with
// "from" or "from index". Otherwise it returns null.
async function completeSources(before: string): Promise<Completion[] | null> {
  const [match, index] = /\bfrom\s+(index\s+)?$/i.exec(before) ?? [];
  if (match === undefined) return null;
  if (!index) return Object.entries(currentDatabase.collections).map(([label, n]) => ({ label, detail: String(n), type: "class" }));
  const { Results } = await get<{ Results: string[] }>(databasePath(currentDatabase.name, "indexes"), {
    query: { namesOnly: true, pageSize: 1024 },
  });
  return Results.map((label) => ({ label, type: "class" }));
}

// completeString completes a name inside the string literal at the cursor. The literal starts at
// position from.
async function completeString({ state, pos }: CompletionContext, from: number): Promise<CompletionResult | null> {
  const quote = state.sliceDoc(from, from + 1);
  const end = state.sliceDoc(pos, pos + 1) === quote ? "" : quote;
  const options = (await completeSources(state.sliceDoc(0, from)))?.map((c) => ({ ...c, apply: quoteRql(c.label).slice(1, -1) + end }));
  return options ? { from: from + 1, options, validFor: /^[^'"]*$/ } : null;
}

export async function completeQuery(context: CompletionContext): Promise<CompletionResult | null> {
  const text = context.state.sliceDoc(0, context.pos);
  const last = [...text.matchAll(STRING_LITERAL)].at(-1);
  if (last && !last[1] && !last[2]) return completeString(context, last.index);

  const word = context.matchBefore(/[\w@.[\]]*/)!;
  const before = text.slice(0, word.from).replace(STRING_LITERAL, "''");
  const followsKeyword = /\b(from|index|where|and|or|not|order|group|by|select|include)\s+$/i.test(before);
  if (!context.explicit && word.from === word.to && !followsKeyword) return null;

  const result = (options: Completion[]): CompletionResult => ({ from: word.from, options, validFor: /^[\w@.[\]]*$/ });
  if (/\b(order|group)\s+$/i.test(before)) return result([clause("by")]);
  const sources = await completeSources(before);
  if (sources) {
    const isIndex = /index\s+$/i.test(before);
    const names = sources.map((c) => ({ ...c, apply: (isIndex ? quoteRql(c.label) : quoteName(c.label)) + " " }));
    return result(isIndex ? names : [...names, clause("index"), clause("@all_docs")]);
  }

  const source = /\bfrom\s+(index\s+)?(?:'([^']+)'|"([^"]+)"|([\w@]+))(?:\s+as\s+(\w+))?/i.exec(context.state.doc.toString());
  const at = lastClause.exec(before)?.[1]?.toLowerCase().replace(/\s+/, " ") ?? "";
  if (!source || at === "") return result([clause("from"), clause("from index"), clause("declare function")]);
  const alias = source[5] ? source[5] + "." : "";
  const fields = await loadFields(source[2] ?? source[3] ?? source[4]!, source[1] !== undefined);
  // Sections keep their order regardless of how well the options match. After a value or a complete
  // field name, keywords come first.
  const wantsField = /(\b(where|and|or|not|by|select|distinct|include|load|filter)\s|[,(])\s*$/i.test(before);
  const section = (name: string, rank: number, options: Completion[]) => options.map((c) => ({ ...c, section: { name, rank } }));
  const names = fields.map((path) => ({ label: alias && word.text.startsWith(alias) ? alias + path : path, type: "property" }));
  const literals = at === "from" ? [] : [clause("null"), clause("true"), clause("false")];
  return result([
    ...section("Fields", 1, at === "from" ? [] : names),
    ...section("Functions", 2, functions[at] ?? []),
    ...section("Keywords", wantsField ? 3 : 0, [...clauses, ...operators, ...literals]),
  ]);
}

// Keywords that a subscription does not support: it reads a collection in the order of its changes,
// without an index.
const NOT_IN_SUBSCRIPTIONS = new Set([
  ...["order by", "group by", "filter", "limit", "update", "index", "from index"],
  ...["desc", "asc", "as long", "as double", "as alphaNumeric", "distinct"],
]);
const FUNCTIONS_OF_SUBSCRIPTIONS = new Set(["startsWith", "endsWith", "exists", "regex", "exact", "id", "counters", "timeseries"]);

export async function completeSubscription(context: CompletionContext): Promise<CompletionResult | null> {
  const result = await completeQuery(context);
  const isSupported = (c: Completion) =>
    c.type === "function" ? FUNCTIONS_OF_SUBSCRIPTIONS.has(c.label) : c.type !== "keyword" || !NOT_IN_SUBSCRIPTIONS.has(c.label);
  return result && { ...result, options: result.options.filter(isSupported) };
}
