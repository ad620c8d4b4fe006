// Autocompletion for RQL: names from the database, functions, and the next clause.

import type { Completion, CompletionContext, CompletionResult } from "@codemirror/autocomplete";

import { get, databasePath, post } from "../lib/api";
import { quoteRql } from "../lib/rql";
import { currentDatabase } from "../lib/state.svelte";
import { fieldToRql, isQueryable, quoteName, joinPath } from "./rql-names";

// SAMPLE_SIZE is the number of documents or index entries from which field names are collected. The
// query has no order by clause, so for a collection these are the least recently changed documents.
const SAMPLE_SIZE = 20;

// In a Completion, label is the text in the list, apply is the text that is inserted, and detail is
// shown after the label. For a function, detail lists its parameters.
const keywordCompletion = (label: string, apply = label + " "): Completion => ({ label, apply, type: "keyword" });
const functionCompletion = (label: string, detail: string): Completion => ({ label, detail, apply: label + "(", type: "function" });

const clauses = [
  "where",
  "order by",
  "group by",
  "having",
  "select",
  "include",
  "load",
  "join",
  "left join",
  "unnest",
  "filter",
  "limit",
  "update",
].map((word) => keywordCompletion(word));
const EXPRESSION_KEYWORDS = ["is null", "is not null", "like", "on", "case when", "then", "else", "end"];
const operators = [
  ...EXPRESSION_KEYWORDS,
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
].map((word) => keywordCompletion(word));
const aggregates = [
  functionCompletion("count", ""),
  ...["sum", "avg", "min", "max", "median"].map((name) => functionCompletion(name, "field")),
  functionCompletion("percentile", "field, 95"),
];

const scalars = [
  ...["abs", "floor", "ceil", "lower", "upper", "length"].map((name) => functionCompletion(name, "value")),
  functionCompletion("round", "value, digits"),
  functionCompletion("coalesce", "value, fallback"),
  functionCompletion("concat", "values"),
  functionCompletion("date_trunc", "'month', time, 'zone'"),
  functionCompletion("date_part", "'year', time, 'zone'"),
  functionCompletion("date_diff", "'day', from, to"),
];
// functions holds the functions to offer in each clause, by the keyword of the clause.
const functions: Record<string, Completion[]> = {
  where: [
    ...scalars,
    functionCompletion("any", "array as item where condition"),
    functionCompletion("search", "field, 'words'"),
    functionCompletion("startsWith", "field, 'text'"),
    functionCompletion("endsWith", "field, 'text'"),
    functionCompletion("exists", "field"),
    functionCompletion("regex", "field, 'pattern'"),
    functionCompletion("exact", "condition"),
    functionCompletion("boost", "condition, factor"),
    functionCompletion("fuzzy", "field = 'text', similarity"),
    functionCompletion("proximity", "search(…), distance"),
    functionCompletion("lucene", "field, 'query'"),
    functionCompletion("intersect", "condition, condition"),
    functionCompletion("moreLikeThis", "condition"),
    functionCompletion("when", "test, condition"),
    functionCompletion("now", "'-7d'"),
    functionCompletion("id", ""),
    functionCompletion("spatial.within", "place, shape"),
    functionCompletion("spatial.intersects", "place, shape"),
    functionCompletion("spatial.contains", "place, shape"),
    functionCompletion("spatial.disjoint", "place, shape"),
    functionCompletion("spatial.point", "latitude, longitude"),
    functionCompletion("spatial.circle", "radius, latitude, longitude"),
    functionCompletion("spatial.wkt", "'shape'"),
  ],
  select: [
    ...aggregates,
    ...scalars,
    functionCompletion("key", ""),
    functionCompletion("id", ""),
    functionCompletion("facet", "field, sum(field)"),
    functionCompletion("suggest", "field, 'text'"),
    functionCompletion("timeseries", "from series …"),
    functionCompletion("counter", "name"),
  ],
  include: [
    functionCompletion("counters", "names"),
    functionCompletion("timeseries", "'name', from, to"),
    functionCompletion("highlight", "field, length, number"),
    functionCompletion("explanations", ""),
    functionCompletion("timings", ""),
    functionCompletion("cmpxchg", "field"),
    functionCompletion("revisions", "field"),
  ],
  "order by": [
    functionCompletion("score", ""),
    functionCompletion("random", ""),
    functionCompletion("spatial.distance", "place, point"),
    ...aggregates,
    ...scalars,
  ],
  having: [...aggregates, ...scalars],
  "group by": scalars,
  join: [functionCompletion("id", "alias"), ...scalars],
};
functions.filter = functions.where!;
// A vector search needs an index, so the filter clause does not offer it.
functions.where = [
  ...functions.filter,
  functionCompletion("vector.search", "field, $vector, similarity, candidates"),
  functionCompletion("embedding.forDoc", "'id'"),
  ...["text", "text_i8", "text_i1"].map((name) => functionCompletion(`embedding.${name}`, "field, ai.task('identifier')")),
  ...["f32_i8", "f32_i1", "i8", "i1"].map((name) => functionCompletion(`embedding.${name}`, "field")),
  functionCompletion("ai.task", "'identifier'"),
];

// collectPaths adds the paths of all fields nested in value, such as "Lines[].Product".
function collectPaths(value: unknown, parentPath: string, paths: Set<string>) {
  if (Array.isArray(value)) {
    for (const item of value) if (typeof item === "object") collectPaths(item, parentPath + "[]", paths);
  } else if (typeof value === "object" && value !== null) {
    for (const [name, child] of Object.entries(value)) {
      if (name === "@metadata") continue;
      const path = joinPath(name, parentPath);
      paths.add(path);
      collectPaths(child, path, paths);
    }
  }
}

const fieldCache = new Map<string, Promise<string[]>>(); // field names, by database and source

// loadFields returns the queryable fields of a source, written in RQL. The source is what a from
// clause names: a collection, whose fields are the paths in its documents, or an index. If the
// request fails, the result is empty and is not cached.
function loadFields(source: string, isIndex: boolean): Promise<string[]> {
  const key = `${currentDatabase.name}\n${isIndex}\n${source}`;
  if (!fieldCache.has(key)) {
    const fetchFields = async () => {
      const text = `from ${isIndex ? "index " : ""}${quoteRql(source)}`;
      const { Results } = await post(databasePath(currentDatabase.name, "queries"), {
        query: { debug: isIndex ? "entries" : "", allowHints: true },
        body: { Query: text, PageSize: SAMPLE_SIZE },
      });
      const paths = new Set<string>();
      for (const row of Results) collectPaths(row, "", paths);
      // The name of an index field is not a path, even if it contains dots or brackets. Remove the
      // quotes that joinPath has put around such a name.
      const toRql = (path: string) => (isIndex ? path.replace(/^'([\w.[\]]+)'$/, "$1") : fieldToRql(path));
      return [...paths].filter(isQueryable).map(toRql).sort();
    };
    fieldCache.set(
      key,
      fetchFields().catch(() => (fieldCache.delete(key), [])),
    );
  }
  return fieldCache.get(key)!;
}

// ALIAS_DEFINITION matches a join, an unnest clause or the start of any(). Group 1 is the collection of a
// join, group 2 the path of an array, and group 3 the alias.
const ALIAS_DEFINITION = /\b(?:join\s+['"]?([^'"\s]+)['"]?|(?:unnest\s|any\s*\()\s*([\w.[\]]+))\s+(?:as\s+)?(\w+)/gi;

// loadAliasFields returns the fields of the aliases that a query defines, each with its alias. `prefix`
// is the alias of the source with a dot, or empty.
async function loadAliasFields(query: string, prefix: string, sourceFields: string[]): Promise<string[]> {
  const found: string[] = [];
  for (const [, collection, array, alias] of query.matchAll(ALIAS_DEFINITION)) {
    const items = `${array?.replace(/\[\]$/, "")}[].`;
    const known = [...sourceFields, ...sourceFields.map((path) => prefix + path), ...found];
    const fields = collection
      ? await loadFields(collection, false)
      : known.filter((path) => path.startsWith(items)).map((path) => path.slice(items.length));
    found.push(...fields.map((path) => `${alias}.${path}`));
  }
  return [...new Set(found)];
}

// LAST_CLAUSE matches the keyword of the last clause in a text.
const LAST_CLAUSE =
  /\b(from|where|order\s+by|group\s+by|having|select|include|load|join|unnest|filter|limit|update)\b(?!.*\b(?:from|where|order\s+by|group\s+by|having|select|include|load|join|unnest|filter|limit|update)\b)/is;

// STRING_LITERAL matches a string literal, terminated or not. Group 1 or 2 holds the closing single
// or double quote; neither has any text if the literal is unterminated.
const STRING_LITERAL = /'(?:\\.|[^'\\])*('|$)|"(?:\\.|[^"\\])*("|$)/gs;

// completeSources returns the collection or index names if the text before the cursor ends with
// "from", "from index" or "join". Otherwise it returns null.
async function completeSources(before: string): Promise<Completion[] | null> {
  const [match, index] = /\b(?:from|join)\s+(index\s+)?$/i.exec(before) ?? [];
  if (match === undefined) return null;
  if (!index) return Object.entries(currentDatabase.collections).map(([label, n]) => ({ label, detail: String(n), type: "class" }));
  const { Results } = await get<{ Results: string[] }>(databasePath(currentDatabase.name, "indexes"), {
    query: { namesOnly: true, pageSize: 1024 },
  });
  return Results.map((label) => ({ label, type: "class" }));
}

// completeString completes a collection or index name inside the string literal at the cursor,
// whose opening quote is at position `from`. It adds the closing quote unless that already follows
// the cursor.
async function completeString({ state, pos }: CompletionContext, from: number): Promise<CompletionResult | null> {
  const quote = state.sliceDoc(from, from + 1);
  const end = state.sliceDoc(pos, pos + 1) === quote ? "" : quote;
  const options = (await completeSources(state.sliceDoc(0, from)))?.map((c) => ({ ...c, apply: quoteRql(c.label).slice(1, -1) + end }));
  return options ? { from: from + 1, options, validFor: /^[^'"]*$/ } : null;
}

// completeQuery is the completion source for queries. Unless the user asks for completions
// (context.explicit), it offers them only within a word or a string, or after certain keywords.
export async function completeQuery(context: CompletionContext): Promise<CompletionResult | null> {
  const text = context.state.sliceDoc(0, context.pos);
  const lastLiteral = [...text.matchAll(STRING_LITERAL)].at(-1);
  if (lastLiteral && !lastLiteral[1] && !lastLiteral[2]) return completeString(context, lastLiteral.index);

  const word = context.matchBefore(/[\w@.[\]]*/)!;
  const before = text.slice(0, word.from).replace(STRING_LITERAL, "''");
  const followsKeyword = /\b(from|join|on|unnest|index|where|and|or|not|order|group|by|having|select|include)\s+$/i.test(before);
  if (!context.explicit && word.from === word.to && !followsKeyword) return null;

  const result = (options: Completion[]): CompletionResult => ({ from: word.from, options, validFor: /^[\w@.[\]]*$/ });
  if (/\b(order|group)\s+$/i.test(before)) return result([keywordCompletion("by")]);
  const sources = await completeSources(before);
  if (sources) {
    const isIndex = /index\s+$/i.test(before);
    const names = sources.map((c) => ({ ...c, apply: (isIndex ? quoteRql(c.label) : quoteName(c.label)) + " " }));
    return result(isIndex || /join\s+$/i.test(before) ? names : [...names, keywordCompletion("index"), keywordCompletion("@all_docs")]);
  }

  // The groups are: 1, the keyword "index"; 2 to 4, the name of the source in single quotes, in
  // double quotes or unquoted; and 5, its alias. The whole query is searched, not only the part
  // before the cursor.
  const source = /\bfrom\s+(index\s+)?(?:'([^']+)'|"([^"]+)"|([\w@]+))(?:\s+as\s+(\w+))?/i.exec(context.state.doc.toString());
  const currentClause = LAST_CLAUSE.exec(before)?.[1]?.toLowerCase().replace(/\s+/, " ") ?? "";
  if (!source || currentClause === "")
    return result([keywordCompletion("from"), keywordCompletion("from index"), keywordCompletion("declare function")]);
  const alias = source[5] ? source[5] + "." : "";
  const fields = await loadFields(source[2] ?? source[3] ?? source[4]!, source[1] !== undefined);
  // The list shows its sections in ascending rank, regardless of how well their options match.
  // Keywords come last where a field is expected, and otherwise first, as after a value or a
  // complete field name.
  const wantsField = /(\b(where|and|or|not|by|having|select|distinct|include|load|filter|on|unnest|when|then|else)\s|[-+*/%,(])\s*$/i.test(
    before,
  );
  const section = (name: string, rank: number, options: Completion[]) => options.map((c) => ({ ...c, section: { name, rank } }));
  const names = fields.map((path) => ({ label: alias && word.text.startsWith(alias) ? alias + path : path, type: "property" }));
  for (const label of await loadAliasFields(context.state.doc.toString(), alias, fields)) names.push({ label, type: "property" });
  const literals = currentClause === "from" ? [] : [keywordCompletion("null"), keywordCompletion("true"), keywordCompletion("false")];
  return result([
    ...section("Fields", 1, currentClause === "from" ? [] : names),
    ...section("Functions", 2, functions[currentClause] ?? []),
    ...section("Keywords", wantsField ? 3 : 0, [...clauses, ...operators, ...literals]),
  ]);
}

// A subscription does not support these keywords, because it reads a collection in the order in
// which the documents changed, without an index.
const UNSUPPORTED_SUBSCRIPTION_KEYWORDS = new Set([
  ...["order by", "group by", "having", "filter", "limit", "update", "index", "from index"],
  ...["join", "left join", "unnest", ...EXPRESSION_KEYWORDS],
  ...["desc", "asc", "as long", "as double", "as alphaNumeric", "distinct"],
]);
const SUBSCRIPTION_FUNCTIONS = new Set(["startsWith", "endsWith", "exists", "regex", "exact", "id", "counters", "timeseries"]);

// completeSubscription is like completeQuery, but offers only what the query of a subscription
// supports.
export async function completeSubscription(context: CompletionContext): Promise<CompletionResult | null> {
  const result = await completeQuery(context);
  const isSupported = (c: Completion) =>
    c.type === "function" ? SUBSCRIPTION_FUNCTIONS.has(c.label) : c.type !== "keyword" || !UNSUPPORTED_SUBSCRIPTION_KEYWORDS.has(c.label);
  return result && { ...result, options: result.options.filter(isSupported) };
}
