// Generates a shell command or a program that runs a query with its parameters.

import { curlPost, goStoreSnippet, isSecured, stringLiteral, nodeStoreSnippet, shellQuote, type ConnectionTarget } from "../../lib/code";
import { rawElements, isNumber, rawProperties, displayValue } from "../../lib/json";
import { queryRequestBody } from "../../lib/rql";

// Language describes how to write JSON values in a programming language.
interface Language {
  // The spelling of true, false and null, where it differs from JSON.
  literals?: Record<string, string>;
  // Writes an integer that may be too large for a plain literal; by default it is unchanged.
  integer?: (digits: string) => string;
  array: (items: string[]) => string;
  // the names are already string literals
  object: (entries: [name: string, value: string][]) => string;
}

const formatList = (items: string[]) => `[${items.join(", ")}]`;
const formatPairs = (entries: string[][]) => entries.map((entry) => entry.join(": ")).join(", ");
const fitsInBits = (digits: string, bits: number) => BigInt.asIntN(bits, BigInt(digits)) === BigInt(digits);

const JAVASCRIPT: Language = {
  integer: (n) => (Number.isSafeInteger(Number(n)) ? n : `${n} /* JavaScript rounds this number */`),
  array: formatList,
  // In an object literal, the key __proto__ sets the prototype unless it is a computed key.
  object: (entries) => `{${formatPairs(entries.map(([name, v]) => [name === '"__proto__"' ? `[${name}]` : name, v]))}}`,
};
const GO: Language = {
  literals: { null: "nil" },
  integer: (n) => (fitsInBits(n, 32) ? n : fitsInBits(n, 64) ? `int64(${n})` : `${n}.0`),
  array: (items) => `[]any{${items.join(", ")}}`,
  object: (entries) => `map[string]any{${formatPairs(entries)}}`,
};
const CSHARP: Language = {
  integer: (n) => (fitsInBits(n, 64) ? n : `${n}.0`),
  array: (items) => `new object[] { ${items.join(", ")} }`,
  object: (entries) => `new Dictionary<string, object> { ${entries.map(([name, v]) => `[${name}] = ${v}`).join(", ")} }`,
};
const PYTHON: Language = {
  literals: { true: "True", false: "False", null: "None" },
  array: formatList,
  object: (entries) => `{${formatPairs(entries)}}`,
};

// translateValue translates raw JSON, so that numbers keep all their digits.
function translateValue(json: string, language: Language): string {
  if (json[0] === '"') return stringLiteral(displayValue(json));
  if (json[0] === "[") return language.array(rawElements(json).map((item) => translateValue(item, language)));
  if (json[0] === "{") return language.object(translateEntries(json, language));
  if (isNumber(json)) return /^-?\d+$/.test(json) ? (language.integer?.(json) ?? json) : json;
  return language.literals?.[json] ?? json;
}

const translateEntries = (json: string, language: Language) =>
  Array.from(rawProperties(json), ([name, v]): [string, string] => [stringLiteral(name), translateValue(v, language)]);

// forEachParameter calls write for each parameter, with its name and value as an argument list, and
// joins the results.
const forEachParameter = (parameters: string, language: Language, write: (args: string) => string) =>
  translateEntries(parameters, language)
    .map((entry) => write(entry.join(", ")))
    .join("");

// multilineLiteral writes text as concatenated string literals, one per line.
const multilineLiteral = (text: string, indent: string) =>
  text
    .split(/(?<=\n)/)
    .map(stringLiteral)
    .join(` +\n${indent}`);

// Kind is the kind of result that a query returns. The official RavenDB clients have separate
// methods for facets and for rows.
type Kind = "rows" | "facets";

const nodeSnippet = (target: ConnectionTarget, text: string, parameters: string, kind: Kind) => `${nodeStoreSnippet(target)}
const results = await store.openSession().advanced
  .rawQuery(${multilineLiteral(text, "    ")})${forEachParameter(parameters, JAVASCRIPT, (args) => `\n  .addParameter(${args})`)}
  .${kind === "facets" ? "executeAggregation" : "all"}();
console.log(JSON.stringify(results, null, 2));
store.dispose();`;

const goSnippet = (target: ConnectionTarget, text: string, parameters: string) => `${goStoreSnippet(target)}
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

function csharpSnippet(target: ConnectionTarget, text: string, parameters: string, kind: Kind): string {
  const [using, certificate] = isSecured(target)
    ? ["using System.Security.Cryptography.X509Certificates;\n", '\n    Certificate = X509Certificate2.CreateFromPemFile("client.pem"),']
    : ["", ""];
  return `${using}using Raven.Client.Documents;

using var store = new DocumentStore
{
    Urls = new[] { ${stringLiteral(target.url)} },
    Database = ${stringLiteral(target.database)},${certificate}
}.Initialize();
using var session = store.OpenSession();
var results = session.Advanced
    .RawQuery<dynamic>(${multilineLiteral(text, "        ")})${forEachParameter(parameters, CSHARP, (args) => `\n    .AddParameter(${args})`)}
    .${kind === "facets" ? "ExecuteAggregation" : "ToList"}();
foreach (var result in results)
    Console.WriteLine(result);`;
}

function pythonSnippet(target: ConnectionTarget, text: string, parameters: string, kind: Kind): string {
  const certificate = isSecured(target) ? 'store.certificate_pem_path = "client.pem"\nstore.trust_store_path = "ca.pem"\n' : "";
  return `from ravendb import DocumentStore

store = DocumentStore(${stringLiteral(target.url)}, ${stringLiteral(target.database)})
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

// snippets returns the code in each language, with its prerequisites in `needs`. It throws if the
// parameters are neither empty nor a JSON object.
export function snippets(target: ConnectionTarget, text: string, parameters: string) {
  const body = queryRequestBody(text, parameters);
  const parametersJson = rawProperties(body).get("QueryParameters")!;
  if (parametersJson !== "null" && parametersJson[0] !== "{")
    throw new Error('The parameters must be a JSON object, such as { "name": "value" }.');
  const parametersObject = parametersJson === "null" ? "{}" : parametersJson;
  const kind = /\bselect\s+facet\s*\(/i.test(text) ? "facets" : "rows";
  return [
    {
      key: "node",
      title: "Node.js",
      needs: "npm install ravendb, and a file that ends in .mjs",
      text: nodeSnippet(target, text, parametersObject, kind),
    },
    { key: "go", title: "Go", needs: "go get github.com/rookerydb/rookery/client", text: goSnippet(target, text, parametersObject) },
    { key: "csharp", title: "C#", needs: "dotnet add package RavenDB.Client", text: csharpSnippet(target, text, parametersObject, kind) },
    { key: "python", title: "Python", needs: "pip install ravendb", text: pythonSnippet(target, text, parametersObject, kind) },
    { key: "curl", title: "curl", needs: "a POSIX shell", text: `${curlPost(target, "queries")} \\\n  -d ${shellQuote(body)}` },
  ];
}
