<!--
  The details of one subscription: whether its workers keep up, and what they failed to process.
-->
<script lang="ts" module>
  import type { Line } from "../../components/Chart.svelte";

  // These arrays are constants, because a new array would recreate the chart.
  const SECONDS: Line[] = [{ name: "Lag", color: "--accent" }];
  const DOCUMENTS: Line[] = [{ name: "Lag", color: "--flush" }];
  const RATE: Line[] = [{ name: "Rate", color: "--journal" }];
</script>

<script lang="ts">
  import { untrack } from "svelte";

  import Charts from "../../components/Charts.svelte";
  import KeyMetrics, { type KeyMetric } from "../../components/KeyMetrics.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { formatCount } from "../../lib/format";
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
    isMissing,
    summarizeSubscription,
    lagDocuments,
    mayChange,
    rateText,
    formatSeconds,
    STATES,
    watchOne,
    type Subscription,
  } from "./subscriptions";

  let { name }: { name: string } = $props();

  const HISTORY_SECONDS = 15 * 60;

  const status = watchOne(untrack(() => name));
  let samples = $state.raw<Sample[]>([]);
  let deleting = $state.raw<Subscription | null>(null);

  const s = $derived(name && !isMissing(status.failure) ? status.value?.Results[0] : undefined);

  $effect(() => {
    if (s)
      samples = appendSample(
        untrack(() => samples),
        s,
        status.seenAt / 1000,
        HISTORY_SECONDS,
      );
  });

  // Errors from loading the history are ignored. The status already shows the cause, such as an
  // owner that does not respond.
  const hasOwner = $derived(s !== undefined && s.Owner !== null);
  $effect(() => {
    if (!hasOwner) return;
    const controller = new AbortController();
    loadHistory(name, controller.signal).then(
      (history) => (samples = [...history.filter((m) => m.at < (samples[0]?.at ?? Infinity)), ...samples]),
      () => {},
    );
    return () => controller.abort();
  });

  function stats(s: Subscription): KeyMetric[] {
    const rate = samples.at(-1)?.rate ?? null;
    return [
      { name: "Lag", value: s.Lag ? formatSeconds(s.Lag.Seconds) : "Unknown", note: s.Lag ? lagDocuments(s.Lag) : "" },
      { name: "Rate", value: rate === null ? "–" : rateText(rate), note: "per second" },
      { name: "In flight", value: formatCount(s.InFlight), note: "not yet acknowledged" },
      { name: "Delivered", value: formatCount(s.Delivered) },
      {
        name: "Dead letters",
        value: formatCount(s.DeadLetters),
        note: s.Retrying ? `${formatCount(s.Retrying)} retrying` : "",
        warn: true,
      },
      { name: "Owner", value: s.Owner || "None", note: s.OwnerReason },
    ];
  }

  const charts = $derived([
    { title: "Lag in seconds", lines: SECONDS, values: [samples.map((m) => m.seconds)], axis: formatSeconds },
    { title: "Lag in documents", lines: DOCUMENTS, values: [samples.map((m) => m.documents)], axis: rateText },
    { title: "Delivered per second", lines: RATE, values: [samples.map((m) => m.rate)], axis: rateText },
  ]);
</script>

{#if s}
  <div class="view">
    <div class="bar">
      <span class="path"><a href={link("subscriptions")}>Subscriptions</a> <span class="soft">/</span> <b>{s.SubscriptionName}</b></span>
      <span class="tag {STATES[s.State].tone}">{STATES[s.State].label}</span>
      <span class="push"><LiveIndicator polled={status} /></span>
      {#if mayChange(s)}
        <button class="button" onclick={() => toggleDisabled(s).then(status.refresh)}>{toggleLabel(s)}</button>
        <button class="button danger" onclick={() => (deleting = s)}>Delete</button>
      {/if}
      {#if may("write")}<a class="button main" href={link("subscription-editor", { name })}>{mayChange(s) ? "Edit" : "Test query"}</a>{/if}
    </div>
    <div class="body">
      <StatusSummary {...summarizeSubscription(s)} />
      <KeyMetrics metrics={stats(s)} />
      <div class="charts"><Charts times={samples.map((m) => m.at)} {charts} height={130} /></div>
      <div class="columns">
        <div>
          <Workers subscription={s} onChange={status.refresh} />
          {#if s.Retries || s.DeadLetters || s.Retrying || s.Webhook}<DeadLetters subscription={s} onChange={status.refresh} />{/if}
          <RecentErrors errors={s.Errors} />
        </div>
        <div>
          <Summary definition={s} />
          {#if may("write") && !s.Webhook}<ConnectWorker definition={s} />{/if}
        </div>
      </div>
    </div>
  </div>
{:else if status.value || isMissing(status.failure)}<SubscriptionNotFound {name} />
{:else if status.failure}<ErrorMessage error={status.failure} />{/if}

{#if deleting}<DeleteSubscription
    subscription={deleting}
    onDeleted={() => navigate(link("subscriptions"))}
    close={() => (deleting = null)}
  />{/if}

<style>
  .path {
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
