<!-- The banner of a playground, which counts down to the next reset. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { formatBytes } from "../lib/format";
  import { manualLink } from "../lib/manual";
  import { refreshIdentity, session } from "../lib/session.svelte";

  // onReset is called when the server has finished a reset.
  let { onReset }: { onReset: () => void } = $props();

  const playground = $derived(session.playground!);
  let now = $state(Date.now());
  const seconds = $derived(Math.max(0, Math.ceil((playground.resetAt - now) / 1000)));

  $effect(() => {
    const timer = setInterval(() => {
      now = Date.now();
      if (seconds === 0) void refreshIdentity(); // the server responds after the reset
    }, 1000);
    return () => clearInterval(timer);
  });

  let nextReset = untrack(() => playground.NextReset);
  $effect(() => {
    if (playground.NextReset === nextReset) return;
    nextReset = playground.NextReset;
    untrack(onReset);
  });
</script>

<p class={{ soon: seconds <= 60 }}>
  <b>Playground.</b>
  Anyone can see and change this data. It will be erased in
  <b role="timer">{Math.floor(seconds / 60)}:{String(seconds % 60).padStart(2, "0")}</b>.
  <a href={manualLink("reference/limits.md#playground")}>Limits</a>: {playground.MaxDatabases} databases of {formatBytes(
    playground.MaxDatabaseBytes,
  )}, requests of {formatBytes(playground.MaxBodyBytes)}.
</p>

<style>
  p {
    padding: 6px 16px;
    background: var(--selected-bg);
    font-variant-numeric: tabular-nums;
  }
  .soon {
    background: var(--warning-bg);
  }
</style>
