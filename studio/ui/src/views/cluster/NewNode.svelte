<!-- A dialog that adds a running node to the cluster. -->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { errorMessage, put } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";

  let { close }: { close: () => void } = $props();

  let url = $state("");
  let isWatcher = $state(false);
  let busy = $state(false);
  let failure = $state("");

  async function submit() {
    if (busy || !url.trim()) return;
    busy = true;
    failure = "";
    try {
      await put("admin/cluster/node", { query: { url: url.trim(), watcher: isWatcher } });
      notifySuccess(`The node at ${url.trim()} has joined.`);
      close();
    } catch (e) {
      failure = errorMessage(e);
    }
    busy = false;
  }
</script>

<Dialog title="Add node" {close} {submit}>
  <p class="muted">The node must be running, and have no databases.</p>
  <label class="field">
    <span>URL</span>
    <input class="input" bind:value={url} placeholder="http://10.0.0.2:8080" autocomplete="off" />
  </label>
  <label class="checkbox-label">
    <input type="checkbox" bind:checked={isWatcher} /> Watcher: holds databases, but does not vote
  </label>
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" onclick={close}>Cancel</button>
    <button type="submit" class="button primary" disabled={busy || !url.trim()}>{busy ? "Joining…" : "Add node"}</button>
  {/snippet}
</Dialog>
