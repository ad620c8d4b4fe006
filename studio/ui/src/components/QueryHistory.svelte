<!--
  Lists the saved and the recently run queries or patches. Both lists are stored in this browser.
-->
<script lang="ts" module>
  import { loadPreference, savePreference } from "../lib/preferences.svelte";

  const RECENT_MAX = 30;

  export interface SavedQuery {
    name: string; // empty for recent entries
    text: string;
    parameters: string;
  }

  export type HistoryKind = "queries" | "patches";

  export const recentQueries = (kind: HistoryKind, database: string) => loadPreference<SavedQuery[]>(`recent.${kind}.${database}`, []);

  export function recordRecent(kind: HistoryKind, database: string, text: string, parameters: string) {
    const others = recentQueries(kind, database).filter((q) => q.text !== text || q.parameters !== parameters);
    savePreference(`recent.${kind}.${database}`, [{ name: "", text, parameters }, ...others].slice(0, RECENT_MAX));
  }
</script>

<script lang="ts">
  import { untrack } from "svelte";
  import Trash from "@lucide/svelte/icons/trash-2";

  import Dialog from "./Dialog.svelte";
  import { currentRoute } from "../lib/router.svelte";

  // text and parameters are the editor's current content, which the user can save under a name.
  let {
    kind,
    text,
    parameters,
    onSelect,
    close,
  }: { kind: HistoryKind; text: string; parameters: string; onSelect: (q: SavedQuery) => void; close: () => void } = $props();

  // preferenceKey is the name under which the saved entries are stored. recordRecent stores the
  // recent entries under another name.
  const preferenceKey = $derived(`${kind}.${currentRoute.database}`);
  let saved = $state(
    loadPreference<SavedQuery[]>(
      untrack(() => preferenceKey),
      [],
    ),
  );
  let name = $state("");
  const recent = $derived(recentQueries(kind, currentRoute.database));

  function updateSaved(list: SavedQuery[]) {
    saved = list;
    savePreference(preferenceKey, list);
  }

  function save() {
    if (!name || !text.trim()) return;
    updateSaved([{ name, text, parameters }, ...saved.filter((q) => q.name !== name)]);
    name = "";
  }
</script>

{#snippet list(queries: SavedQuery[])}
  {#each queries as q (q.name + "\n" + q.text + "\n" + q.parameters)}
    <li>
      <button type="button" class="query" onclick={() => onSelect(q)}>
        {#if q.name}<b>{q.name}</b>{/if}
        <code>{q.text}</code>
        {#if q.parameters}<code class="small">{q.parameters}</code>{/if}
      </button>
      {#if q.name}
        <button
          type="button"
          class="button ghost icon"
          aria-label="Delete {q.name}"
          onclick={() => updateSaved(saved.filter((other) => other !== q))}
        >
          <Trash size={14} />
        </button>
      {/if}
    </li>
  {/each}
{/snippet}

<Dialog title={kind === "queries" ? "Queries" : "Patches"} width={640} {close} submit={save}>
  <div class="save">
    <input class="input" placeholder="Save the current text as…" aria-label="Name" bind:value={name} autocomplete="off" />
    <button class="button" type="submit" disabled={!name || !text.trim()}>Save</button>
  </div>
  {#if saved.length}
    <h3>Saved</h3>
    <ul>{@render list(saved)}</ul>
  {/if}
  {#if recent.length}
    <h3>Recent</h3>
    <ul>{@render list(recent)}</ul>
  {/if}
</Dialog>

<style>
  .save {
    display: flex;
    gap: 8px;
  }
  .save input {
    flex: 1;
  }
  ul {
    max-height: 34vh;
    margin: 0;
    padding: 0;
    overflow: auto;
    list-style: none;
  }
  li {
    display: flex;
    align-items: center;
  }
  .query {
    display: grid;
    flex: 1;
    min-width: 0;
    padding: 6px 8px;
    border: 0;
    border-radius: 5px;
    background: none;
    text-align: left;
    cursor: pointer;
  }
  .query:hover {
    background: var(--hover-bg);
  }
  .query code {
    overflow: hidden;
    color: var(--muted);
    text-overflow: ellipsis;
    white-space: nowrap;
  }
</style>
