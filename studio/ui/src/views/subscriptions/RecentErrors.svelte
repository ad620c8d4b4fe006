<!-- The recent errors of a subscription, newest first. -->
<script lang="ts">
  import { formatAgo, parseTimestamp, formatTime } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import Card from "./Card.svelte";
  import CollapsibleError from "./CollapsibleError.svelte";
  import type { Subscription } from "./subscriptions";

  let { errors }: { errors: Subscription["Errors"] } = $props();

  const COLLAPSED_COUNT = 5; // how many errors are shown until the user expands the list

  let expanded = $state(false);

  const newest = $derived(errors.toSorted((a, b) => parseTimestamp(b.At) - parseTimestamp(a.At)));
</script>

<Card title="Recent errors">
  {#snippet tools()}
    {#if errors.length > COLLAPSED_COUNT}
      <button class="button ghost" aria-expanded={expanded} onclick={() => (expanded = !expanded)}>
        {expanded ? "Show fewer" : `Show all ${errors.length}`}
      </button>
    {/if}
  {/snippet}
  {#if errors.length === 0}
    <p class="muted">No errors.</p>
  {:else}
    <ul>
      {#each expanded ? newest : newest.slice(0, COLLAPSED_COUNT) as e, i (i)}
        <li>
          <CollapsibleError text={e.Message} />
          <p class="muted small">
            {#if e.Id}<a href={link("document", { id: e.Id })}>{e.Id}</a>,{/if}
            <span title={formatTime(e.At)}>{formatAgo(e.At)}</span>{e.Node ? ` on node ${e.Node}` : ""}
          </p>
        </li>
      {/each}
    </ul>
  {/if}
</Card>

<style>
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
    overflow-wrap: anywhere;
  }
  li {
    padding: 6px 0;
    border-top: 1px solid var(--border);
  }
</style>
