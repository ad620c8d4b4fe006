<!--
  The details of one subscription: whether its workers keep up, and what they failed to process.
-->
<script lang="ts" module>
  import type { Line } from "../../components/Chart.svelte";

  // These arrays are constants, because a new array would recreate the chart.
  const SECONDS: Line[] = [{ name: "Lag", colour: "--accent" }];
  const DOCUMENTS: Line[] = [{ name: "Lag", colour: "--flush" }];
  const RATE: Line[] = [{ name: "Rate", colour: "--journal" }];
</script>

<script lang="ts">
  import { untrack } from "svelte";

  import Charts from "../../components/Charts.svelte";
  import Headlines, { type Headline } from "../../components/Headlines.svelte";
  import Problem from "../../components/Problem.svelte";
  import Verdict from "../../components/Verdict.svelte";
  import { count } from "../../lib/format";
  import { go, link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Live from "../cluster/Live.svelte";
  import Connect from "./Connect.svelte";
  import DeadLetters from "./DeadLetters.svelte";
  import Delete from "./Delete.svelte";
  import Errors from "./Errors.svelte";
  import Missing from "./Missing.svelte";
  import Summary from "./Summary.svelte";
  import Workers from "./Workers.svelte";
  import { switchLabel, switchState } from "./actions";
  import { extended, past, type Sample } from "./history";
  import { isMissing, judgeOne, lagDocuments, mayChange, rateText, seconds, STATES, watchOne, type Subscription } from "./subscriptions";

  let { name }: { name: string } = $props();

  const KEPT_SECONDS = 15 * 60;

  const status = watchOne(untrack(() => name));
  let samples = $state.raw<Sample[]>([]);
  let deleting = $state.raw<Subscription | null>(null);

  const s = $derived(name && !isMissing(status.failure) ? status.value?.Results[0] : undefined);

  $effect(() => {
    if (s)
      samples = extended(
        untrack(() => samples),
        s,
        status.seenAt / 1000,
        KEPT_SECONDS,
      );
  });

  // Errors from loading the history are ignored. The status already shows the cause, such as an
  // owner that does not respond.
  const found = $derived(s !== undefined && s.Owner !== null);
  $effect(() => {
    if (!found) return;
    const stop = new AbortController();
    past(name, stop.signal).then(
      (kept) => (samples = [...kept.filter((m) => m.at < (samples[0]?.at ?? Infinity)), ...samples]),
      () => {},
    );
    return () => stop.abort();
  });

  function figures(s: Subscription): Headline[] {
    const rate = samples.at(-1)?.rate ?? null;
    return [
      { name: "Lag", value: s.Lag ? seconds(s.Lag.Seconds) : "Unknown", note: s.Lag ? lagDocuments(s.Lag) : "" },
      { name: "Rate", value: rate === null ? "–" : rateText(rate), note: "per second" },
      { name: "In flight", value: count(s.InFlight), note: "not yet acknowledged" },
      { name: "Delivered", value: count(s.Delivered) },
      { name: "Dead letters", value: count(s.DeadLetters), note: s.Retrying ? `${count(s.Retrying)} retrying` : "", warn: true },
      { name: "Owner", value: s.Owner || "None", note: s.OwnerReason },
    ];
  }

  const charts = $derived([
    { title: "Lag in seconds", lines: SECONDS, values: [samples.map((m) => m.seconds)], axis: seconds },
    { title: "Lag in documents", lines: DOCUMENTS, values: [samples.map((m) => m.documents)], axis: rateText },
    { title: "Delivered per second", lines: RATE, values: [samples.map((m) => m.rate)], axis: rateText },
  ]);
</script>

{#if s}
  <div class="view">
    <div class="bar">
      <span class="path"><a href={link("subscriptions")}>Subscriptions</a> <span class="soft">/</span> <b>{s.SubscriptionName}</b></span>
      <span class="tag {STATES[s.State].tone}">{STATES[s.State].label}</span>
      <span class="push"><Live of={status} /></span>
      {#if mayChange(s)}
        <button class="button" onclick={() => switchState(s).then(status.refresh)}>{switchLabel(s)}</button>
        <button class="button danger" onclick={() => (deleting = s)}>Delete</button>
      {/if}
      {#if may("write")}<a class="button main" href={link("subscription-editor", { name })}>{mayChange(s) ? "Edit" : "Test query"}</a>{/if}
    </div>
    <div class="body">
      <Verdict {...judgeOne(s)} />
      <Headlines figures={figures(s)} />
      <div class="charts"><Charts times={samples.map((m) => m.at)} {charts} height={130} /></div>
      <div class="columns">
        <div>
          <Workers subscription={s} changed={status.refresh} />
          {#if s.Retries || s.DeadLetters || s.Retrying || s.Webhook}<DeadLetters subscription={s} changed={status.refresh} />{/if}
          <Errors errors={s.Errors} />
        </div>
        <div>
          <Summary definition={s} />
          {#if may("write") && !s.Webhook}<Connect definition={s} />{/if}
        </div>
      </div>
    </div>
  </div>
{:else if status.value || isMissing(status.failure)}<Missing {name} />
{:else if status.failure}<Problem error={status.failure} />{/if}

{#if deleting}<Delete subscription={deleting} deleted={() => go(link("subscriptions"))} close={() => (deleting = null)} />{/if}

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
