// The server's hints about unknown names in a query, and a function that applies their suggestions.

import { fieldToRql, quoteName, parsePath } from "../../editor/rql-names";

export interface Hint {
  Kind: "UnknownCollection" | "UnknownField";
  Name: string;
  Suggestion?: string;
  Message: string;
}

const NAME = String.raw`'(?:\\.|''|[^'\\])*'|"(?:\\.|""|[^"\\])*"|[\p{L}\p{N}_@][\p{L}\p{N}_@-]*`;
const PATH = String.raw`(?:${NAME})(?:\[\])?(?:\.(?:${NAME})(?:\[\])?)*`;
// Comments and parameters are matched only so that they can be skipped.
const TOKEN = new RegExp(String.raw`//[^\n]*|/\*.*?\*/|\$\w+|(${PATH})|\S`, "gsu");

// Tokens that precede a value, an alias or a collection, and therefore never a field.
const NO_FIELD_AFTER = /^(from|index|as|\.)$/i;
const VALUE_AFTER = /^([=<>]|between)$/i;

const isQuoted = (name: string) => /^['"]/.test(name);
const unquote = (name: string) =>
  isQuoted(name) ? name.slice(1, -1).replace(new RegExp(`\\\\(.)|${name[0]}(${name[0]})`, "gs"), "$1$2") : name;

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

  const alias = tokens[fromIndex + (tokens[fromIndex + 2]?.[0].toLowerCase() === "as" ? 3 : 2)]?.[0];
  // the server does not check an update script, so it stays unchanged
  const scriptIndex = tokens.findIndex(([token], i) => token.toLowerCase() === "update" && tokens[i + 1]?.[0] === "{");
  const unknownPath = JSON.stringify(pathNames(Name));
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
  // In search('Nme', 'Nme') and in ('Nme'), only the position distinguishes a field from a value.
  const unambiguous = uses.filter((use) => !use.mayBeValue);
  const selected = unambiguous.length > 0 ? unambiguous : uses.slice(0, 1);
  if (selected.length === 0) return undefined;
  return selected.reduceRight((source, { token, prefix }) => replaceToken(source, token, fieldToRql(Suggestion, prefix)), text);
}
