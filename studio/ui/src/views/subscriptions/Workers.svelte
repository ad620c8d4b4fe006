<!--
  Lists the workers that are connected to a subscription, including those that are waiting for their
  turn.
-->
<script lang="ts">
  import { tick } from "svelte";

  import Confirm from "../../components/Confirm.svelte";
  import Pager, { startWithin } from "../../components/Pager.svelte";
  import { post } from "../../lib/api";
  import { ago, count, time } from "../../lib/format";
  import { done } from "../../lib/notices.svelte";
  import { may } from "../../lib/session.svelte";
  import Card from "./Card.svelte";
  import { route, type Subscription } from "./subscriptions";

  let { subscription: s, changed }: { subscription: Subscription; changed: () => Promise<void> } = $props();

  const PAGE = 10;

  let card: Card;
  let wanted = $state(0);
  let dropping = $state<{ id?: string } | null>(null); // no ID means all workers

  const start = $derived(startWithin(wanted, PAGE, s.Workers.length));
  // the server would reconnect a webhook at once
  const mayDrop = $derived(may("write") && !s.Webhook);

  async function drop() {
    const { id } = dropping!;
    await post(route("drop"), { query: { name: s.SubscriptionName, workerId: id } });
    done(id ? `Worker ${id} dropped.` : `All workers of ${s.SubscriptionName} dropped.`);
    await changed();
  }

  function close() {
    dropping = null;
    void tick().then(() => card?.keepFocus());
  }
</script>

<Card title="Workers" bind:this={card}>
  {#snippet tools()}
    {#if mayDrop && s.Workers.length > 1}<button class="button" onclick={() => (dropping = {})}>Drop all workers</button>{/if}
  {/snippet}
  {#if s.Workers.length === 0}
    <p class="soft">None connected.{s.LastBatchAckTime ? ` The last batch was acknowledged ${ago(s.LastBatchAckTime)}.` : ""}</p>
  {:else}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
    <div class="sideways" tabindex="0">
      <table class="plain">
        <thead>
          <tr>
            <th>Worker</th><th class="optional">Strategy</th><th class="number">In flight</th><th class="number">Delivered</th>
            <th><span class="hidden-text">Actions</span></th>
          </tr>
        </thead>
        <tbody>
          <!-- Workers choose their own IDs, so the IDs may not be unique. -->
          {#each s.Workers.slice(start, start + PAGE) as w, i (`${i} ${w.Id}`)}
            <tr>
              <td class="who">
                {w.Id}
                {#if w.Waiting}<span class="tag">Waiting</span>{/if}
                <div class="soft small" title="Connected at {time(w.ConnectedAt)}">
                  {[w.Protocol, w.Address, `connected ${ago(w.ConnectedAt)}`].filter(Boolean).join(", ")}
                </div>
              </td>
              <td class="optional">{w.Strategy}</td>
              <td class="number">{count(w.InFlight)}</td>
              <td class="number">{count(w.Delivered)}</td>
              <td class="buttons">
                {#if mayDrop}<button class="button bare" aria-label="Drop {w.Id}" onclick={() => (dropping = { id: w.Id })}>
                    Drop
                  </button>{/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
    <Pager label="workers" {start} size={PAGE} total={s.Workers.length} move={(to) => (wanted = to)} />
  {/if}
</Card>

{#if dropping}
  <Confirm
    title={dropping.id ? "Drop worker?" : "Drop all workers?"}
    act={dropping.id ? "Drop worker" : "Drop all workers"}
    yes={drop}
    {close}
  >
    <p class="who">
      {#if dropping.id}<b>{dropping.id}</b> is disconnected, and doesn't{:else}They are disconnected, and don't{/if} reconnect automatically.
      Documents in flight go to the next worker.
    </p>
  </Confirm>
{/if}

<style>
  .who {
    min-width: 100px;
    overflow-wrap: anywhere;
  }
</style>
