<!--
  The failed documents of a subscription: dead letters, and documents that are waiting for a retry.
-->
<script lang="ts">
  import { count } from "../../lib/format";
  import { place, setQuery } from "../../lib/router.svelte";
  import Card from "./Card.svelte";
  import Failures from "./Failures.svelte";
  import type { Subscription } from "./subscriptions";

  let { subscription: s, changed }: { subscription: Subscription; changed: () => Promise<void> } = $props();

  let card: Card;

  const kind = $derived(place.query.failed === "Retrying" ? "Retrying" : "Dead");
  const tabs = $derived([
    { key: "Dead", title: `Dead letters (${count(s.DeadLetters)})` },
    { key: "Retrying", title: `Waiting for a retry (${count(s.Retrying)})` },
  ]);
</script>

<Card title="Failed documents" bind:this={card}>
  {#snippet tools()}
    <div role="tablist" aria-label="Failed documents">
      {#each tabs as { key, title } (key)}
        <button role="tab" aria-selected={key === kind} onclick={() => setQuery({ failed: key })}>{title}</button>
      {/each}
    </div>
  {/snippet}
  <div role="tabpanel" aria-label={kind === "Dead" ? "Dead letters" : "Waiting for a retry"}>
    {#key kind}<Failures name={s.SubscriptionName} {kind} {changed} settled={() => card?.keepFocus()} />{/key}
  </div>
</Card>
