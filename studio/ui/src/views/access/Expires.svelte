<!-- When something expires; in color when that needs attention. -->
<script lang="ts">
  import { time } from "../../lib/format";
  import { isSoon, left, within } from "./access";

  // calm: a short life is no reason for a warning. It takes the whole item, so that each answer of the server brings the text up to date.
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
