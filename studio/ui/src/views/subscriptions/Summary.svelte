<!-- Shows the query of a subscription and the options that are set. -->
<script lang="ts">
  import { pluralize } from "../../lib/format";
  import Card from "./Card.svelte";
  import { parseTimeSpan } from "./draft";
  import { formatSeconds, type Definition } from "./subscriptions";

  let { definition }: { definition: Definition } = $props();

  const formatSpan = (text?: string | null) => {
    const ms = parseTimeSpan(text);
    return ms ? formatSeconds(ms / 1000) : "";
  };

  // options holds a label and a text for each option that is set. "1 s" and "15 min" are the
  // server's defaults for the retry delays.
  const options = $derived(
    [
      ["Webhook", definition.Webhook?.Url],
      ["Signed with", definition.Webhook?.SecretName],
      ["Deletes", definition.Deletes && "Included"],
      ["Ordering key", definition.OrderBy],
      ["Visibility timeout", formatSpan(definition.VisibilityTimeout)],
      ["Dead letter after", definition.Retries && pluralize(definition.Retries, "failed delivery", "failed deliveries")],
      [
        "Retry delay",
        definition.Retries &&
          `${formatSpan(definition.RetryAfter) || "1 s"}, doubled up to ${formatSpan(definition.RetryAfterMax) || "15 min"}`,
      ],
      ["Delayed delivery", definition.Delayed && "Until @refresh"],
      ["Preferred node", definition.MentorNode && definition.MentorNode + (definition.PinToMentorNode ? ", pinned" : "")],
      ["Position", definition.ChangeVectorForNextBatchStartingPoint || "Beginning"],
    ].filter(([, value]) => value),
  );
</script>

<Card title="Definition">
  <pre>{definition.Query}</pre>
  <dl>
    {#each options as [name, value] (name)}
      <dt class="muted">{name}</dt>
      <dd>{value}</dd>
    {/each}
  </dl>
</Card>

<style>
  pre {
    padding: 8px 10px;
    border-radius: var(--radius);
    background: var(--page-bg);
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
