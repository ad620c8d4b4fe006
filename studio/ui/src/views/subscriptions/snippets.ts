// Generates the commands and programs that connect a worker.

import { curlPost, goStore, isSecured, stringLiteral, nodeStore, shellQuote, type ConnectionTarget } from "../../lib/code";

export { defaultTarget } from "../../lib/code";

const subscribe = (to: ConnectionTarget) =>
  `rookery subscribe ${shellQuote(`${to.url}/${encodeURIComponent(to.database)}`)}${isSecured(to) ? " --cert client.pem --ca ca.pem" : ""}`;

export const watchCommand = (to: ConnectionTarget, query: string) => `${subscribe(to)} ${shellQuote(query)}`;

const curl = (to: ConnectionTarget, name: string) => curlPost(to, `subscriptions/stream?name=${encodeURIComponent(name)}`, "-sSNL");

function node(to: ConnectionTarget, name: string): string {
  return `${nodeStore(to)}
const worker = store.subscriptions.getSubscriptionWorker({
  subscriptionName: ${stringLiteral(name)},
});
worker.on("error", console.error);
worker.on("batch", (batch, acknowledge) => {
  for (const item of batch.items) console.log(item.id);
  acknowledge();
});`;
}

function go(to: ConnectionTarget, name: string): string {
  return `${goStore(to)}
return client.Consume(ctx, store, ${stringLiteral(name)}, client.WorkerOptions{},
\tfunc(ctx context.Context, b *client.Batch[map[string]any]) error {
\t\tfor _, item := range b.Items {
\t\t\tfmt.Println(item.ID)
\t\t}
\t\treturn nil // acknowledges the batch
\t})`;
}

export const snippets = (to: ConnectionTarget, name: string) => [
  { key: "rookery", title: "rookery", text: `${subscribe(to)} \\\n  --name ${shellQuote(name)}` },
  { key: "curl", title: "curl", text: curl(to, name) },
  { key: "node", title: "Node.js", text: node(to, name) },
  { key: "go", title: "Go", text: go(to, name) },
];
