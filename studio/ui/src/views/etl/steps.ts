// Parses the response of a dry run. Values are kept as raw JSON, so that the dry run shows exactly
// what would be sent, including long integers.

import { elements, format, members } from "../../lib/json";
import type { ScriptError } from "../tasks/trial.svelte";

export interface Step {
  Action: string;
  Target: string;
  Text?: string;
  Headers?: Record<string, string>;
  Columns?: string[];
  Parameters: string[];
  Rows: string[][];
}

export interface Outcome {
  Steps: Step[];
  Documents: { Id: string; Rows: number; Output: string[] | null; Error: ScriptError | null }[];
}

export const listIn = (object: string, name: string) => {
  const value = members(object).get(name);
  return value?.[0] === "[" ? elements(value) : [];
};

const stepOf = (text: string): Step => ({
  ...JSON.parse(text),
  Parameters: listIn(text, "Parameters"),
  Rows: listIn(text, "Rows").map(elements),
});

// parseOutcome parses the response for a single transform.
export function outcomeOf(answer: string): Outcome {
  const [first = "{}"] = listIn(answer, "Results");
  return { Steps: listIn(first, "Steps").map(stepOf), Documents: JSON.parse(first).Documents ?? [] };
}

// formatIfJson pretty-prints a JSON body. Other text, such as an SQL statement, is returned
// unchanged.
export function readable(text: string): string {
  try {
    JSON.parse(text);
    return format(text);
  } catch {
    return text;
  }
}
