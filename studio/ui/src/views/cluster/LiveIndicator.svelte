<!--
  Shows whether the data of a polled view is up to date. The data is outdated if the last request
  failed, or if no response has arrived for STALE_MS: a request to a hung node never fails, so
  errors alone would not reveal it.
-->
<script lang="ts">
  import { errorMessage } from "../../lib/api";
  import { formatClock } from "../../lib/format";
  import type { PolledResource } from "../../lib/polled.svelte";

  let { polled }: { polled: Pick<PolledResource<unknown>, "receivedAt" | "failure"> } = $props();

  const STALE_MS = 4000;

  let stale = $state(false);

  $effect(() => {
    void polled.receivedAt; // restart the timer with each response
    stale = false;
    const timer = setTimeout(() => (stale = true), STALE_MS);
    return () => clearTimeout(timer);
  });
</script>

{#if polled.failure || stale}
  <span class="tag warning" title={polled.failure ? errorMessage(polled.failure) : undefined}>
    Last seen {formatClock(polled.receivedAt).slice(0, 8)}
  </span>
{:else}<span class="live muted small"><i></i>Live</span>{/if}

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
    background: var(--success);
  }
</style>
