// Helpers shared by the generated code samples (shell commands and programs). User text may contain
// any character, so each language has its own quoting.

import { root } from "./api";
import { place } from "./router.svelte";

// ConnectionTarget is the server and database that a code sample connects to.
export interface Target {
  url: string; // the server's URL, without a trailing "/"
  database: string;
}

export const here = (): Target => ({ url: root.href.replace(/\/$/, ""), database: place.database });

export const isSecured = ({ url }: Target) => url.startsWith("https:");

// shellQuote quotes a word for a POSIX shell, if necessary.
export const shell = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

// stringLiteral returns a string literal that is valid in JavaScript, Go, C# and Python. It escapes
// more than JSON does: Go source may not contain a byte order mark, and C# has three more line
// terminators.
export const literal = (text: string) =>
  JSON.stringify(text.replace(/\p{Surrogate}/gu, "\ufffd")).replace(
    /[\u0085\u2028\u2029\ufeff]/g,
    (c) => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"),
  );

// curlPost returns the start of a curl command for a route of the database. The flag -L follows the
// redirect to the responsible node.
export function curlPost(to: Target, route: string, flags = "-sSL"): string {
  const url = `${to.url}/databases/${encodeURIComponent(to.database)}/${route}`;
  return `curl ${flags} -X POST ${isSecured(to) ? "--cert client.pem --cacert ca.pem " : ""}\\\n  ${shell(url)}`;
}

// nodeStore returns Node.js code that opens a document store.
export function nodeStore(to: Target): string {
  const [imports, options] = isSecured(to)
    ? [
        'import { readFileSync } from "node:fs";\n',
        ', {\n  type: "pem",\n  certificate: readFileSync("client.pem", "utf8"),\n  ca: readFileSync("ca.pem", "utf8"),\n}',
      ]
    : ["", ""];
  return `${imports}import { DocumentStore } from "ravendb";

const store = new DocumentStore(${literal(to.url)}, ${literal(to.database)}${options});
store.initialize();`;
}

// goStore returns Go code that opens a document store, for use in a function that has a ctx and
// returns an error.
export function goStore(to: Target): string {
  const tls = isSecured(to) ? "\n\tTLS:      tlsConfig, // with your client certificate and the cluster's authority" : "";
  return `// import "github.com/rookerydb/rookery/client"
store, err := client.Open(ctx, client.Config{
\tURLs:     []string{${literal(to.url)}},
\tDatabase: ${literal(to.database)},${tls}
})
if err != nil {
\treturn err
}
defer store.Close(ctx)`;
}
