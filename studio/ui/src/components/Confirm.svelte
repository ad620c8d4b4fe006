<!--
  A confirmation dialog for an irreversible action. If confirmText is set, the user has to type it
  first.
-->
<script lang="ts">
  import type { Snippet } from "svelte";
  import Dialog from "./Dialog.svelte";
  import { errorMessage } from "../lib/api";

  let {
    title,
    confirmLabel,
    confirmText = "",
    cancelLabel = "Cancel",
    ready = true,
    onConfirm,
    close,
    children,
  }: {
    title: string;
    confirmLabel: string; // for example "Delete 3 documents"
    confirmText?: string;
    cancelLabel?: string; // label of the button that closes the dialog without acting
    ready?: boolean; // false while the action must not be confirmed
    // onConfirm may return a promise. If it fails, the dialog stays open and shows the error.
    onConfirm: () => unknown;
    close: () => void;
    children?: Snippet;
  } = $props();

  let inputText = $state("");
  let busy = $state(false);
  let failure = $state("");

  async function submit() {
    if (busy || !ready || inputText !== confirmText) return;
    busy = true;
    failure = "";
    try {
      await onConfirm();
      close();
    } catch (e) {
      failure = errorMessage(e);
    }
    busy = false;
  }
</script>

<Dialog {title} {close} {submit}>
  {@render children?.()}
  {#if confirmText}
    <label class="field">
      <span>Type <code>{confirmText}</code> to confirm</span>
      <input class="input" bind:value={inputText} autocomplete="off" />
    </label>
  {/if}
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" onclick={close}>{cancelLabel}</button>
    <button type="submit" class="button danger" disabled={busy || !ready || inputText !== confirmText}>{confirmLabel}</button>
  {/snippet}
</Dialog>
