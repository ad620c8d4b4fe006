<!-- Lists the problems found with the files in backup targets. -->
<script lang="ts">
  import { many } from "../../lib/format";

  let { problems }: { problems: string[] } = $props();

  const SHOWN = 3;
</script>

{#each problems.slice(0, SHOWN) as text}<p class="bad">{text}</p>{/each}
{#if problems.length > SHOWN}
  <details>
    <summary class="bad">{many(problems.length - SHOWN, "more problem")}</summary>
    {#each problems.slice(SHOWN) as text}<p class="bad">{text}</p>{/each}
  </details>
{/if}

<style>
  p,
  details {
    margin-bottom: 6px;
    overflow-wrap: anywhere;
  }
  details {
    max-height: 240px;
    overflow: auto;
  }
  summary {
    cursor: pointer;
  }
</style>
