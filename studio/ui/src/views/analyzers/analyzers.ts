// Loads the custom analyzers, and finds the indexes that use them.

import { del, get, databasePath } from "../../lib/api";
import { may } from "../../lib/session.svelte";
import type { Definition } from "../indexes/indexes";

export interface Analyzer {
  Name: string;
  Code: string; // a JSON definition or a C# class
  ServerWide: boolean;
  indexes: string[]; // the indexes of this database that use the analyzer
}

export const sameName = (a: string, b: string) => a.toLowerCase() === b.toLowerCase();

export async function loadAnalyzers(database: string): Promise<Analyzer[]> {
  const [{ Analyzers }, { Results }] = await Promise.all([
    get<{ Analyzers: Analyzer[] }>(databasePath(database, "analyzers")),
    get<{ Results: Definition[] }>(databasePath(database, "indexes")),
  ]);
  const usesAnalyzer = (d: Definition, name: string) =>
    Object.values(d.Fields ?? {}).some((field) => sameName(field?.Analyzer ?? "", name));
  return Analyzers.map((a) => ({ ...a, indexes: Results.filter((d) => usesAnalyzer(d, a.Name)).map((d) => d.Name) }));
}

// analyzersPath returns the API path for saving and deleting an analyzer.
export const analyzersPath = (database: string, serverWide: boolean) =>
  serverWide ? "admin/analyzers" : databasePath(database, "admin/analyzers");

export const mayChange = (a: Analyzer) => may(a.ServerWide ? "operator" : "admin");

export const deleteAnalyzer = (database: string, a: Analyzer) => del(analyzersPath(database, a.ServerWide), { query: { name: a.Name } });

// isJsonDefinition reports whether code is meant as JSON rather than as a C# class: it starts with
// a brace, or is blank.
export const isJsonDefinition = (code: string) => /^\s*(\{|$)/.test(code);

// describeSteps lists the tokenizer and the filters of an analyzer, in order. A filter is either a
// name, or an object whose only key is the name, as in {"Length": [2, 50]}. For code that is not
// JSON, it returns "C# class".
export function describeSteps(code: string): string {
  try {
    const { Tokenizer, Filters } = JSON.parse(code);
    return [Tokenizer, ...(Filters ?? []).map((f: unknown) => (typeof f === "string" ? f : Object.keys(f as object)[0]))].join(" → ");
  } catch {
    return "C# class";
  }
}
