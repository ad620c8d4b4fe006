<!--
  Lists the workers that are connected to a subscription, including those that are waiting for their
  turn.
-->
<script lang="ts">
  import { tick } from "svelte";

  import Confirm from "../../components/Confirm.svelte";
  import Pager, { clampPageStart } from "../../components/Pager.svelte";
  import { post } from "../../lib/api";
  import { formatAgo, formatCount, formatTime } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { may } from "../../lib/session.svelte";
  import Card from "./Card.svelte";
  import { subscriptionsPath, type Subscription } from "./subscriptions";

  let { subscription: s, onChange }: { subscription: Subscription; onChange: () => Promise<void> } = $props();

  const PAGE_SIZE = 10;

  let card: Card;
  let requested = $state(0);
  let dropping = $state<{ id?: string } | null>(null); // no ID means all workers

  const start = $derived(clampPageStart(requested, PAGE_SIZE, s.Workers.length));
  // the server would reconnect a webhook at once
  const mayDrop = $derived(may("write") && !s.Webhook);

  async function drop() {
    const { id } = dropping!;
    await post(subscriptionsPath("drop"), { query: { name: s.SubscriptionName, workerId: id } });
    notifySuccess(id ? `Worker ${id} dropped.` : `All workers of ${s.SubscriptionName} dropped.`);
    await onChange();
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
    <p class="soft">None connected.{s.LastBatchAckTime ? ` The last batch was acknowledged ${formatAgo(s.LastBatchAckTime)}.` : ""}</p>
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
          {#each s.Workers.slice(start, start + PAGE_SIZE) as w, i (`${i} ${w.Id}`)}
            <tr>
              <td class="who">
                {w.Id}
                {#if w.Waiting}<span class="tag">Waiting</span>{/if}
                <div class="soft small" title="Connected at {formatTime(w.ConnectedAt)}">
                  {[w.Protocol, w.Address, `connected ${formatAgo(w.ConnectedAt)}`].filter(Boolean).join(", ")}
                </div>
              </td>
              <td class="optional">{w.Strategy}</td>
              <td class="number">{formatCount(w.InFlight)}</td>
              <td class="number">{formatCount(w.Delivered)}</td>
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
    <Pager label="workers" {start} size={PAGE_SIZE} total={s.Workers.length} onMove={(to) => (requested = to)} />
  {/if}
</Card>

{#if dropping}
  <Confirm
    title={dropping.id ? "Drop worker?" : "Drop all workers?"}
    confirmLabel={dropping.id ? "Drop worker" : "Drop all workers"}
    onConfirm={drop}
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
