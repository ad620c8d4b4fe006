<!--
  Edits the options of an index definition that apply to the whole index: the output collection,
  settings, and additional sources with functions that the maps and the reduce call.
-->
<script lang="ts">
  import Trash from "@lucide/svelte/icons/trash-2";

  import Editor from "../../components/Editor.svelte";
  import type { Definition } from "./indexes";

  let { definition = $bindable() }: { definition: Definition } = $props();

  let newSetting = $state("");
  let newSourceName = $state("");

  // The names that the input for a new setting offers for completion. The user can type others.
  const SETTINGS = [
    "Indexing.MaxStepsForScript",
    "Indexing.IndexMissingFieldsAsNull",
    "Indexing.IndexEmptyEntries",
    "Indexing.Analyzers.NGram.MinGram",
    "Indexing.Analyzers.NGram.MaxGram",
  ];

  // add adds an empty setting or additional source named key. An existing one keeps its value.
  function add(property: "Configuration" | "AdditionalSources", key: string) {
    if (key) definition[property] = { [key]: "", ...definition[property] };
  }

  function remove(property: "Configuration" | "AdditionalSources", key: string) {
    definition[property] = Object.fromEntries(Object.entries(definition[property] ?? {}).filter(([k]) => k !== key));
  }
</script>

{#if definition.Reduce?.trim()}
  <label class="field collection">
    <span>Output reduce results to collection</span>
    <input class="input" placeholder="none" bind:value={definition.OutputReduceToCollection} />
  </label>
{/if}

<div class="list">
  {#each Object.keys(definition.Configuration ?? {}) as key (key)}
    <label class="setting">
      <code>{key}</code><input class="input" aria-label={key} bind:value={definition.Configuration![key]} />
    </label>
    <button class="button ghost icon" aria-label="Remove {key}" onclick={() => remove("Configuration", key)}><Trash size={14} /></button>
  {/each}
</div>
<form onsubmit={(e) => (e.preventDefault(), add("Configuration", newSetting), (newSetting = ""))}>
  <input class="input" list="index-settings" placeholder="Setting, e.g. {SETTINGS[0]}" aria-label="New setting" bind:value={newSetting} />
  <datalist id="index-settings">
    {#each SETTINGS as s (s)}<option value={s}></option>{/each}
  </datalist>
  <button class="button" disabled={!newSetting}>Add setting</button>
</form>

{#each Object.keys(definition.AdditionalSources ?? {}) as key (key)}
  <div class="head">
    <code>{key}</code>
    <button class="button ghost icon" aria-label="Remove {key}" onclick={() => remove("AdditionalSources", key)}>
      <Trash size={14} />
    </button>
  </div>
  <div class="code">
    <Editor
      label="Script {key}"
      language="javascript"
      bind:value={definition.AdditionalSources![key]}
      hint={"function total(lines) { return lines.length; }"}
    />
  </div>
{/each}
<form onsubmit={(e) => (e.preventDefault(), add("AdditionalSources", newSourceName), (newSourceName = ""))}>
  <input class="input" placeholder="Name of an additional source" aria-label="New additional source" bind:value={newSourceName} />
  <button class="button" disabled={!newSourceName}>Add source</button>
</form>

<style>
  .collection {
    max-width: 420px;
    margin-bottom: 10px;
  }
  .list {
    display: grid;
    grid-template-columns: minmax(0, 560px) auto;
    gap: 6px;
    justify-content: start;
  }
  .setting {
    display: flex;
    align-items: center;
    gap: 10px;
  }
  .setting input {
    flex: 1;
  }
  .head,
  form {
    display: flex;
    gap: 6px;
    align-items: center;
    margin: 6px 0;
  }
  form .input {
    width: 340px;
  }
  .code {
    height: 110px;
    overflow: hidden;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    resize: vertical;
  }
</style>
