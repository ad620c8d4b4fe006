<!--
  Lists the subscriptions of a database: whether their workers keep up, and which ones need
  attention.
-->
<script lang="ts">
  import { untrack } from "svelte";
  import Plus from "@lucide/svelte/icons/plus";

  import Pager, { clampPageStart } from "../../components/Pager.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { formatCount, pluralize, formatOwnerReason } from "../../lib/format";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import NodeBadge from "../cluster/NodeBadge.svelte";
  import LiveIndicator from "../cluster/LiveIndicator.svelte";
  import DeleteSubscription from "./DeleteSubscription.svelte";
  import NoSubscriptions from "./NoSubscriptions.svelte";
  import { toggleLabel, toggleDisabled } from "./actions";
  import { appendSample, RATE_SECONDS, type Sample } from "./history";
  import {
    summarizeSubscriptions,
    formatLagDocuments,
    mayChange,
    formatRate,
    formatSeconds,
    STATES,
    urgency,
    watchSubscriptions,
    type Subscription,
  } from "./subscriptions";

  const PAGE_SIZE = 50;
  // ORDERS maps the URL parameter "sort" to a weight. The list is sorted by descending weight, and
  // then by name, so a constant weight sorts by name alone.
  const ORDERS: Record<string, (subscription: Subscription) => number> = {
    "": urgency,
    name: () => 0,
    lag: (subscription) => subscription.Lag?.Seconds ?? 0,
  };
  const collator = new Intl.Collator(undefined, { numeric: true });

  const polled = watchSubscriptions();
  // samples holds the last few seconds of each subscription, by ID, to compute its delivery rate.
  let samples = $state.raw(new Map<number, Sample[]>());
  let deleting = $state.raw<Subscription | null>(null);

  const subscriptions = $derived(polled.value?.Results ?? []);
  const filter = $derived(currentRoute.query.filter ?? "");
  const matching = $derived.by(() => {
    const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
    const weight = ORDERS[currentRoute.query.sort ?? ""] ?? urgency;
    return subscriptions
      .filter((subscription) =>
        words.every((word) =>
          `${subscription.SubscriptionName} ${STATES[subscription.State].label} ${subscription.Query}`.toLowerCase().includes(word),
        ),
      )
      .sort((a, b) => weight(b) - weight(a) || collator.compare(a.SubscriptionName, b.SubscriptionName));
  });
  const start = $derived(clampPageStart(Number(currentRoute.query.start), PAGE_SIZE, matching.length));

  $effect(() => {
    const [previous, at] = [untrack(() => samples), polled.receivedAt / 1000];
    samples = new Map(
      subscriptions.map((subscription) => [
        subscription.SubscriptionId,
        appendSample(previous.get(subscription.SubscriptionId) ?? [], subscription, at, RATE_SECONDS),
      ]),
    );
  });
</script>

{#if polled.value}
  <div class="view">
    <div class="toolbar">
      {#if subscriptions.length}
        <input
          class="input filter"
          type="search"
          aria-label="Filter by name, state or query"
          placeholder="Filter by name, state or query"
          value={filter}
          oninput={(e) => setQuery({ filter: e.currentTarget.value, start: null })}
        />
        <select
          class="input"
          aria-label="Order"
          value={currentRoute.query.sort ?? ""}
          onchange={(e) => setQuery({ sort: e.currentTarget.value, start: null })}
        >
          <option value="">Problems first</option>
          <option value="name">By name</option>
          <option value="lag">Longest lag first</option>
        </select>
      {/if}
      <span class="muted">
        {matching.length < subscriptions.length ? `${formatCount(matching.length)} of ` : ""}{pluralize(
          subscriptions.length,
          "subscription",
        )}
      </span>
      <span class="ml-auto"><LiveIndicator {polled} /></span>
      {#if may("write")}<a class="button primary" href={link("subscription-editor")}><Plus size={14} /> New subscription</a>{/if}
    </div>
    <div class="body">
      {#if subscriptions.length === 0}
        <NoSubscriptions />
      {:else}
        <StatusSummary {...summarizeSubscriptions(subscriptions)} />
        <section class="card scroll-x">
          {#if matching.length === 0}
            <p class="muted">No subscriptions match “{filter}”.</p>
          {:else}
            <table class="data-table">
              <thead>
                <tr>
                  <th>Subscription</th><th>State</th><th>Owner</th><th class="number">Workers</th><th class="number">Lag</th>
                  <th class="number">Per second</th><th class="number">Dead letters</th><th>
                    <span class="visually-hidden">Actions</span>
                  </th>
                </tr>
              </thead>
              <tbody>
                {#each matching.slice(start, start + PAGE_SIZE) as subscription (subscription.SubscriptionId)}
                  {const name = $derived(subscription.SubscriptionName)}
                  {const rate = $derived(samples.get(subscription.SubscriptionId)?.at(-1)?.rate ?? null)}
                  {const waiting = $derived(subscription.Workers.filter((w) => w.Waiting).length)}
                  <tr>
                    <td class="name">
                      <a href={link("subscription", { name })}><b>{name}</b></a>
                      {#if subscription.Webhook}<span class="tag">Webhook</span>{/if}
                      {#if subscription.Reason && urgency(subscription)}<div
                          class="small reason {STATES[subscription.State].tone}"
                          title={subscription.Reason}
                        >
                          {subscription.Reason}
                        </div>{/if}
                    </td>
                    <td class="state"><span class="tag {STATES[subscription.State].tone}">{STATES[subscription.State].label}</span></td>
                    <td data-label="Owner">
                      {#if subscription.Owner}<NodeBadge tag={subscription.Owner} />{/if}<span class="muted small">
                        {formatOwnerReason(subscription.OwnerReason)}
                      </span>
                    </td>
                    <td class="number" data-label="Workers">
                      <span class={{ muted: !subscription.Workers.length }}>{formatCount(subscription.Workers.length - waiting)}</span>
                      {#if waiting}<div class="muted small">{formatCount(waiting)} waiting</div>{/if}
                    </td>
                    <td class="number lag" data-label="Lag">
                      {#if !subscription.Lag}<span class="muted">Unknown</span>
                      {:else if subscription.Lag.Documents === 0}<span class="muted">None</span>
                      {:else}{formatSeconds(subscription.Lag.Seconds)}
                        <div class="muted small">{formatLagDocuments(subscription.Lag)}</div>{/if}
                    </td>
                    <td class="number" data-label="Per second">
                      <span class={{ muted: !rate }}>{rate === null ? "–" : formatRate(rate)}</span>
                    </td>
                    <td class="number" data-label="Dead letters">
                      <span class={subscription.DeadLetters ? "tag error" : "muted"}>{formatCount(subscription.DeadLetters)}</span>
                      {#if subscription.Retrying}<div class="muted small">{formatCount(subscription.Retrying)} retrying</div>{/if}
                    </td>
                    <td class="row-actions">
                      {#if mayChange(subscription)}
                        <button
                          class="button ghost"
                          aria-label="{toggleLabel(subscription)} {name}"
                          onclick={() => toggleDisabled(subscription).then(polled.refresh)}
                        >
                          {toggleLabel(subscription)}
                        </button>
                        <button class="button ghost" aria-label="Delete {name}" onclick={() => (deleting = subscription)}>Delete</button>
                      {/if}
                    </td>
                  </tr>
                {/each}
              </tbody>
            </table>
            <Pager
              label="subscriptions"
              {start}
              size={PAGE_SIZE}
              total={matching.length}
              onMove={(to) => setQuery({ start: to || null })}
            />
          {/if}
        </section>
      {/if}
    </div>
  </div>
{:else if polled.failure}<ErrorMessage error={polled.failure} />{/if}

{#if deleting}<DeleteSubscription subscription={deleting} onDeleted={polled.refresh} close={() => (deleting = null)} />{/if}

<style>
  .filter {
    width: 240px;
  }
  .row-actions .button {
    padding-inline: 6px;
  }
  .reason {
    display: -webkit-box;
    overflow: hidden;
    overflow-wrap: anywhere;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 1;
    line-clamp: 1;
  }
  /*
   * Reserve room for the longest text, so that rows and columns stay in place while the numbers
   * change.
   */
  @media (min-width: 761px) {
    td {
      height: 52px;
    }
    .name {
      width: 30%;
    }
    .state {
      width: 104px;
    }
    .lag {
      width: 146px;
    }
  }
  @media (max-width: 760px) {
    thead {
      display: none;
    }
    tr {
      display: grid;
      grid-template-columns: repeat(3, minmax(0, 1fr));
      gap: 6px 10px;
      padding: 10px 0;
      border-bottom: 1px solid var(--border);
    }
    table.data-table tr > td {
      padding: 0;
      border: 0;
      text-align: left;
      white-space: normal;
    }
    .name {
      grid-column: span 2;
    }
    td[data-label]::before {
      display: block;
      color: var(--muted);
      font-size: var(--font-size-sm);
      content: attr(data-label);
    }
  }
</style>
