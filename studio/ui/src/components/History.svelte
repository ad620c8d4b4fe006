<!--
  Lists the saved and the recently run queries or patches. Both lists are stored in this browser.
-->
<script lang="ts" module>
  import { recall, remember } from "../lib/settings.svelte";

  const RECENT = 30;

  export interface Kept {
    name: string; // empty for recent entries
    text: string;
    parameters: string;
  }

  export type Kind = "queries" | "patches";

  export const recentOf = (kind: Kind, database: string) => recall<Kept[]>(`recent.${kind}.${database}`, []);

  export function ran(kind: Kind, database: string, text: string, parameters: string) {
    const others = recentOf(kind, database).filter((q) => q.text !== text || q.parameters !== parameters);
    remember(`recent.${kind}.${database}`, [{ name: "", text, parameters }, ...others].slice(0, RECENT));
  }
</script>

<script lang="ts">
  import { untrack } from "svelte";
  import Trash from "@lucide/svelte/icons/trash-2";

  import Dialog from "./Dialog.svelte";
  import { place } from "../lib/router.svelte";

  let {
    kind,
    text,
    parameters,
    take,
    close,
  }: { kind: Kind; text: string; parameters: string; take: (q: Kept) => void; close: () => void } = $props();

  const key = $derived(`${kind}.${place.database}`);
  let kept = $state(
    recall<Kept[]>(
      untrack(() => key),
      [],
    ),
  );
  let name = $state("");
  const recent = $derived(recentOf(kind, place.database));

  function keep(list: Kept[]) {
    kept = list;
    remember(key, list);
  }

  function save() {
    if (!name || !text.trim()) return;
    keep([{ name, text, parameters }, ...kept.filter((q) => q.name !== name)]);
    name = "";
  }
</script>

{#snippet list(queries: Kept[])}
  {#each queries as q (q.name + "\n" + q.text + "\n" + q.parameters)}
    <li>
      <button type="button" class="query" onclick={() => take(q)}>
        {#if q.name}<b>{q.name}</b>{/if}
        <code>{q.text}</code>
        {#if q.parameters}<code class="small">{q.parameters}</code>{/if}
      </button>
      {#if q.name}
        <button type="button" class="button bare icon" aria-label="Delete {q.name}" onclick={() => keep(kept.filter((k) => k !== q))}>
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
  {#if kept.length}
    <h3>Saved</h3>
    <ul>{@render list(kept)}</ul>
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
    background: var(--hover);
  }
  .query code {
    overflow: hidden;
    color: var(--soft);
    text-overflow: ellipsis;
    white-space: nowrap;
  }
</style>
