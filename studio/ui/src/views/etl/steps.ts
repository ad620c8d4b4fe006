// The answer to a dry run. Values stay as they are written: a dry run shows exactly what is sent, long integers too.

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

// outcomeOf reads the answer for one transform.
export function outcomeOf(answer: string): Outcome {
  const [first = "{}"] = listIn(answer, "Results");
  return { Steps: listIn(first, "Steps").map(stepOf), Documents: JSON.parse(first).Documents ?? [] };
}

// readable lays out a body that is JSON. A statement stays as it is.
export function readable(text: string): string {
  try {
    JSON.parse(text);
    return format(text);
  } catch {
    return text;
  }
}
