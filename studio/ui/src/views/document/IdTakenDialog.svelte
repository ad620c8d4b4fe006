<!--
  Shown when the ID of a new document already exists. The draft is kept whatever the user chooses.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { link } from "../../lib/router.svelte";

  let { id, close, onChangeId }: { id: string; close: () => void; onChangeId: () => void } = $props();
</script>

<Dialog title="This ID is taken" {close}>
  <p>A document with the ID <b>{id}</b> already exists. Do you want to open it?</p>
  <p class="muted">It opens in a new tab. Your document was not saved, and stays here.</p>
  {#snippet actions()}
    <button type="button" class="button" onclick={onChangeId}>Change the ID</button>
    <a class="button primary" href={link("document", { id })} target="_blank" onclick={() => setTimeout(close)}>Open document</a>
  {/snippet}
</Dialog>

<style>
  b {
    overflow-wrap: anywhere;
  }
</style>
