// Parses the response of a dry run. Values are kept as raw JSON, so that the dry run shows exactly
// what would be sent, including long integers.

import { rawElements, formatJson, rawProperties } from "../../lib/json";
import type { ScriptError } from "../tasks/test-run.svelte";

export interface Step {
  Action: string;
  Target: string;
  Text?: string;
  Headers?: Record<string, string>;
  Columns?: string[];
  Parameters: string[];
  Rows: string[][];
}

export interface DryRunResult {
  Steps: Step[];
  Documents: { Id: string; Rows: number; Output: string[] | null; Error: ScriptError | null }[];
}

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
