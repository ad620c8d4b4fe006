<!-- The metadata of the document. -->
<script lang="ts">
  import { apiUrl, databasePath } from "../../lib/api";
  import { copy } from "../../lib/clipboard";
  import { formatAgo, formatBytes, formatTime } from "../../lib/format";
  import type { Draft } from "./draft.svelte";

  let { draft }: { draft: Draft } = $props();

  const stored = $derived(draft.stored);
</script>

{#if stored}
  {const metadata = $derived(stored.metadata)}
  <dl>
    <dt>ID</dt>
    <dd>{metadata["@id"]} <button class="button ghost" onclick={() => copy(metadata["@id"])}>Copy</button></dd>
    <dt>Collection</dt>
    <dd>{metadata["@collection"] ?? "@empty"}</dd>
    <dt>Modified</dt>
    <dd>{formatTime(metadata["@last-modified"])} <span class="muted">{formatAgo(metadata["@last-modified"])}</span></dd>
    <dt>Change vector</dt>
    <dd class="mono">{metadata["@change-vector"]}</dd>
    {#if metadata["@flags"]}
      <dt>Flags</dt>
      <dd>{metadata["@flags"]}</dd>
    {/if}
    <dt>Size</dt>
    <dd>{formatBytes(stored.size)}</dd>
  </dl>
  <p>
    <a href={apiUrl(databasePath(draft.db, "docs"), { id: draft.id }).href} target="_blank" rel="noreferrer">View raw JSON</a>
  </p>
{:else}
  <p class="muted">This document doesn't exist.</p>
{/if}

<style>
  dl {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 9px 16px;
    margin: 0;
    padding: 14px 16px;
  }
  dt {
    color: var(--muted);
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }
  dd .button {
    height: 22px;
    margin: -2px 0;
    padding: 0 6px;
  }
  p {
    padding: 0 16px;
  }
</style>
