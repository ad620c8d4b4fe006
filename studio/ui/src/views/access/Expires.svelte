<!-- Shows when a credential expires, in color if it needs attention. -->
<script lang="ts">
  import { time } from "../../lib/format";
  import { isSoon, left, within } from "./access";

  // With noWarning, an upcoming expiration is not highlighted. The component takes the whole item,
  // not just the date, so that every server response updates the relative time.
  let { of, calm = false }: { of: { NotAfter: string | null }; calm?: boolean } = $props();
</script>

{#if of.NotAfter === null}
  Never
{:else}
  {@const at = time(of.NotAfter)}
  {@const ms = left(of.NotAfter)}
  <span title={at}>
    {#if ms <= 0}<b class="bad">Expired {at.slice(0, 10)}</b>
    {:else if !isSoon(of.NotAfter)}{at.slice(0, 10)}
    {:else if calm}{within(ms)}
    {:else}<b class="warn">{within(ms)}</b>{/if}
  </span>
{/if}

<style>
  span {
    white-space: nowrap;
  }
</style>
