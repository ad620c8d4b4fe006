// The keywords and literals of RQL. They are case-insensitive.

import { Keyword, Literal } from "./rql.grammar.terms";

const keywords = new Set(
  (
    "all alphanumeric and as asc between by custom declare desc distinct double edges exact false filter filter_limit from function group having in include index " +
    "intersect interpolation last limit load long match not offset or order scale select string timeseries update where with " +
    "case else end inner is join left like on then unnest"
  ).split(" "),
);
const literals = new Set(["true", "false", "null"]);

// The parser calls word for each Name token, to find out whether it is a keyword or a literal (see
// "@external specialize" in rql.grammar). word returns the ID of the grammar term Keyword or
// Literal, or -1 for any other name.
export function word(text: string): number {
  const lower = text.toLowerCase();
  return literals.has(lower) ? Literal : keywords.has(lower) ? Keyword : -1;
}
