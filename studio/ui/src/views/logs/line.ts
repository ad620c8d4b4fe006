// Parses the log lines that /admin/logs/watch sends.

export interface LogLine {
  At: string;
  Level: string;
  // The whole line as key=value pairs, such as: time=… level=WARN msg="index waits" db=Shop err="…"
  Text: string;
}

// LEVELS lists the log levels from the least to the most severe. kind is the CSS class that colors
// the label of a level.
export const LEVELS: Record<string, { name: string; kind: "" | "warning" | "error" }> = {
  INFO: { name: "Info", kind: "" },
  WARN: { name: "Warning", kind: "warning" },
  ERROR: { name: "Error", kind: "error" },
};

const ESCAPES: Record<string, string> = { n: "\n", r: "\r", t: "\t" };

// unquote decodes a Go quoted string, and returns a value without quotes unchanged. The closing
// quote may be missing, because the server truncates long lines.
const unquote = (value: string): string =>
  value[0] !== '"'
    ? value
    : value
        .replace(/^"((?:[^"\\]|\\.)*)"?$/s, "$1")
        .replace(/\\(?:u([0-9a-f]{4})|U([0-9a-f]{8})|([nrt"\\]))/g, (_, hex4, hex8, char) =>
          char ? (ESCAPES[char] ?? char) : String.fromCodePoint(parseInt(hex4 ?? hex8, 16)),
        );

// parseLine returns the message of a line and its other fields. It omits the time and level, which
// are already properties of LogLine.
export function parseLine({ Text }: LogLine): { message: string; fields: [string, string][] } {
  const fields = Array.from(Text.matchAll(/([^\s=]+)=("(?:[^"\\]|\\.)*"?|\S*)/g), ([, name, value]): [string, string] => [
    name!,
    unquote(value!),
  ]);
  const message = fields.find(([name]) => name === "msg")?.[1] ?? Text;
  return { message, fields: fields.filter(([name]) => !["time", "level", "msg"].includes(name)) };
}

export const isForDatabase = (line: LogLine, database: string) =>
  parseLine(line).fields.some(([name, value]) => name === "db" && value.toLowerCase() === database.toLowerCase());
