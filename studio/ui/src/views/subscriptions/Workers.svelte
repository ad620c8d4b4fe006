<!--
  Lists the workers connected to a subscription, including any waiting for their turn.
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

  let { subscription, onChange }: { subscription: Subscription; onChange: () => Promise<void> } = $props();

  const PAGE_SIZE = 10;

  let card: Card;
  let requestedStart = $state(0);
  // Set while the dialog that confirms a drop is open; without an ID, all workers are dropped.
  let dropping = $state<{ id?: string } | null>(null);

  const start = $derived(clampPageStart(requestedStart, PAGE_SIZE, subscription.Workers.length));
  // To drop a worker is to disconnect it. This is not offered for a webhook, whose worker runs in
  // the server and would reconnect at once.
  const mayDrop = $derived(may("write") && !subscription.Webhook);

  async function drop() {
    const { id } = dropping!;
    await post(subscriptionsPath("drop"), { query: { name: subscription.SubscriptionName, workerId: id } });
    notifySuccess(id ? `Worker ${id} dropped.` : `All workers of ${subscription.SubscriptionName} dropped.`);
    await onChange();
  }

  function close() {
    dropping = null;
    void tick().then(() => card?.keepFocus());
  }
</script>

<Card title="Workers" bind:this={card}>
  {#snippet tools()}
    {#if mayDrop && subscription.Workers.length > 1}<button class="button" onclick={() => (dropping = {})}>Drop all workers</button>{/if}
  {/snippet}
  {#if subscription.Workers.length === 0}
    <p class="muted">
      None connected.{subscription.LastBatchAckTime ? ` The last batch was acknowledged ${formatAgo(subscription.LastBatchAckTime)}.` : ""}
    </p>
  {:else}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
    <div class="scroll-x" tabindex="0">
      <table class="data-table">
        <thead>
          <tr>
            <th>Worker</th><th class="optional">Strategy</th><th class="number">In flight</th><th class="number">Delivered</th>
            <th><span class="visually-hidden">Actions</span></th>
          </tr>
        </thead>
        <tbody>
          <!-- Workers choose their own IDs, so the IDs may not be unique. -->
          {#each subscription.Workers.slice(start, start + PAGE_SIZE) as worker, i (`${i} ${worker.Id}`)}
            <tr>
              <td class="wrap-anywhere">
                {worker.Id}
                {#if worker.Waiting}<span class="tag">Waiting</span>{/if}
                <div class="muted small" title="Connected at {formatTime(worker.ConnectedAt)}">
                  {[worker.Protocol, worker.Address, `connected ${formatAgo(worker.ConnectedAt)}`].filter(Boolean).join(", ")}
                </div>
              </td>
              <td class="optional">{worker.Strategy}</td>
              <td class="number">{formatCount(worker.InFlight)}</td>
              <td class="number">{formatCount(worker.Delivered)}</td>
              <td class="row-actions">
                {#if mayDrop}<button class="button ghost" aria-label="Drop {worker.Id}" onclick={() => (dropping = { id: worker.Id })}>
                    Drop
                  </button>{/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
    <Pager label="workers" {start} size={PAGE_SIZE} total={subscription.Workers.length} onMove={(to) => (requestedStart = to)} />
  {/if}
</Card>

{#if dropping}
  <Confirm
    title={dropping.id ? "Drop worker?" : "Drop all workers?"}
    confirmLabel={dropping.id ? "Drop worker" : "Drop all workers"}
    onConfirm={drop}
    {close}
  >
    <p class="wrap-anywhere">
      {#if dropping.id}<b>{dropping.id}</b>
      {:else}All workers{/if} will be disconnected, and won't reconnect automatically. Documents in flight go to the next worker.
    </p>
  </Confirm>
{/if}

<style>
  .wrap-anywhere {
    min-width: 100px;
    overflow-wrap: anywhere;
  }
</style>
