<!-- Compares an earlier definition of a task with the saved one. -->
<script lang="ts">
  import Difference from "../../components/Difference.svelte";
  import Problem from "../../components/Problem.svelte";
  import { get } from "../../lib/api";
  import { time } from "../../lib/format";
  import { mention } from "../../lib/notices.svelte";
  import { setQuery } from "../../lib/router.svelte";
  import { route, editable, type Definition, type Draft } from "./draft.svelte";

  let { draft }: { draft: Draft } = $props();

  interface Version {
    Etag: number;
    At: string;
    Definition: Definition;
  }

  let chosen = $state(0);

  const versions = $derived(get<{ Results: Version[] }>(route("admin/tasks/history"), { query: { name: draft.saved.Name } }));

  // Scripts are split into lines, so that the diff marks only the lines that differ.
  const shown = (d: Definition) =>
    JSON.stringify(editable(d), (name, value) => (name === "Script" && typeof value === "string" ? value.split(/\r?\n/) : value), 2);

  function restore({ Definition }: Version) {
    draft.now = editable({ ...structuredClone(Definition), Name: draft.name });
    setQuery({ tab: null });
    mention("The earlier definition is in the editor. Save to use it.");
  }
</script>

{#await versions then { Results: [latest, ...earlier] }}
  {@const version = earlier[chosen]}
  {#if latest && version}
    <div class="view">
      <div class="bar">
        <label class="check">
          <span class="soft">Saved at</span>
          <select class="input" bind:value={chosen}>
            {#each earlier as { Etag, At }, i (Etag)}<option value={i}>{time(At)}</option>{/each}
          </select>
        </label>
        <button class="button" onclick={() => restore(version)}>Load into the editor</button>
      </div>
      <Difference before={shown(version.Definition)} value={shown(latest.Definition)} labels={["Earlier definition", "Saved definition"]} />
    </div>
  {:else}<p class="soft">No earlier definitions. The last few are kept when you change the task.</p>{/if}
{:catch e}<Problem error={e} />{/await}

<style>
  p {
    padding: 16px;
  }
</style>
