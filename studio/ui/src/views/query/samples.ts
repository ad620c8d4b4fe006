// Builds sample queries from the fields and values of a collection. A Sample is such a query,
// whereas SchemaField.samples holds example values of a field.

import { isQueryable, querySource, parsePath } from "../../editor/rql-names";
import { displayValue } from "../../lib/json";
import { quoteRql } from "../../lib/rql";
import { isTruncated, isDate, hasOnlyType, type SchemaField, type Schema } from "../schema/schema";

export interface Sample {
  title: string;
  text: string;
}

// isReference reports whether text looks like a document ID, such as companies/1-A.
const isReference = (text: string) => /^[\w-]+\/[\w-]+$/.test(text) && /\d/.test(text);
// isTypeable reports whether text suits a literal in a sample query: it is short, not blank, and
// has no control characters or other invisible ones.
const isTypeable = (text: string) => text.trim() !== "" && text.length <= 40 && !/\p{C}/u.test(text);

// searchableWord returns a word of text that full-text search will find, or undefined. The text
// must look like prose, with at least two whitespace characters. The word must be delimited by
// spaces, and have at least 6 letters, so that it is not a stop word such as "their".
const searchableWord = (text: string) => (/\s.*\s/.test(text) ? /(?:^| )([A-Za-z]{6,30})(?= )/.exec(text)?.[1] : undefined);

// buildSamples returns one query for each kind of sample for which the schema has a suitable field.
export function buildSamples({ Collection, fields: allFields }: Schema): Sample[] {
  // The most common fields come first, and among them the least nested.
  const depth = (f: SchemaField) => parsePath(f.Path).length;
  const fields = allFields
    .filter((f) => isQueryable(f.Path) && f.samples.length > 0)
    .sort((a, b) => b.Count - a.Count || depth(a) - depth(b));
  const scalarFields = fields.filter((f) => !f.Path.includes("[]"));
  const example = (f: SchemaField) => displayValue(f.samples[0]);
  const hasUsableExample = (f: SchemaField) =>
    hasOnlyType(f, "number") || (hasOnlyType(f, "string") && isTypeable(example(f)) && !isTruncated(f.samples[0]!));
  const literal = (f: SchemaField) => (hasOnlyType(f, "string") ? quoteRql(example(f)) : example(f));

  const stringFields = scalarFields.filter((f) => hasOnlyType(f, "string"));
  const shortStrings = stringFields.filter((f) => hasUsableExample(f) && !isDate(example(f)));
  // category is a field whose name suggests few distinct values, which suits filtering and
  // grouping.
  const category = shortStrings.find((f) => /country|city|status|state|type|kind|category|group/i.test(f.Path));
  const filterField = category ?? shortStrings.find((f) => !isReference(example(f))) ?? shortStrings[0];
  const number = scalarFields.find((f) => hasOnlyType(f, "number"));
  const date = stringFields.find((f) => isDate(example(f)));
  const textField = stringFields.find((f) => searchableWord(example(f)));
  const reference = stringFields.find((f) => isReference(example(f)));
  const arrayField = fields.find((f) => f.Path.includes("[]") && hasUsableExample(f));
  const group = category ?? scalarFields.find((f) => hasOnlyType(f, "boolean")) ?? reference ?? filterField;

  const samples: Sample[] = [];
  // add adds a sample, unless an entry of `used` is undefined because no suitable field was found.
  // `clauses` receives those fields in RQL syntax, and returns the part of the query after the from
  // clause.
  function add(title: string, used: (SchemaField | undefined)[], clauses: (...names: string[]) => string) {
    if (used.includes(undefined)) return;
    const paths = used.map((f) => f!.Path);
    const { from, field } = querySource(Collection, paths);
    samples.push({ title, text: `${from}\n${clauses(...paths.map(field))}` });
  }
  add("List documents", [], () => "limit 25");
  add("Filter by a value", [filterField], (f) => `where ${f} = ${literal(filterField!)}`);
  add("Filter by a range, and sort", [number], (f) => `where ${f} >= ${literal(number!)}\norder by ${f} desc`);
  add("Find the latest", [date], (f) => `order by ${f} desc\nlimit 10`);
  add("Look into an array", [arrayField], (f) => `where ${f} = ${literal(arrayField!)}`);
  add("Search for a word", [textField], (f) => `where search(${f}, ${quoteRql(searchableWord(example(textField!))!)})`);
  add("Select some fields", scalarFields.length > 0 ? scalarFields.slice(0, 3) : [undefined], (...names) => `select ${names.join(", ")}`);
  add("Count by group", [group], (f) => `group by ${f}\norder by count() desc\nselect ${f}, count()`);
  add("Include related documents", [reference], (f) => `include ${f}\nlimit 25`);
  return samples;
}
