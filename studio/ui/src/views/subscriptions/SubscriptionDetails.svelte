<!--
  The details of one subscription: whether its workers keep up, and what they failed to process.
-->
<script lang="ts" module>
  import type { ChartSeries } from "../../components/Chart.svelte";

  const LAG_SECONDS_LINES: ChartSeries[] = [{ name: "Lag", color: "--accent" }];
  const LAG_DOCUMENTS_LINES: ChartSeries[] = [{ name: "Lag", color: "--io-flush" }];
  const RATE_LINES: ChartSeries[] = [{ name: "Rate", color: "--io-journal" }];
</script>

<script lang="ts">
  import { untrack } from "svelte";

  import Charts from "../../components/Charts.svelte";
  import KeyMetrics, { type KeyMetric } from "../../components/KeyMetrics.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { formatCount, formatOwnerReason } from "../../lib/format";
  import { navigate, link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import LiveIndicator from "../cluster/LiveIndicator.svelte";
  import ConnectWorker from "./ConnectWorker.svelte";
  import DeadLetters from "./DeadLetters.svelte";
  import DeleteSubscription from "./DeleteSubscription.svelte";
  import RecentErrors from "./RecentErrors.svelte";
  import SubscriptionNotFound from "./SubscriptionNotFound.svelte";
  import Summary from "./Summary.svelte";
  import Workers from "./Workers.svelte";
  import { toggleLabel, toggleDisabled } from "./actions";
  import { appendSample, loadHistory, type Sample } from "./history";
  import {
    isNotFound,
    summarizeSubscription,
    formatLagDocuments,
    mayChange,
    formatRate,
    formatSeconds,
    STATES,
    watchSubscription,
    type Subscription,
  } from "./subscriptions";

  let { name }: { name: string } = $props();

  const HISTORY_SECONDS = 15 * 60; // the period that the charts cover

  const status = watchSubscription(untrack(() => name));
  let samples = $state.raw<Sample[]>([]);
  let deleting = $state.raw<Subscription | null>(null);

  const subscription = $derived(name && !isNotFound(status.failure) ? status.value?.Results[0] : undefined);

  $effect(() => {
    if (subscription)
      samples = appendSample(
        untrack(() => samples),
        subscription,
        status.receivedAt / 1000,
        HISTORY_SECONDS,
      );
  });

  // The node that owns the subscription keeps past samples, which are loaded as soon as there is an
  // owner, and put before the live ones. An error is ignored, because the status already shows its
  // cause, such as an owner that does not respond.
  const hasOwner = $derived(subscription !== undefined && subscription.Owner !== null);
  $effect(() => {
    if (!hasOwner) return;
    const controller = new AbortController();
    loadHistory(name, controller.signal).then(
      (history) => (samples = [...history.filter((m) => m.at < (samples[0]?.at ?? Infinity)), ...samples]),
      () => {},
    );
    return () => controller.abort();
  });

  function keyMetrics(subscription: Subscription): KeyMetric[] {
    const rate = samples.at(-1)?.rate ?? null;
    return [
      {
        name: "Lag",
        value: subscription.Lag ? formatSeconds(subscription.Lag.Seconds) : "Unknown",
        note: subscription.Lag ? formatLagDocuments(subscription.Lag) : "",
      },
      { name: "Rate", value: rate === null ? "–" : formatRate(rate), note: "per second" },
      { name: "In flight", value: formatCount(subscription.InFlight), note: "not yet acknowledged" },
      { name: "Delivered", value: formatCount(subscription.Delivered) },
      {
        name: "Dead letters",
        value: formatCount(subscription.DeadLetters),
        note: subscription.Retrying ? `${formatCount(subscription.Retrying)} retrying` : "",
        warn: true,
      },
      { name: "Owner", value: subscription.Owner || "None", note: formatOwnerReason(subscription.OwnerReason) },
    ];
  }

  const charts = $derived([
    { title: "Lag in seconds", lines: LAG_SECONDS_LINES, values: [samples.map((m) => m.seconds)], axis: formatSeconds },
    { title: "Lag in documents", lines: LAG_DOCUMENTS_LINES, values: [samples.map((m) => m.documents)], axis: formatRate },
    { title: "Delivered per second", lines: RATE_LINES, values: [samples.map((m) => m.rate)], axis: formatRate },
  ]);
</script>

{#if subscription}
  <div class="view">
    <div class="toolbar">
      <span class="breadcrumb">
        <a href={link("subscriptions")}>Subscriptions</a> <span class="muted">/</span> <b>{subscription.SubscriptionName}</b>
      </span>
      <span class="tag {STATES[subscription.State].tone}">{STATES[subscription.State].label}</span>
      <span class="ml-auto"><LiveIndicator polled={status} /></span>
      {#if mayChange(subscription)}
        <button class="button" onclick={() => toggleDisabled(subscription).then(status.refresh)}>{toggleLabel(subscription)}</button>
        <button class="button danger" onclick={() => (deleting = subscription)}>Delete</button>
      {/if}
      {#if may("write")}<a class="button primary" href={link("subscription-editor", { name })}>
          {mayChange(subscription) ? "Edit" : "Test query"}
        </a>{/if}
    </div>
    <div class="body">
      <StatusSummary {...summarizeSubscription(subscription)} />
      <KeyMetrics metrics={keyMetrics(subscription)} />
      <div class="charts"><Charts times={samples.map((m) => m.at)} {charts} height={130} /></div>
      <div class="columns">
        <div>
          <Workers {subscription} onChange={status.refresh} />
          {#if subscription.Retries || subscription.DeadLetters || subscription.Retrying || subscription.Webhook}<DeadLetters
              {subscription}
              onChange={status.refresh}
            />{/if}
          <RecentErrors errors={subscription.Errors} />
        </div>
        <div>
          <Summary definition={subscription} />
          {#if may("write") && !subscription.Webhook}<ConnectWorker definition={subscription} />{/if}
        </div>
      </div>
    </div>
  </div>
{:else if status.value || isNotFound(status.failure)}<SubscriptionNotFound {name} />
{:else if status.failure}<ErrorMessage error={status.failure} />{/if}

{#if deleting}<DeleteSubscription
    subscription={deleting}
    onDeleted={() => navigate(link("subscriptions"))}
    close={() => (deleting = null)}
  />{/if}

<style>
  .breadcrumb {
    min-width: 0;
    overflow-wrap: anywhere;
  }
  .charts :global(.cards) {
    grid-template-columns: repeat(auto-fit, minmax(min(300px, 100%), 1fr));
  }
  .columns {
    display: grid;
    grid-template-columns: minmax(0, 3fr) minmax(0, 2fr);
    gap: 12px;
    align-items: start;
  }
  .columns > div {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  @media (max-width: 1100px) {
    .columns {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
