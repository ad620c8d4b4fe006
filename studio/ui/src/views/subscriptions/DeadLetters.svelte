<!--
  The failed documents of a subscription, in two tabs: dead letters, and documents awaiting an
  automatic retry. A dead letter has failed its last try, and is sent again only if it changes or
  the user retries it.
-->
<script lang="ts">
  import { formatCount } from "../../lib/format";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import Card from "./Card.svelte";
  import Failures from "./Failures.svelte";
  import type { Subscription } from "./subscriptions";

  let { subscription, onChange }: { subscription: Subscription; onChange: () => Promise<void> } = $props();

  let card: Card;

  const kind = $derived(currentRoute.query.failed === "Retrying" ? "Retrying" : "Dead");
  const tabs = $derived([
    { key: "Dead", title: `Dead letters (${formatCount(subscription.DeadLetters)})` },
    { key: "Retrying", title: `Waiting for a retry (${formatCount(subscription.Retrying)})` },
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
    {#key kind}<Failures name={subscription.SubscriptionName} {kind} {onChange} onActionDone={() => card?.keepFocus()} />{/key}
  </div>
</Card>
