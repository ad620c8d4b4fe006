<!--
  Shows whether the view is up to date. A hung node returns no error, so the age of the last
  response decides.
-->
<script lang="ts">
  import { errorMessage } from "../../lib/api";
  import { formatClock } from "../../lib/format";
  import type { Polled } from "../../lib/polled.svelte";

  let { polled }: { polled: Pick<Polled<unknown>, "receivedAt" | "failure"> } = $props();

  const STALE_MS = 4000;

  let stale = $state(false);

  $effect(() => {
    void polled.receivedAt;
    stale = false;
    const timer = setTimeout(() => (stale = true), STALE_MS);
    return () => clearTimeout(timer);
  });
</script>

{#if polled.failure || stale}
  <span class="tag warn" title={polled.failure ? errorMessage(polled.failure) : undefined}>
    Last seen {formatClock(polled.receivedAt).slice(0, 8)}
  </span>
{:else}<span class="live soft small"><i></i>Live</span>{/if}

<style>
  .live {
    display: inline-flex;
    align-items: center;
    gap: 5px;
  }
  i {
    width: 7px;
    height: 7px;
    border-radius: 50%;
    background: var(--good);
  }
</style>
