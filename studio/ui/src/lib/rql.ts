// Helpers for building requests in RQL, the server's query language.

import { rawProperties, rawObject } from "./json";

// quoteRql returns s as an RQL string literal.
export const quoteRql = (s: string) => `'${s.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;

// queryRequestBody returns the JSON body of a query request. text is the RQL, parameters is the
// JSON text of the query parameters or empty, and options holds further properties of the body. The
// parameters are embedded as raw text, because JSON.parse would round long integers; they are
// parsed only to validate them.
export function queryRequestBody(text: string, parameters: string, options: object = {}): string {
  try {
    if (parameters.trim()) JSON.parse(parameters);
  } catch (e) {
    throw new Error(`The parameters are not valid JSON: ${(e as Error).message}`);
  }
  return rawObject([...rawProperties(JSON.stringify({ Query: text, ...options })), ["QueryParameters", parameters.trim() || "null"]]);
}
