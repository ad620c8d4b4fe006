// Generates the commands and programs that connect a worker.

import { curlPost, goStoreSnippet, isSecured, stringLiteral, nodeStoreSnippet, shellQuote, type ConnectionTarget } from "../../lib/code";

export { defaultTarget } from "../../lib/code";

const subscribeCommand = (target: ConnectionTarget) =>
  `rookery subscribe ${shellQuote(`${target.url}/${encodeURIComponent(target.database)}`)}${isSecured(target) ? " --cert client.pem --ca ca.pem" : ""}`;

// watchCommand returns a shell command that prints the documents that match query as they arrive.
export const watchCommand = (target: ConnectionTarget, query: string) => `${subscribeCommand(target)} ${shellQuote(query)}`;

// The flag -N turns off curl's output buffering, so that documents appear as they arrive.
const curlSnippet = (target: ConnectionTarget, name: string) =>
  curlPost(target, `subscriptions/stream?name=${encodeURIComponent(name)}`, "-sSNL");

function nodeSnippet(target: ConnectionTarget, name: string): string {
  return `${nodeStoreSnippet(target)}
const worker = store.subscriptions.getSubscriptionWorker({
  subscriptionName: ${stringLiteral(name)},
});
worker.on("error", console.error);
worker.on("batch", (batch, acknowledge) => {
  for (const item of batch.items) console.log(item.id);
  acknowledge();
});`;
}

function goSnippet(target: ConnectionTarget, name: string): string {
  return `${goStoreSnippet(target)}
return client.Consume(ctx, store, ${stringLiteral(name)}, client.WorkerOptions{},
\tfunc(ctx context.Context, b *client.Batch[map[string]any]) error {
\t\tfor _, item := range b.Items {
\t\t\tfmt.Println(item.ID)
\t\t}
\t\treturn nil // acknowledges the batch
\t})`;
}

export const snippets = (target: ConnectionTarget, name: string) => [
  { key: "rookery", title: "rookery", text: `${subscribeCommand(target)} \\\n  --name ${shellQuote(name)}` },
  { key: "curl", title: "curl", text: curlSnippet(target, name) },
  { key: "node", title: "Node.js", text: nodeSnippet(target, name) },
  { key: "go", title: "Go", text: goSnippet(target, name) },
];
