// The types of the modules that the Lezer plugin (see vite.config.ts) generates from rql.grammar at
// build time: the parser, and the numeric IDs of its terms.

declare module "*.grammar" {
  export const parser: import("@lezer/lr").LRParser;
}
declare module "*.grammar.terms" {
  export const Keyword: number;
  export const Literal: number;
}
