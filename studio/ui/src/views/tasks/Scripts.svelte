<!-- Edits the scripts of a task, one at a time, next to their dry run. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";
  import type { Snippet } from "svelte";

  import Editor, { type ErrorMarker } from "../../components/Editor.svelte";
  import { manualLink } from "../../lib/manual";
  import { may } from "../../lib/session.svelte";
  import type { Definition } from "./draft.svelte";

  let {
    scripts = $bindable(),
    selected = $bindable(),
    hidden,
    noun,
    help,
    hint = "",
    markers,
    createNew,
    run,
    source,
    below,
    dryRunPanel,
  }: {
    scripts: Definition[];
    selected: number; // the index of the script in the editor
    // hidden is true while another tab of the task is shown. The component is hidden instead of
    // being removed, so that the result of the dry run and the undo history are preserved.
    hidden: boolean;
    noun: string; // what the labels call a script, for example "transform"
    help: string; // the page of the manual that lists the available functions
    hint?: string; // the placeholder of the empty editor
    markers: ErrorMarker[]; // the errors to mark in the selected script
    createNew: () => Definition | Promise<Definition>; // returns the script that "Add" appends
    run: () => void; // starts the dry run
    source: Snippet<[Definition]>; // the inputs for the collections or queues that a script reads
    below?: Snippet; // shown below the editor
    dryRunPanel: Snippet;
  } = $props();

  const script = $derived(scripts[selected]);

  // Keep the selection in range when scripts are removed.
  $effect(() => {
    if (selected > 0 && selected >= scripts.length) selected = Math.max(0, scripts.length - 1);
  });

  // add appends a new script and selects it. If its name is taken, ignoring case, add appends "-2",
  // "-3" and so on to the name.
  async function add() {
    const created = await createNew();
    let Name = created.Name;
    for (let i = 2; scripts.some((s) => s.Name?.toLowerCase() === Name.toLowerCase()); i++) Name = `${created.Name}-${i}`;
    scripts = [...scripts, { ...created, Name }];
    selected = scripts.length - 1;
  }
</script>

<div class={["panes", { "single-pane": !may("admin") }]} {hidden}>
  <div class="scripts">
    <div class="toolbar">
      {#each scripts as { Name, Disabled }, i (i)}
        <button class="button ghost name" aria-pressed={i === selected} onclick={() => (selected = i)}>
          <span>{Name || "Unnamed"}{Disabled ? " (disabled)" : ""}</span>
        </button>
      {/each}
      {#if may("admin")}<button class="button ghost" onclick={add}><Plus size={14} /> Add {noun}</button>{/if}
      <a class="ml-auto" href={manualLink(help)} target="_blank">Functions</a>
    </div>
    {#if script}
      {#key script}
        <fieldset disabled={!may("admin")}>
          <div>
            <label class="checkbox-label">
              <span class="muted">Name</span><input
                class="input"
                autocomplete="off"
                aria-label="Name of the {noun}"
                bind:value={script.Name}
              />
            </label>
            <label class="checkbox-label">
              <input type="checkbox" checked={script.Disabled} onchange={(e) => (script.Disabled = e.currentTarget.checked)} /> Disabled
            </label>
            {#if scripts.length > 1 && may("admin")}
              <button class="button ghost danger" onclick={() => (scripts = scripts.filter((s) => s !== script))}>Remove {noun}</button>
            {/if}
          </div>
          <div>{@render source(script)}</div>
        </fieldset>
        <div class="code">
          <Editor
            label="Script code"
            language="javascript"
            bind:value={() => script.Script ?? "", (text) => (script.Script = text)}
            readonly={!may("admin")}
            {markers}
            {hint}
            submit={run}
          />
        </div>
      {/key}
    {/if}
    {@render below?.()}
  </div>
  {#if may("admin")}<section aria-label="Dry run">{@render dryRunPanel()}</section>{/if}
</div>

<style>
  .panes:not([hidden]) {
    display: grid;
    grid-template: minmax(0, 1fr) / repeat(2, minmax(0, 1fr));
    height: 100%;
  }
  .panes.single-pane {
    grid-template-columns: minmax(0, 1fr);
  }
  .scripts {
    display: flex;
    flex-direction: column;
    overflow-y: auto;
    background: var(--surface);
  }
  .toolbar {
    gap: 2px;
  }
  .name span {
    max-width: 200px;
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .name[aria-pressed="true"] {
    background: var(--selected-bg);
  }
  fieldset {
    display: grid;
    gap: 6px;
    min-width: 0;
    margin: 0;
    padding: 8px 16px;
    border: solid var(--border);
    border-width: 0 0 1px;
  }
  fieldset > div {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 6px 14px;
    min-width: 0;
  }
  .input {
    width: 150px;
  }
  .code {
    flex: 1 0 180px;
    min-height: 0;
  }
  section {
    border-left: 1px solid var(--border);
  }
  @media (max-width: 1000px) {
    .panes:not([hidden]) {
      display: block;
      height: auto;
    }
    .code {
      flex: none;
      height: 300px;
    }
    section {
      border-top: 1px solid var(--border);
      border-left: 0;
    }
  }
</style>
