<!--
  A dialog that submits a form. If the request fails, the dialog stays open and shows the server's
  message.
-->
<script lang="ts">
  import type { Snippet } from "svelte";

  import Dialog from "./Dialog.svelte";
  import { errorMessage } from "../lib/api";

  let {
    title,
    submitLabel,
    ready = true,
    onSubmit,
    close,
    children,
  }: {
    title: string;
    submitLabel: string;
    ready?: boolean; // the input is complete, so the form can be submitted
    // onSubmit sends the request. The dialog does not close itself afterward; the parent does that.
    onSubmit: () => Promise<void>;
    close: () => void;
    children: Snippet;
  } = $props();

  let busy = $state(false);
  let failure = $state("");

  async function submit() {
    if (busy || !ready) return;
    busy = true;
    failure = "";
    try {
      await onSubmit();
    } catch (e) {
      failure = errorMessage(e);
    }
    busy = false;
  }

  // Don't close during the request: the response may contain a secret that is sent only once.
  const closeIfIdle = () => busy || close();
</script>

<Dialog {title} width={520} close={closeIfIdle} {submit}>
  {@render children()}
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" disabled={busy} onclick={close}>Cancel</button>
    <button type="submit" class="button primary" disabled={busy || !ready}>{submitLabel}</button>
  {/snippet}
</Dialog>
