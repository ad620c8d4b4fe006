// Generates the commands and programs that connect a worker.

import { curlPost, goStore, isSecured, literal, nodeStore, shell, type Target } from "../../lib/code";

export { here } from "../../lib/code";

const subscribe = (to: Target) =>
  `rookery subscribe ${shell(`${to.url}/${encodeURIComponent(to.database)}`)}${isSecured(to) ? " --cert client.pem --ca ca.pem" : ""}`;

export const watchCommand = (to: Target, query: string) => `${subscribe(to)} ${shell(query)}`;

const curl = (to: Target, name: string) => curlPost(to, `subscriptions/stream?name=${encodeURIComponent(name)}`, "-sSNL");

function node(to: Target, name: string): string {
  return `${nodeStore(to)}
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
  return `${goStore(to)}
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
