// The keywords and literals of RQL. They are case-insensitive.

import { Keyword, Literal } from "./rql.grammar.terms";

const keywords = new Set(
  (
    "all alphanumeric and as asc between by custom declare desc distinct double edges exact false filter filter_limit from function group in include index " +
    "intersect interpolation last limit load long match not offset or order scale select string timeseries update where with"
  ).split(" "),
);
const literals = new Set(["true", "false", "null"]);

// word is the grammar's specializer. It returns the term ID of a keyword or literal, or -1 for any
// other name.
export function word(text: string): number {
  const lower = text.toLowerCase();
  return literals.has(lower) ? Literal : keywords.has(lower) ? Keyword : -1;
}
