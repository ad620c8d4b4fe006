<!-- Shows the request throughput as numbers and as a bar chart over time. -->
<script lang="ts">
  import { formatBytes, formatCount, formatDuration, pluralize } from "../../lib/format";
  import type { Throughput } from "./requests";

  // getThroughput is called twice per second, with the current time in Unix milliseconds.
  let { getThroughput }: { getThroughput: (now: number) => Throughput } = $props();

  const HEIGHT = 34; // in pixels
  const STEP = 4; // pixels per bucket

  // The totals change with time, not with any reactive state. A timer therefore increments
  // renderTick, and the derived value below reads it in order to be computed again.
  let renderTick = $state(0);

  $effect(() => {
    const timer = setInterval(() => renderTick++, 500);
    return () => clearInterval(timer);
  });

  const { buckets, length, sum, sumSeconds } = $derived((void renderTick, getThroughput(Date.now())));
  const max = $derived(Math.max(...buckets.map((bucket) => bucket.count)));
  const totalCount = $derived(buckets.reduce((n, bucket) => n + bucket.count, 0));
  // length is the duration of all buckets together, in seconds.
  const durationText = $derived(length === 60 ? "1 min" : formatDuration(length * 1000));

  // formatRate formats n, a count from sum, as a rate per second.
  function formatRate(n: number) {
    const r = n / sumSeconds;
    return r >= 10 || r === 0 ? formatCount(Math.round(r)) : r < 0.1 ? "< 0.1" : r.toFixed(1);
  }
  const barHeight = (n: number) => (n > 0 ? Math.max(1, (n / max) * HEIGHT) : 0);
</script>

<div class="throughput">
  <dl>
    <div>
      <dt>Requests per second</dt>
      <dd>{formatRate(sum.count)}</dd>
    </div>
    <div>
      <dt>Failed per second</dt>
      <dd class={{ error: sum.failed }}>{formatRate(sum.failed)}</dd>
    </div>
    <div>
      <dt>Received</dt>
      <dd>{formatBytes(sum.received / sumSeconds)}/s</dd>
    </div>
    <div>
      <dt>Sent</dt>
      <dd>{formatBytes(sum.sent / sumSeconds)}/s</dd>
    </div>
    <div>
      <dt>Average duration</dt>
      <dd>{sum.count ? formatDuration(sum.time / sum.count) : "–"}</dd>
    </div>
  </dl>
  <figure>
    <svg
      viewBox="0 0 {buckets.length * STEP} {HEIGHT}"
      width={buckets.length * STEP}
      height={HEIGHT}
      role="img"
      aria-label="{pluralize(totalCount, 'request')} in {durationText}, peak {formatCount(max)} per {formatDuration(
        (length / buckets.length) * 1000,
      )}"
    >
      {#each buckets as bucket, i (i)}
        <rect x={i * STEP} width={STEP - 1} y={HEIGHT - barHeight(bucket.count)} height={barHeight(bucket.count)} />
        <rect class="failed" x={i * STEP} width={STEP - 1} y={HEIGHT - barHeight(bucket.failed)} height={barHeight(bucket.failed)} />
      {/each}
    </svg>
    <figcaption class="muted small">{formatCount(totalCount)} in {durationText}</figcaption>
  </figure>
</div>

<style>
  .throughput {
    display: flex;
    flex: none;
    flex-wrap: wrap; /* the chart is hidden where it does not fit */
    align-items: center;
    justify-content: space-between;
    gap: 24px;
    height: 54px;
    padding: 6px 16px;
    overflow: hidden;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
  }
  dl {
    display: flex;
    gap: 4px 28px;
    margin: 0;
  }
  dl div {
    min-width: 72px;
    white-space: nowrap;
  }
  dt {
    color: var(--muted);
    font-size: var(--font-size-sm);
  }
  dd {
    margin: 0;
    font-size: 16px;
    font-variant-numeric: tabular-nums;
  }
  figure {
    display: flex;
    align-items: center;
    gap: 10px;
    margin: 0;
  }
  figcaption {
    min-width: 110px;
    font-variant-numeric: tabular-nums;
  }
  svg {
    border-bottom: 1px solid var(--border);
  }
  rect {
    fill: var(--accent);
  }
  .failed {
    fill: var(--error);
  }
  @media (max-width: 760px) {
    .throughput {
      gap: 6px;
      height: auto;
    }
    dl {
      flex-wrap: wrap;
      gap: 4px 20px;
    }
    figure {
      flex-wrap: wrap;
    }
  }
</style>
