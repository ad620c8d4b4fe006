// Helpers shared by the generated code samples (shell commands and programs). User text may contain
// any character, so each language has its own quoting.

import { serverRoot } from "./api";
import { currentRoute } from "./router.svelte";

// ConnectionTarget is the server and database that a code sample connects to.
export interface ConnectionTarget {
  url: string; // the server's URL, without a trailing "/"
  database: string;
}

// defaultTarget returns the server that serves the Studio, and the current database.
export const defaultTarget = (): ConnectionTarget => ({ url: serverRoot.href.replace(/\/$/, ""), database: currentRoute.database });

export const isSecured = ({ url }: ConnectionTarget) => url.startsWith("https:");

// shellQuote quotes a word for a POSIX shell, if necessary.
export const shellQuote = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

// stringLiteral returns a string literal that is valid in JavaScript, Go, C# and Python. It escapes
// more than JSON does: Go source may not contain a byte order mark (U+FEFF), and C# also ends a
// line at U+0085, U+2028 and U+2029. An unpaired surrogate, which Go does not accept, becomes
// U+FFFD.
export const stringLiteral = (text: string) =>
  JSON.stringify(text.replace(/\p{Surrogate}/gu, "\ufffd")).replace(
    /[\u0085\u2028\u2029\ufeff]/g,
    (c) => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"),
  );

// curlPost returns the start of a curl command that posts to a route of the database. The flag -L
// makes curl follow the redirect if another node is responsible for the request.
export function curlPost(target: ConnectionTarget, route: string, flags = "-sSL"): string {
  const url = `${target.url}/databases/${encodeURIComponent(target.database)}/${route}`;
  return `curl ${flags} -X POST ${isSecured(target) ? "--cert client.pem --cacert ca.pem " : ""}\\\n  ${shellQuote(url)}`;
}

// nodeStoreSnippet returns Node.js code that opens a document store.
export function nodeStoreSnippet(target: ConnectionTarget): string {
  const [imports, options] = isSecured(target)
    ? [
        'import { readFileSync } from "node:fs";\n',
        ', {\n  type: "pem",\n  certificate: readFileSync("client.pem", "utf8"),\n  ca: readFileSync("ca.pem", "utf8"),\n}',
      ]
    : ["", ""];
  return `${imports}import { DocumentStore } from "ravendb";

const store = new DocumentStore(${stringLiteral(target.url)}, ${stringLiteral(target.database)}${options});
store.initialize();`;
}

// goStoreSnippet returns Go code that opens a document store, for use in a function that has a ctx
// and returns an error.
export function goStoreSnippet(target: ConnectionTarget): string {
  const tls = isSecured(target) ? "\n\tTLS:      tlsConfig, // with your client certificate and the cluster's CA certificate" : "";
  return `// import "github.com/rookerydb/rookery/client"
store, err := client.Open(ctx, client.Config{
\tURLs:     []string{${stringLiteral(target.url)}},
\tDatabase: ${stringLiteral(target.database)},${tls}
})
if err != nil {
\treturn err
}
defer store.Close(ctx)`;
}
