// Commands and programs that connect a worker. A name may hold any character, so each language gets its own quoting.

import { root } from "../../lib/api";
import { place } from "../../lib/router.svelte";

// Target is where a worker connects.
export interface Target {
  url: string; // of the server, without a "/" at its end
  database: string;
}

export const here = (): Target => ({ url: root.href.replace(/\/$/, ""), database: place.database });

// shell quotes a word for a POSIX shell, if it needs that.
const shell = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

// literal is a string of JavaScript and of Go, whose source may hold no byte order mark.
const literal = (text: string) => JSON.stringify(text).replaceAll("\ufeff", "\\ufeff");

const isSecured = ({ url }: Target) => url.startsWith("https:");

const subscribe = (to: Target) =>
  `rookery subscribe ${shell(`${to.url}/${encodeURIComponent(to.database)}`)}${isSecured(to) ? " --cert client.pem --ca ca.pem" : ""}`;

export const watchCommand = (to: Target, query: string) => `${subscribe(to)} ${shell(query)}`;

// -L follows the redirect to the node that owns the subscription.
function curl(to: Target, name: string): string {
  const url = `${to.url}/databases/${encodeURIComponent(to.database)}/subscriptions/stream?name=${encodeURIComponent(name)}`;
  return `curl -sSNL -X POST ${isSecured(to) ? "--cert client.pem --cacert ca.pem " : ""}\\\n  ${shell(url)}`;
}

function node(to: Target, name: string): string {
  const [imports, options] = isSecured(to)
    ? [
        'import { readFileSync } from "node:fs";\n',
        ', {\n  type: "pem",\n  certificate: readFileSync("client.pem", "utf8"),\n  ca: readFileSync("ca.pem", "utf8"),\n}',
      ]
    : ["", ""];
  return `${imports}import { DocumentStore } from "ravendb";

const store = new DocumentStore(${literal(to.url)}, ${literal(to.database)}${options});
store.initialize();
const worker = store.subscriptions.getSubscriptionWorker({
  subscriptionName: ${literal(name)},
});
worker.on("error", console.error);
worker.on("batch", (batch, acknowledge) => {
  for (const item of batch.items) console.log(item.id);
  acknowledge();
});`;
}

function go(to: Target, name: string): string {
  const tls = isSecured(to) ? "\n\tTLS:      tlsConfig, // with your client certificate and the cluster's authority" : "";
  return `// import "github.com/rookerydb/rookery/client"
store, err := client.Open(ctx, client.Config{
\tURLs:     []string{${literal(to.url)}},
\tDatabase: ${literal(to.database)},${tls}
})
if err != nil {
\treturn err
}
defer store.Close(ctx)
return client.Consume(ctx, store, ${literal(name)}, client.WorkerOptions{},
\tfunc(ctx context.Context, b *client.Batch[map[string]any]) error {
\t\tfor _, item := range b.Items {
\t\t\tfmt.Println(item.ID)
\t\t}
\t\treturn nil // acknowledges the batch
\t})`;
}

export const snippets = (to: Target, name: string) => [
  { key: "rookery", title: "rookery", text: `${subscribe(to)} \\\n  --name ${shell(name)}` },
  { key: "curl", title: "curl", text: curl(to, name) },
  { key: "node", title: "Node.js", text: node(to, name) },
  { key: "go", title: "Go", text: go(to, name) },
];
