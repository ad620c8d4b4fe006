<!-- Compares an earlier definition of a task with the saved one. -->
<script lang="ts">
  import DiffView from "../../components/DiffView.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get } from "../../lib/api";
  import { formatTime } from "../../lib/format";
  import { showToast } from "../../lib/notifications.svelte";
  import { setQuery } from "../../lib/router.svelte";
  import { apiPath, toEditable, type Definition, type Draft } from "./draft.svelte";

  let { draft }: { draft: Draft } = $props();

  interface Version {
    Etag: number;
    At: string;
    Definition: Definition;
  }

  let selected = $state(0); // an index into the earlier versions; 0 is the most recent of them

  // The server lists the versions newest first, so the first version is the saved definition.
  const versions = $derived(get<{ Results: Version[] }>(apiPath("admin/tasks/history"), { query: { name: draft.saved.Name } }));

  // Scripts are split into lines, so that the diff marks only the lines that differ.
  const toDiffText = (d: Definition) =>
    JSON.stringify(toEditable(d), (name, value) => (name === "Script" && typeof value === "string" ? value.split(/\r?\n/) : value), 2);

  // loadIntoEditor replaces the draft with an earlier definition, but keeps the task's present
  // name. It switches to the first tab, and saves nothing.
  function loadIntoEditor({ Definition }: Version) {
    draft.current = toEditable({ ...structuredClone(Definition), Name: draft.name });
    setQuery({ tab: null });
    showToast("The earlier definition is in the editor. Save to use it.");
  }
</script>

{#await versions then { Results: [latest, ...earlier] }}
  {const version = $derived(earlier[selected])}
  {#if latest && version}
    <div class="view">
      <div class="toolbar">
        <label class="checkbox-label">
          <span class="muted">Saved at</span>
          <select class="input" bind:value={selected}>
            {#each earlier as { Etag, At }, i (Etag)}<option value={i}>{formatTime(At)}</option>{/each}
          </select>
        </label>
        <button class="button" onclick={() => loadIntoEditor(version)}>Load into the editor</button>
      </div>
      <DiffView
        before={toDiffText(version.Definition)}
        value={toDiffText(latest.Definition)}
        labels={["Earlier definition", "Saved definition"]}
      />
    </div>
  {:else}<p class="muted">No earlier definitions. The last few are kept when you change the task.</p>{/if}
{:catch e}<ErrorMessage error={e} />{/await}

<style>
  p {
    padding: 16px;
  }
</style>
