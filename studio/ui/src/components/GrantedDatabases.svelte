<!--
  Lists the databases that a certificate or an API key can access. Only the lowest clearance,
  ValidUser, is limited to certain databases; every other clearance covers all of them.
-->
<script lang="ts">
  import { LEVEL_LABELS } from "../lib/grants";
  import type { Grant } from "../lib/session.svelte";

  let { grant }: { grant: Grant } = $props();
</script>

{#if grant.SecurityClearance !== "ValidUser"}
  All
{:else}
  <span class="tags">
    {#each Object.entries(grant.Permissions) as [name, level] (name)}
      <span class="tag">{name} <b>{LEVEL_LABELS[level].toLowerCase()}</b></span>
    {:else}<span class="muted">None</span>{/each}
  </span>
{/if}

<style>
  .tags {
    display: flex;
    flex-wrap: wrap;
    gap: 4px;
  }
  b {
    color: var(--text);
    font-weight: 600;
  }
</style>
