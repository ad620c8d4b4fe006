// What code samples for terminals and programs share. Users' text may hold any character, so each language gets its own quoting.

import { root } from "./api";
import { place } from "./router.svelte";

// Target is where a program connects.
export interface Target {
  url: string; // of the server, without a "/" at its end
  database: string;
}

export const here = (): Target => ({ url: root.href.replace(/\/$/, ""), database: place.database });

export const isSecured = ({ url }: Target) => url.startsWith("https:");

// shell quotes a word for a POSIX shell, if it needs that.
export const shell = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

// literal is a string of JavaScript, Go, C# and Python. Go's source may hold no byte order mark, and C# has three more line ends than JSON.
export const literal = (text: string) =>
  JSON.stringify(text.replace(/\p{Surrogate}/gu, "\ufffd")).replace(
    /[\u0085\u2028\u2029\ufeff]/g,
    (c) => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"),
  );

// curlPost begins a request to a route of the database. -L follows the redirect to the node that is in charge.
export function curlPost(to: Target, route: string, flags = "-sSL"): string {
  const url = `${to.url}/databases/${encodeURIComponent(to.database)}/${route}`;
  return `curl ${flags} -X POST ${isSecured(to) ? "--cert client.pem --cacert ca.pem " : ""}\\\n  ${shell(url)}`;
}

// nodeStore opens a document store in Node.js.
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

// goStore opens a document store in a Go function that has a ctx and returns an error.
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
