<!--
  A dialog that submits a form. If the request fails, the dialog stays open and shows the server's
  message.
-->
<script lang="ts">
  import type { Snippet } from "svelte";

  import Dialog from "./Dialog.svelte";
  import { messageOf } from "../lib/api";

  let {
    title,
    act,
    ready = true,
    send,
    close,
    children,
  }: { title: string; act: string; ready?: boolean; send: () => Promise<void>; close: () => void; children: Snippet } = $props();

  let busy = $state(false);
  let failure = $state("");

  async function submit() {
    if (busy || !ready) return;
    busy = true;
    failure = "";
    try {
      await send();
    } catch (e) {
      failure = messageOf(e);
    }
    busy = false;
  }

  // Don't close during the request: the response may contain a secret that is sent only once.
  const leave = () => busy || close();
</script>

<Dialog {title} width={520} close={leave} {submit}>
  {@render children()}
  {#if failure}<p class="bad" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" disabled={busy} onclick={close}>Cancel</button>
    <button type="submit" class="button main" disabled={busy || !ready}>{act}</button>
  {/snippet}
</Dialog>
