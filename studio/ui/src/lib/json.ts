// Functions for raw JSON text. JSON.parse turns 3.50 into 3.5 and rounds long integers, so these
// functions split the text and leave each value exactly as it was written. The input must be valid
// JSON: a server response, or text that JSON.parse has accepted.

const LINE_WIDTH = 80; // in characters; shorter arrays of scalars stay on one line

// skipWhitespace, skipString and skipValue return the position after the whitespace, the string or
// the value that starts at pos.
function skipWhitespace(text: string, pos: number): number {
  while (text[pos] === " " || text[pos] === "\n" || text[pos] === "\r" || text[pos] === "\t") pos++;
  return pos;
}

function skipString(text: string, pos: number): number {
  for (let end = text.indexOf('"', pos + 1); end > 0; end = text.indexOf('"', end + 1)) {
    let backslashes = 0;
    while (text[end - 1 - backslashes] === "\\") backslashes++;
    if (backslashes % 2 === 0) return end + 1; // an odd number would escape the quote
  }
  return text.length;
}

function skipValue(text: string, pos: number): number {
  if (text[pos] === '"') return skipString(text, pos);
  if (text[pos] !== "{" && text[pos] !== "[") {
    const end = /[\s,\]}]/g;
    end.lastIndex = pos;
    return end.exec(text)?.index ?? text.length;
  }
  const delimiter = /["{}[\]]/g;
  delimiter.lastIndex = pos;
  let depth = 0;
  for (let match = delimiter.exec(text); match; match = delimiter.exec(text)) {
    if (match[0] === '"') delimiter.lastIndex = skipString(text, match.index);
    else if (match[0] === "{" || match[0] === "[") depth++;
    else if (--depth === 0) return delimiter.lastIndex;
  }
  return text.length;
}

// rawEntries yields the entries of an object or array: the raw name including its quotes ("" in an
// array), and the raw value.
function* rawEntries(text: string): Generator<[string, string]> {
  const start = skipWhitespace(text, 0);
  let pos = skipWhitespace(text, start + 1);
  while (pos < text.length && text[pos] !== "}" && text[pos] !== "]") {
    let name = "";
    if (text[start] === "{") {
      const end = skipString(text, pos);
      name = text.slice(pos, end);
      pos = skipWhitespace(text, skipWhitespace(text, end) + 1); // skip the colon
    }
    const end = skipValue(text, pos);
    yield [name, text.slice(pos, end)];
    pos = skipWhitespace(text, end);
    if (text[pos] === ",") pos = skipWhitespace(text, pos + 1);
  }
}

// rawProperties returns the raw JSON values of an object, keyed by property name.
export const rawProperties = (text: string): Map<string, string> =>
  new Map(Array.from(rawEntries(text), ([name, value]) => [JSON.parse(name) as string, value]));

export const rawElements = (text: string): string[] => Array.from(rawEntries(text), ([, value]) => value);

// rawObject builds a JSON object from values that are already JSON text.
export const rawObject = (entries: Iterable<[string, string]>): string =>
  `{${Array.from(entries, ([name, value]) => `${JSON.stringify(name)}:${value}`).join(",")}}`;

// isNested reports whether a raw JSON value is an object or an array.
export const isNested = (value: string | undefined) => value?.[0] === "{" || value?.[0] === "[";

// formatJson pretty-prints text with two spaces per level. indent is the indentation of the line on
// which text starts. An array of scalars stays on one line if that takes at most `width`
// characters.
export function formatJson(text: string, indent = "", width = LINE_WIDTH): string {
  text = text.trim();
  if (!isNested(text)) return text;
  const [open, close] = text[0] === "{" ? "{}" : "[]";
  const entries = [...rawEntries(text)];
  if (entries.length === 0) return open! + close;
  if (open === "[" && !entries.some(([, value]) => isNested(value))) {
    const line = `[${entries.map(([, value]) => value).join(", ")}]`;
    if (line.length <= width) return line;
  }
  const inner = indent + "  ";
  const lines = entries.map(([name, value]) => `${inner}${name && name + ": "}${formatJson(value, inner, width)}`);
  return `${open}\n${lines.join(",\n")}\n${indent}${close}`;
}

// displayValue returns a raw JSON value as a table cell shows it: a string is unquoted, and
// anything else is unchanged.
export const displayValue = (value: string | undefined): string =>
  value === undefined ? "" : value[0] === '"' ? (JSON.parse(value) as string) : value;

export const isNumber = (value: string | undefined): boolean => value !== undefined && /^-?\d/.test(value);

// abbreviate shortens a raw JSON value to fit a table cell. It also drops the redundant parts of
// dates: 1998-05-06T00:00:00.0000000 becomes 1998-05-06.
export function abbreviate(value: string | undefined, length = 200): string {
  const text = displayValue(value).replace(/^(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.0+)?(Z?)$/, (_, date, time, zone) =>
    time === "00:00:00" ? date : `${date} ${time}${zone}`,
  );
  return text.length > length ? text.slice(0, length) + "…" : text;
}
