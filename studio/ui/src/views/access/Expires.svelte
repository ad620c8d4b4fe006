<!-- Shows when a credential expires, in color if it needs attention. -->
<script lang="ts">
  import { formatTime } from "../../lib/format";
  import { expiresSoon, msUntil, formatTimeLeft } from "./access";

  // With noWarning, an upcoming expiration is not highlighted.
  //
  // The component takes the whole item, not just the date. The date stays the same, but each poll
  // delivers a new item object, and that makes Svelte compute the remaining time again.
  let { item, noWarning = false }: { item: { NotAfter: string | null }; noWarning?: boolean } = $props();
</script>

{#if item.NotAfter === null}
  Never
{:else}
  {const at = $derived(formatTime(item.NotAfter))}
  {const ms = $derived(msUntil(item.NotAfter))}
  <span title={at}>
    {#if ms <= 0}<b class="error">Expired {at.slice(0, 10)}</b>
    {:else if !expiresSoon(item.NotAfter)}{at.slice(0, 10)}
    {:else if noWarning}{formatTimeLeft(ms)}
    {:else}<b class="warning">{formatTimeLeft(ms)}</b>{/if}
  </span>
{/if}

<style>
  span {
    white-space: nowrap;
  }
</style>
