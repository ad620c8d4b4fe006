// Generates a shell command or a program that runs a query with its parameters.

import { curlPost, goStore, isSecured, stringLiteral, nodeStore, shellQuote, type ConnectionTarget } from "../../lib/code";
import { rawElements, isNumber, rawProperties, displayValue } from "../../lib/json";
import { queryRequestBody } from "../../lib/rql";

// Language describes how to write JSON values in a programming language.
interface Language {
  words?: Record<string, string>; // the spelling of true, false and null
  integer?: (digits: string) => string;
  array: (items: string[]) => string;
  // the names are already string literals
  object: (entries: [name: string, value: string][]) => string;
}

const list = (items: string[]) => `[${items.join(", ")}]`;
const pairs = (entries: string[][]) => entries.map((entry) => entry.join(": ")).join(", ");
const fitsInBits = (digits: string, bits: number) => BigInt.asIntN(bits, BigInt(digits)) === BigInt(digits);

const JAVASCRIPT: Language = {
  integer: (n) => (Number.isSafeInteger(Number(n)) ? n : `${n} /* JavaScript rounds this number */`),
  array: list,
  object: (entries) => `{${pairs(entries.map(([name, v]) => [name === '"__proto__"' ? `[${name}]` : name, v]))}}`,
};
const GO: Language = {
  words: { null: "nil" },
  integer: (n) => (fitsInBits(n, 32) ? n : fitsInBits(n, 64) ? `int64(${n})` : `${n}.0`),
  array: (items) => `[]any{${items.join(", ")}}`,
  object: (entries) => `map[string]any{${pairs(entries)}}`,
};
const CSHARP: Language = {
  integer: (n) => (fitsInBits(n, 64) ? n : `${n}.0`),
  array: (items) => `new object[] { ${items.join(", ")} }`,
  object: (entries) => `new Dictionary<string, object> { ${entries.map(([name, v]) => `[${name}] = ${v}`).join(", ")} }`,
};
const PYTHON: Language = { words: { true: "True", false: "False", null: "None" }, array: list, object: (entries) => `{${pairs(entries)}}` };

// translateValue translates raw JSON, so that numbers keep all their digits.
function translateValue(json: string, to: Language): string {
  if (json[0] === '"') return stringLiteral(displayValue(json));
  if (json[0] === "[") return to.array(rawElements(json).map((item) => translateValue(item, to)));
  if (json[0] === "{") return to.object(entries(json, to));
  if (isNumber(json)) return /^-?\d+$/.test(json) ? (to.integer?.(json) ?? json) : json;
  return to.words?.[json] ?? json;
}

const entries = (json: string, to: Language) =>
  Array.from(rawProperties(json), ([name, v]): [string, string] => [stringLiteral(name), translateValue(v, to)]);

// forEachParameter calls write for each parameter, with its name and value as an argument list, and
// joins the results.
const forEachParameter = (parameters: string, to: Language, write: (args: string) => string) =>
  entries(parameters, to)
    .map((entry) => write(entry.join(", ")))
    .join("");

// multilineLiteral writes text as concatenated string literals, one per line.
const multilineLiteral = (text: string, indent: string) =>
  text
    .split(/(?<=\n)/)
    .map(stringLiteral)
    .join(` +\n${indent}`);

// The official clients have a separate method for each kind of result.
type Kind = "rows" | "facets";

const node = (to: ConnectionTarget, text: string, parameters: string, kind: Kind) => `${nodeStore(to)}
const results = await store.openSession().advanced
  .rawQuery(${multilineLiteral(text, "    ")})${forEachParameter(parameters, JAVASCRIPT, (args) => `\n  .addParameter(${args})`)}
  .${kind === "facets" ? "executeAggregation" : "all"}();
console.log(JSON.stringify(results, null, 2));
store.dispose();`;

const go = (to: ConnectionTarget, text: string, parameters: string) => `${goStore(to)}
results := client.Query[map[string]any](ctx, store.Session(),
\t${multilineLiteral(text, "\t\t")},${forEachParameter(parameters, GO, (args) => `\n\tclient.Param(${args}),`)}
)
for result, err := range results {
\tif err != nil {
\t\treturn err
\t}
\tfmt.Println(*result)
}
return nil`;

function csharp(to: ConnectionTarget, text: string, parameters: string, kind: Kind): string {
  const [using, certificate] = isSecured(to)
    ? ["using System.Security.Cryptography.X509Certificates;\n", '\n    Certificate = X509Certificate2.CreateFromPemFile("client.pem"),']
    : ["", ""];
  return `${using}using Raven.Client.Documents;

using var store = new DocumentStore
{
    Urls = new[] { ${stringLiteral(to.url)} },
    Database = ${stringLiteral(to.database)},${certificate}
}.Initialize();
using var session = store.OpenSession();
var results = session.Advanced
    .RawQuery<dynamic>(${multilineLiteral(text, "        ")})${forEachParameter(parameters, CSHARP, (args) => `\n    .AddParameter(${args})`)}
    .${kind === "facets" ? "ExecuteAggregation" : "ToList"}();
foreach (var result in results)
    Console.WriteLine(result);`;
}

function python(to: ConnectionTarget, text: string, parameters: string, kind: Kind): string {
  const certificate = isSecured(to) ? 'store.certificate_pem_path = "client.pem"\nstore.trust_store_path = "ca.pem"\n' : "";
  return `from ravendb import DocumentStore

store = DocumentStore(${stringLiteral(to.url)}, ${stringLiteral(to.database)})
${certificate}store.initialize()
with store.open_session() as session:
    query = session.advanced.raw_query(
        ${multilineLiteral(text, "        ")},
        object_type=dict,
    )${forEachParameter(parameters, PYTHON, (args) => `\n    query.add_parameter(${args})`)}
    for result in ${kind === "facets" ? "query.execute_aggregation().items()" : "query"}:
        print(result)
store.close()`;
}

// snippets returns the code in each language. It throws if the parameters are not a JSON object.
export function snippets(to: ConnectionTarget, text: string, parameters: string) {
  const body = queryRequestBody(text, parameters);
  const given = rawProperties(body).get("QueryParameters")!;
  if (given !== "null" && given[0] !== "{") throw new Error('The parameters must be a JSON object, such as { "name": "value" }.');
  const all = given === "null" ? "{}" : given;
  const kind = /\bselect\s+facet\s*\(/i.test(text) ? "facets" : "rows";
  return [
    { key: "node", title: "Node.js", needs: "npm install ravendb, and a file that ends in .mjs", text: node(to, text, all, kind) },
    { key: "go", title: "Go", needs: "go get github.com/rookerydb/rookery/client", text: go(to, text, all) },
    { key: "csharp", title: "C#", needs: "dotnet add package RavenDB.Client", text: csharp(to, text, all, kind) },
    { key: "python", title: "Python", needs: "pip install ravendb", text: python(to, text, all, kind) },
    { key: "curl", title: "curl", needs: "a POSIX shell", text: `${curlPost(to, "queries")} \\\n  -d ${shellQuote(body)}` },
  ];
}
