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
const unquoted = (name: string) =>
  isQuoted(name) ? name.slice(1, -1).replace(new RegExp(`\\\\(.)|${name[0]}(${name[0]})`, "gs"), "$1$2") : name;

const namesIn = (path: string) => parsePath(path).filter((step) => step !== null);

// applyHint replaces each use of the unknown name in text with the hint's suggestion. Values and
// comments are unchanged. It returns undefined if the name is not found.
export function applyHint(text: string, { Kind, Name, Suggestion = "" }: Hint): string | undefined {
  const tokens = [...text.matchAll(TOKEN)].filter(([token]) => !/^\/[/*]/.test(token));
  const at = tokens.findIndex(([token]) => token.toLowerCase() === "from");
  const collection = tokens[at + 1];
  if (at < 0 || !collection) return undefined;
  const replaceToken = (into: string, { 0: old, index }: RegExpExecArray, name: string) =>
    into.slice(0, index) + name + into.slice(index + old.length);
  if (Kind === "UnknownCollection")
    return unquoted(collection[0]).toLowerCase() === Name.toLowerCase() ? replaceToken(text, collection, quoteName(Suggestion)) : undefined;

  const alias = tokens[at + (tokens[at + 2]?.[0].toLowerCase() === "as" ? 3 : 2)]?.[0];
  // the server does not check an update script, so it stays unchanged
  const script = tokens.findIndex(([token], i) => token.toLowerCase() === "update" && tokens[i + 1]?.[0] === "{");
  const wrong = JSON.stringify(namesIn(Name));
  const uses = tokens.flatMap((token, i) => {
    const before = tokens[i - 1]?.[0] ?? "";
    if (i <= at || (script >= 0 && i > script) || !token[1] || NO_FIELD_AFTER.test(before) || tokens[i + 1]?.[0] === "(") return [];
    const parts = token[1].match(new RegExp(NAME, "gsu"))!;
    const isText = parts.length === 1 && isQuoted(parts[0]!);
    const names = isText ? namesIn(unquoted(parts[0]!)) : parts.map(unquoted);
    const prefix = names.length > 1 && names[0] === alias ? names.shift()! : "";
    return JSON.stringify(names) === wrong && !(isText && VALUE_AFTER.test(before))
      ? [{ token, prefix, mayBeValue: isText && /^[,(]$/.test(before) }]
      : [];
  });
  // In search('Nme', 'Nme') and in ('Nme'), only the position distinguishes a field from a value.
  const certain = uses.filter((use) => !use.mayBeValue);
  const selected = certain.length > 0 ? certain : uses.slice(0, 1);
  if (selected.length === 0) return undefined;
  return selected.reduceRight((into, { token, prefix }) => replaceToken(into, token, fieldToRql(Suggestion, prefix)), text);
}
