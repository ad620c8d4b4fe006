<!-- Shows the request throughput as numbers and as a bar chart over time. -->
<script lang="ts">
  import { bytes, count, duration, many } from "../../lib/format";
  import type { Pace } from "./requests";

  let { pace }: { pace: (now: number) => Pace } = $props(); // called periodically

  const HEIGHT = 34; // in pixels
  const STEP = 4; // pixels per bucket

  let beat = $state(0);

  $effect(() => {
    const timer = setInterval(() => beat++, 500);
    return () => clearInterval(timer);
  });

  const { parts, length, sum, over } = $derived((void beat, pace(Date.now())));
  const most = $derived(Math.max(...parts.map((p) => p.count)));
  const all = $derived(parts.reduce((n, p) => n + p.count, 0));
  const time = $derived(length === 60 ? "1 min" : duration(length * 1000));

  function rate(n: number) {
    const r = n / over;
    return r >= 10 || r === 0 ? count(Math.round(r)) : r < 0.1 ? "< 0.1" : r.toFixed(1);
  }
  const high = (n: number) => (n > 0 ? Math.max(1, (n / most) * HEIGHT) : 0);
</script>

<div class="pace">
  <dl>
    <div>
      <dt>Requests per second</dt>
      <dd>{rate(sum.count)}</dd>
    </div>
    <div>
      <dt>Failed per second</dt>
      <dd class:bad={sum.failed}>{rate(sum.failed)}</dd>
    </div>
    <div>
      <dt>Received</dt>
      <dd>{bytes(sum.received / over)}/s</dd>
    </div>
    <div>
      <dt>Sent</dt>
      <dd>{bytes(sum.sent / over)}/s</dd>
    </div>
    <div>
      <dt>Average duration</dt>
      <dd>{sum.count ? duration(sum.time / sum.count) : "–"}</dd>
    </div>
  </dl>
  <figure>
    <svg
      viewBox="0 0 {parts.length * STEP} {HEIGHT}"
      width={parts.length * STEP}
      height={HEIGHT}
      role="img"
      aria-label="{many(all, 'request')} in {time}, peak {count(most)} per {duration((length / parts.length) * 1000)}"
    >
      {#each parts as p, i (i)}
        <rect x={i * STEP} width={STEP - 1} y={HEIGHT - high(p.count)} height={high(p.count)} />
        <rect class="failed" x={i * STEP} width={STEP - 1} y={HEIGHT - high(p.failed)} height={high(p.failed)} />
      {/each}
    </svg>
    <figcaption class="soft small">{count(all)} in {time}</figcaption>
  </figure>
</div>

<style>
  .pace {
    display: flex;
    flex: none;
    flex-wrap: wrap; /* the chart is hidden where it does not fit */
    align-items: center;
    justify-content: space-between;
    gap: 24px;
    height: 54px;
    padding: 6px 16px;
    overflow: hidden;
    border-bottom: 1px solid var(--line);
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
    color: var(--soft);
    font-size: var(--small);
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
    border-bottom: 1px solid var(--line);
  }
  rect {
    fill: var(--accent);
  }
  .failed {
    fill: var(--bad);
  }
  @media (max-width: 760px) {
    .pace {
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
