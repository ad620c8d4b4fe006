<!-- The recent errors of a subscription, newest first. -->
<script lang="ts">
  import { ago, instant, time } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import Card from "./Card.svelte";
  import Message from "./Message.svelte";
  import type { Subscription } from "./subscriptions";

  let { errors }: { errors: Subscription["Errors"] } = $props();

  const FEW = 5;

  let whole = $state(false);

  const newest = $derived(errors.toSorted((a, b) => instant(b.At) - instant(a.At)));
</script>

<Card title="Recent errors">
  {#snippet tools()}
    {#if errors.length > FEW}
      <button class="button bare" aria-expanded={whole} onclick={() => (whole = !whole)}>
        {whole ? "Show fewer" : `Show all ${errors.length}`}
      </button>
    {/if}
  {/snippet}
  {#if errors.length === 0}
    <p class="soft">No errors.</p>
  {:else}
    <ul>
      {#each whole ? newest : newest.slice(0, FEW) as e, i (i)}
        <li>
          <Message text={e.Message} />
          <p class="soft small">
            {#if e.Id}<a href={link("document", { id: e.Id })}>{e.Id}</a>,{/if}
            <span title={time(e.At)}>{ago(e.At)}</span>{e.Node ? ` on node ${e.Node}` : ""}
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
    border-top: 1px solid var(--line);
  }
</style>
