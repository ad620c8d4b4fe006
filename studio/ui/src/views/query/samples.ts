// Builds sample queries from the fields and values of a collection.

import { isQueryable, source, stepsOf } from "../../editor/rql-names";
import { plain } from "../../lib/json";
import { quoted } from "../../lib/rql";
import { isCut, isDate, isOnly, type Field, type Schema } from "../schema/schema";

export interface Sample {
  title: string;
  text: string;
}

const isReference = (text: string) => /^[\w-]+\/[\w-]+$/.test(text) && /\d/.test(text);
const isTyped = (text: string) => text.trim() !== "" && text.length <= 40 && !/\p{C}/u.test(text);

// searchableWord returns a word that full-text search will find: one that is delimited by spaces,
// and longer than the stop words.
const wordIn = (text: string) => (/\s.*\s/.test(text) ? /(?:^| )([A-Za-z]{6,30})(?= )/.exec(text)?.[1] : undefined);

export function samplesOf({ Collection, fields: all }: Schema): Sample[] {
  // Fields that most documents have come first, and among those the least nested.
  const depth = (f: Field) => stepsOf(f.Path).length;
  const fields = all.filter((f) => isQueryable(f.Path) && f.samples.length > 0).sort((a, b) => b.Count - a.Count || depth(a) - depth(b));
  const single = fields.filter((f) => !f.Path.includes("[]"));
  const example = (f: Field) => plain(f.samples[0]);
  const isShort = (f: Field) => isOnly(f, "number") || (isOnly(f, "string") && isTyped(example(f)) && !isCut(f.samples[0]!));
  const literal = (f: Field) => (isOnly(f, "string") ? quoted(example(f)) : example(f));

  const strings = single.filter((f) => isOnly(f, "string"));
  const words = strings.filter((f) => isShort(f) && !isDate(example(f)));
  const category = words.find((f) => /country|city|status|state|type|kind|category|group/i.test(f.Path));
  const word = category ?? words.find((f) => !isReference(example(f))) ?? words[0];
  const number = single.find((f) => isOnly(f, "number"));
  const date = strings.find((f) => isDate(example(f)));
  const prose = strings.find((f) => wordIn(example(f)));
  const reference = strings.find((f) => isReference(example(f)));
  const item = fields.find((f) => f.Path.includes("[]") && isShort(f));
  const group = category ?? single.find((f) => isOnly(f, "boolean")) ?? reference ?? word;

  const samples: Sample[] = [];
  function add(title: string, used: (Field | undefined)[], clauses: (...names: string[]) => string) {
    if (used.includes(undefined)) return;
    const paths = used.map((f) => f!.Path);
    const { from, field } = source(Collection, paths);
    samples.push({ title, text: `${from}\n${clauses(...paths.map(field))}` });
  }
  add("List documents", [], () => "limit 25");
  add("Filter by a value", [word], (f) => `where ${f} = ${literal(word!)}`);
  add("Filter by a range, and sort", [number], (f) => `where ${f} >= ${literal(number!)}\norder by ${f} desc`);
  add("Find the latest", [date], (f) => `order by ${f} desc\nlimit 10`);
  add("Look into an array", [item], (f) => `where ${f} = ${literal(item!)}`);
  add("Search for a word", [prose], (f) => `where search(${f}, ${quoted(wordIn(example(prose!))!)})`);
  add("Select some fields", single.length > 0 ? single.slice(0, 3) : [undefined], (...names) => `select ${names.join(", ")}`);
  add("Count by group", [group], (f) => `group by ${f}\norder by count() desc\nselect ${f}, count()`);
  add("Include related documents", [reference], (f) => `include ${f}\nlimit 25`);
  return samples;
}
