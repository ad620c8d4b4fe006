<!--
  A side-by-side diff of two JSON texts. The right side can be made editable, and can then copy
  changes from the left side.
-->
<script lang="ts" module>
  export interface DiffViewProps {
    before: string; // the text on the left side
    value: string; // the text on the right side; bind it to receive edits
    labels: [string, string]; // the headings of the left and the right side
    readonly?: boolean; // whether the right side is read-only; defaults to true
  }

  const load = () => import("../editor/Merge.svelte");
</script>

<script lang="ts">
  import ErrorMessage from "./ErrorMessage.svelte";

  let { value = $bindable(), ...rest }: DiffViewProps = $props();
</script>

<div class="diff">
  <div class="labels muted small"><span>{rest.labels[0]}</span><span>{rest.labels[1]}</span></div>
  {#await load() then { default: Merge }}
    {#key rest.before}<Merge bind:value {...rest} />{/key}
  {:catch e}
    <ErrorMessage error={e} />
  {/await}
</div>

<style>
  .diff {
    display: flex;
    flex-direction: column;
    height: 100%;
    min-height: 0;
  }
  .labels {
    display: grid;
    grid-template-columns: 1fr 1fr;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
  }
  .labels span {
    padding: 5px 12px;
  }
</style>
