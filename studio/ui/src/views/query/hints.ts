// The server's hints about probable mistakes in a query, and a function that applies their
// suggestions.

import { fieldToRql, quoteName, parsePath } from "../../editor/rql-names";
import { ApiError } from "../../lib/api";

export interface Hint {
  Kind: string; // for example "UnknownField"
  Name: string; // the collection, field path or index that the hint is about
  Suggestion?: string; // the closest existing name, if there is one
  Message: string;
  Query?: string; // the whole query as it was probably meant; it takes the same parameters
}

// Matches is the result of the dry run of a patch or a delete by query.
export interface Matches {
  total: number; // the number of documents that the operation would change
  isStale: boolean; // the index is stale, so total may be wrong
  hints: Hint[];
  refusedKinds: string[]; // the kinds of hints for which the server would refuse the operation
}

// refusedHints returns the hints for which the setting Query.FailOnHints has caused an error.
export const refusedHints = (error: unknown): Hint[] => (error instanceof ApiError ? (error.body?.Hints ?? []) : []);

// NAME matches a name, either bare or in single or double quotes. A quoted name looks the same as a
// string value. PATH matches names that are joined by dots, such as Lines[].Product.
const NAME = String.raw`'(?:\\.|''|[^'\\])*'|"(?:\\.|""|[^"\\])*"|[\p{L}\p{N}_@][\p{L}\p{N}_@-]*`;
const PATH = String.raw`(?:${NAME})(?:\[\])?(?:\.(?:${NAME})(?:\[\])?)*`;
// TOKEN matches a comment, a $parameter, a path, which is captured as group 1, or any other single
// character. Comments and parameters are matched only so that the names in them are skipped.
const TOKEN = new RegExp(String.raw`//[^\n]*|/\*.*?\*/|\$\w+|(${PATH})|\S`, "gsu");

// The token after one of these does not start a field: it is a collection, an index, an alias, or
// the rest of a path.
const NO_FIELD_AFTER = /^(from|index|as|\.)$/i;
// A quoted string after one of these tokens is a value, not a field.
const VALUE_AFTER = /^([=<>]|between)$/i;

const isQuoted = (name: string) => /^['"]/.test(name);
const unquote = (name: string) =>
  isQuoted(name) ? name.slice(1, -1).replace(new RegExp(`\\\\(.)|${name[0]}(${name[0]})`, "gs"), "$1$2") : name;

// pathNames returns the field names in a path, without its array steps ("[]").
const pathNames = (path: string) => parsePath(path).filter((step) => step !== null);

// applyHint replaces each use of the unknown name in text with the hint's suggestion. Values and
// comments are unchanged. It returns undefined if the name is not found.
export function applyHint(text: string, { Kind, Name, Suggestion = "" }: Hint): string | undefined {
  const tokens = [...text.matchAll(TOKEN)].filter(([token]) => !/^\/[/*]/.test(token));
  const fromIndex = tokens.findIndex(([token]) => token.toLowerCase() === "from");
  const collection = tokens[fromIndex + 1];
  if (fromIndex < 0 || !collection) return undefined;
  const replaceToken = (source: string, { 0: old, index }: RegExpExecArray, name: string) =>
    source.slice(0, index) + name + source.slice(index + old.length);
  if (Kind === "UnknownCollection")
    return unquote(collection[0]).toLowerCase() === Name.toLowerCase() ? replaceToken(text, collection, quoteName(Suggestion)) : undefined;

  // alias is the token after "from Orders" or "from Orders as". If the query has no alias, this is
  // some other token, which matters only if a path starts with it.
  const alias = tokens[fromIndex + (tokens[fromIndex + 2]?.[0].toLowerCase() === "as" ? 3 : 2)]?.[0];
  // the server does not check an update script, so it stays unchanged
  const scriptIndex = tokens.findIndex(([token], i) => token.toLowerCase() === "update" && tokens[i + 1]?.[0] === "{");
  const unknownPath = JSON.stringify(pathNames(Name));
  // `uses` holds the tokens between "from" and the update script that spell the unknown path, with
  // or without the alias as a prefix. A name that is followed by "(" is a function.
  const uses = tokens.flatMap((token, i) => {
    const previous = tokens[i - 1]?.[0] ?? "";
    if (i <= fromIndex || (scriptIndex >= 0 && i > scriptIndex) || !token[1] || NO_FIELD_AFTER.test(previous) || tokens[i + 1]?.[0] === "(")
      return [];
    const parts = token[1].match(new RegExp(NAME, "gsu"))!;
    const isSingleString = parts.length === 1 && isQuoted(parts[0]!);
    const names = isSingleString ? pathNames(unquote(parts[0]!)) : parts.map(unquote);
    const prefix = names.length > 1 && names[0] === alias ? names.shift()! : "";
    return JSON.stringify(names) === unknownPath && !(isSingleString && VALUE_AFTER.test(previous))
      ? [{ token, prefix, mayBeValue: isSingleString && /^[,(]$/.test(previous) }]
      : [];
  });
  // A quoted string in an argument list may be a field or a value. With the misspelled field Nme,
  // the first argument of search('Nme', 'Nme') is a field, but its second argument is a value, as
  // is the string in "Tag in ('Nme')". Such a use is replaced only if there is no unambiguous one,
  // and then only the first.
  const unambiguous = uses.filter((use) => !use.mayBeValue);
  const selected = unambiguous.length > 0 ? unambiguous : uses.slice(0, 1);
  if (selected.length === 0) return undefined;
  return selected.reduceRight((source, { token, prefix }) => replaceToken(source, token, fieldToRql(Suggestion, prefix)), text);
}
