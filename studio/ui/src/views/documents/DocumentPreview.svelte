<!-- A dialog that previews a document without leaving the table. -->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import Editor from "../../components/Editor.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { navigate, link, currentRoute } from "../../lib/router.svelte";
  import { loadDocument } from "../document/stored";

  let { id, close }: { id: string; close: () => void } = $props();

  const documentPromise = $derived(loadDocument(currentRoute.database, id));
</script>

<Dialog title={id} width={760} {close} submit={() => (close(), navigate(link("document", { id })))}>
  <div class="text">
    {#await documentPromise then document}
      {#if document}
        <Editor value={document.text} label="Document {id}" language="json" readonly />
      {:else}
        <p>This document was deleted.</p>
      {/if}
    {:catch e}
      <ErrorMessage error={e} />
    {/await}
  </div>
  {#snippet actions()}
    <button type="submit" class="button primary">Open</button>
  {/snippet}
</Dialog>

<style>
  .text {
    height: 56vh;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    overflow: hidden;
  }
</style>
