// The filter and sort order of the document table: their encoding in the URL, and the query that
// they produce. Fields are quoted and values are passed as parameters, so user input is never
// parsed as RQL.

import { isQueryable, querySource, parsePath } from "../../editor/rql-names";
import { abbreviate, rawElements, rawObject, displayValue } from "../../lib/json";
import { hasOnlyType, type SchemaField } from "../schema/schema";

interface Operator {
  title: string;
  // What the operator compares the field with: a string, number or boolean ("value"), only a string
  // ("text"), or nothing.
  operand: "value" | "text" | "nothing";
  rql: (field: string, parameter: string) => string;
}

const comparison = (sign: string, title = sign): Operator => ({ title, operand: "value", rql: (f, p) => `${f} ${sign} ${p}` });

export const operators = {
  "=": comparison("="),
  "!=": comparison("!=", "≠"),
  "<": comparison("<"),
  "<=": comparison("<=", "≤"),
  ">": comparison(">"),
  ">=": comparison(">=", "≥"),
  contains: { title: "contains", operand: "text", rql: (f, p) => `regex(${f}, ${p})` },
  starts: { title: "starts with", operand: "text", rql: (f, p) => `startsWith(${f}, ${p})` },
  null: { title: "is null", operand: "nothing", rql: (f) => `${f} = null` },
  exists: { title: "exists", operand: "nothing", rql: (f) => `exists(${f})` },
  missing: { title: "is missing", operand: "nothing", rql: (f) => `not exists(${f})` },
} satisfies Record<string, Operator>;

export interface Condition {
  path: string; // a field path, or a key of METADATA_COLUMNS
  operator: keyof typeof operators;
  value: string; // raw JSON; empty if the operator takes no value
}

export interface SortOrder {
  key: string; // a path, as in Condition
  descending: boolean;
}

// METADATA_COLUMNS holds the titles of the built-in columns that support filtering and sorting.
export const METADATA_COLUMNS = new Map([
  ["@id", "ID"],
  ["@collection", "Collection"],
  ["@last-modified", "Modified"],
]);

// serializeFilter encodes a filter for the URL as a JSON array with a path, an operator and, if
// needed, a value for each condition: [["Freight",">",100]].
export const serializeFilter = (conditions: Condition[]) =>
  conditions.length === 0
    ? ""
    : `[${conditions.map((c) => `[${JSON.stringify(c.path)},"${c.operator}"${c.value && "," + c.value}]`).join(",")}]`;

// parseFilter is the inverse of serializeFilter. It returns null if text is invalid.
export function parseFilter(text: string): Condition[] | null {
  if (!text) return [];
  const isCondition = ([path, operator, value]: any[]) => {
    if (typeof path !== "string" || !isQueryable(path) || !Object.hasOwn(operators, operator)) return false;
    const { operand } = operators[operator as Condition["operator"]];
    return operand === "nothing"
      ? value === undefined
      : operand === "text"
        ? typeof value === "string"
        : typeof value !== "object" && value !== undefined;
  };
  try {
    if (!JSON.parse(text).every((c: unknown) => Array.isArray(c) && isCondition(c))) return null;
  } catch {
    return null;
  }
  return rawElements(text)
    .map(rawElements)
    .map(([path, operator, value = ""]) => ({
      path: displayValue(path),
      operator: displayValue(operator) as Condition["operator"],
      value,
    }));
}

// conditionFromInput builds a condition from the text that the user typed. field is the schema's
// description of the field, if there is one. It decides whether the text becomes a number, a
// boolean or a string, so that a postal code, for example, stays a string.
export function conditionFromInput(path: string, operator: Condition["operator"], text: string, field?: SchemaField): Condition {
  const { operand } = operators[operator];
  const withValue = (value: string) => ({ path, operator, value });
  if (operand === "nothing") return withValue("");
  if (operand === "text" || path === "@id") return withValue(JSON.stringify(text));
  const trimmed = text.trim();
  // In a query, a string also equals the number with the same digits. For = and !=, a string thus
  // suits a field that holds both types, and a number is sent only if the field holds nothing else.
  // For a range, a number is sent unless the field is known to hold no numbers.
  const isRange = operator !== "=" && operator !== "!=";
  const wantsNumber = isRange ? !field || "number" in field.Types : field && hasOnlyType(field, "number");
  if (wantsNumber && /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i.test(trimmed)) return withValue(trimmed);
  if (field && hasOnlyType(field, "boolean") && /^(true|false)$/i.test(trimmed)) return withValue(trimmed.toLowerCase());
  // Tables show timestamps without the "T", so accept that format too.
  const hasTimes = path === "@last-modified" || field?.samples.some((sample) => /^"\d{4}-\d\d-\d\dT/.test(sample));
  const [, day, time, seconds = ":00", zone] = (hasTimes && /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d)(:\d\d)?(Z?)$/.exec(trimmed)) || [];
  return withValue(JSON.stringify(day ? `${day}T${time}${seconds}${zone}` : text));
}

export function describeCondition({ path, operator, value }: Condition): string {
  const valueText = value[0] === '"' ? `"${abbreviate(value, 40)}"` : value;
  return `${METADATA_COLUMNS.get(path) ?? path} ${operators[operator].title} ${valueText}`.trim();
}

// isDateOnly reports whether a raw JSON value is a valid date without a time, such as "2026-01-31".
function isDateOnly(json: string): boolean {
  const text = displayValue(json);
  return /^\d{4}-\d\d-\d\d$/.test(text) && new Date(text).toJSON()?.startsWith(text) === true;
}

// QueryWithParameters is a query (q) and its JSON parameters (p), named as in the URL of the query
// view.
export type QueryWithParameters = { q: string; p: string };

export function buildQuery(collection: string, conditions: Condition[], order?: SortOrder): QueryWithParameters {
  const { from, field } = querySource(collection, [...conditions.map((c) => c.path), order?.key ?? ""]);
  const toRql = (path: string) => (path === "@id" ? "id()" : field(METADATA_COLUMNS.has(path) ? `@metadata.${path}` : path));
  const parameters = new Map<string, string>();

  // parameter adds value to the parameters under a unique name that is derived from the last name
  // in path, and returns the reference to it, such as $Freight or $Freight2.
  function parameter(path: string, value: string): string {
    const baseName = /[A-Za-z]\w*/.exec(parsePath(path).findLast(Boolean) ?? "")?.[0] ?? "value";
    let key = baseName;
    for (let n = 2; parameters.has(key); n++) key = baseName + n;
    parameters.set(key, value);
    return "$" + key;
  }

  const where = conditions.map(({ path, operator, value }) => {
    const { operand, rql } = operators[operator];
    if (operand === "nothing") return rql(toRql(path), "");
    // "contains" runs as a regular expression, so escape the characters that are special in one.
    if (operator === "contains") value = JSON.stringify(displayValue(value).replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
    // A date without a time matches the whole day.
    if (operand === "value" && path !== "@id" && isDateOnly(value))
      return rql(`${toRql(path)}.Date`, parameter(path, `"${displayValue(value)}T00:00:00"`));
    return rql(toRql(path), parameter(path, value));
  });
  const clauses = [
    from,
    where.length > 0 && `where ${where.join(" and ")}`,
    order && `order by ${toRql(order.key)}${order.descending ? " desc" : ""}`,
  ];
  return { q: clauses.filter(Boolean).join("\n"), p: parameters.size > 0 ? rawObject(parameters) : "" };
}
