<!-- Lists the problems found with the files in backup targets. -->
<script lang="ts">
  import { pluralize } from "../../lib/format";

  let { problems }: { problems: string[] } = $props();

  const VISIBLE_MAX = 3;
</script>

{#each problems.slice(0, VISIBLE_MAX) as text}<p class="error">{text}</p>{/each}
{#if problems.length > VISIBLE_MAX}
  <details>
    <summary class="error">{pluralize(problems.length - VISIBLE_MAX, "more problem")}</summary>
    {#each problems.slice(VISIBLE_MAX) as text}<p class="error">{text}</p>{/each}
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
