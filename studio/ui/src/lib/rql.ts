// Helpers for building requests in RQL, the server's query language.

import { members, object } from "./json";

// quoteRql returns s as an RQL string literal.
export const quoted = (s: string) => `'${s.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;

// queryRequestBody returns the JSON body of a query request. The parameters are embedded as raw
// text, because JSON.parse would round long integers.
export function asked(text: string, parameters: string, more: object = {}): string {
  try {
    if (parameters.trim()) JSON.parse(parameters);
  } catch (e) {
    throw new Error(`The parameters are not valid JSON: ${(e as Error).message}`);
  }
  return object([...members(JSON.stringify({ Query: text, ...more })), ["QueryParameters", parameters.trim() || "null"]]);
}
