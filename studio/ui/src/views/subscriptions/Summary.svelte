<!-- Shows the query of a subscription and the options that are set. -->
<script lang="ts">
  import { pluralize } from "../../lib/format";
  import Card from "./Card.svelte";
  import { parseTimeSpan } from "./draft";
  import { formatSeconds, type Definition } from "./subscriptions";

  let { definition: d }: { definition: Definition } = $props();

  const span = (text?: string | null) => {
    const ms = parseTimeSpan(text);
    return ms ? formatSeconds(ms / 1000) : "";
  };

  const options = $derived(
    [
      ["Webhook", d.Webhook?.Url],
      ["Signed with", d.Webhook?.SecretName],
      ["Deletes", d.Deletes && "Included"],
      ["Ordering key", d.OrderBy],
      ["Visibility timeout", span(d.VisibilityTimeout)],
      ["Dead letter after", d.Retries && pluralize(d.Retries, "failed delivery", "failed deliveries")],
      ["Retry delay", d.Retries && `${span(d.RetryAfter) || "1 s"}, doubled up to ${span(d.RetryAfterMax) || "15 min"}`],
      ["Delayed delivery", d.Delayed && "Until @refresh"],
      ["Preferred node", d.MentorNode && d.MentorNode + (d.PinToMentorNode ? ", pinned" : "")],
      ["Position", d.ChangeVectorForNextBatchStartingPoint || "Beginning"],
    ].filter(([, value]) => value),
  );
</script>

<Card title="Definition">
  <pre>{d.Query}</pre>
  <dl>
    {#each options as [name, value] (name)}
      <dt class="soft">{name}</dt>
      <dd>{value}</dd>
    {/each}
  </dl>
</Card>

<style>
  pre {
    padding: 8px 10px;
    border-radius: var(--radius);
    background: var(--page);
  }
  dl {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 3px 16px;
    margin: 10px 0 0;
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }
</style>
