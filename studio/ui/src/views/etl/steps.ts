// Parses the response of a dry run. Values are kept as raw JSON, so that the dry run shows exactly
// what would be sent, including long integers.

import { rawElements, formatJson, rawProperties } from "../../lib/json";
import type { ScriptError } from "../tasks/test-run.svelte";

// Step is one statement, command or message that the dry run would send to the destination.
export interface Step {
  Action: string; // in the destination's own terms, such as DELETE, COPY, PUT or publish
  Target: string; // the table, collection, index, file, topic or exchange
  Text?: string; // the statement or the body
  Headers?: Record<string, string>;
  Columns?: string[];
  Parameters: string[]; // the statement's parameters, as raw JSON
  Rows: string[][]; // a raw JSON value for each of Columns
}

export interface DryRunResult {
  Steps: Step[];
  // The outcome for each document. Rows is the number of items that the script produced, and Output
  // holds the lines that it printed.
  Documents: { Id: string; Rows: number; Output: string[] | null; Error: ScriptError | null }[];
}

// rawArray returns the raw JSON elements of an array property of a JSON object. It returns no
// elements if the property is missing or not an array.
export const rawArray = (object: string, name: string) => {
  const value = rawProperties(object).get(name);
  return value?.[0] === "[" ? rawElements(value) : [];
};

const parseStep = (text: string): Step => ({
  ...JSON.parse(text),
  Parameters: rawArray(text, "Parameters"),
  Rows: rawArray(text, "Rows").map(rawElements),
});

// parseDryRunResult parses the response for a single transform.
export function parseDryRunResult(response: string): DryRunResult {
  const [first = "{}"] = rawArray(response, "Results");
  return { Steps: rawArray(first, "Steps").map(parseStep), Documents: JSON.parse(first).Documents ?? [] };
}

// formatIfJson pretty-prints a JSON body. Other text, such as an SQL statement, is returned
// unchanged.
export function formatIfJson(text: string): string {
  try {
    JSON.parse(text);
    return formatJson(text);
  } catch {
    return text;
  }
}
