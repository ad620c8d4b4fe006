<!-- A dialog that previews a document without leaving the table. -->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import Editor from "../../components/Editor.svelte";
  import Problem from "../../components/Problem.svelte";
  import { go, link, place } from "../../lib/router.svelte";
  import { read } from "../document/stored";

  let { id, close }: { id: string; close: () => void } = $props();

  const document = $derived(read(place.database, id));
</script>

<Dialog title={id} width={760} {close} submit={() => (close(), go(link("document", { id })))}>
  <div class="text">
    {#await document then found}
      {#if found}
        <Editor value={found.text} label="Document {id}" language="json" readonly />
      {:else}
        <p>This document was deleted.</p>
      {/if}
    {:catch e}
      <Problem error={e} />
    {/await}
  </div>
  {#snippet actions()}
    <button type="submit" class="button main">Open</button>
  {/snippet}
</Dialog>

<style>
  .text {
    height: 56vh;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    overflow: hidden;
  }
</style>
