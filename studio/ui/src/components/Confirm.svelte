<!--
  A confirmation dialog for an irreversible action. If confirmText is set, the user has to type it
  first.
-->
<script lang="ts">
  import type { Snippet } from "svelte";
  import Dialog from "./Dialog.svelte";
  import { messageOf } from "../lib/api";

  let {
    title,
    act,
    word = "",
    no = "Cancel",
    yes,
    close,
    children,
  }: {
    title: string;
    act: string; // for example "Delete 3 documents"
    word?: string;
    no?: string; // label of the button that closes the dialog without acting
    // may return a promise; on failure the dialog stays open and shows the error
    yes: () => unknown;
    close: () => void;
    children?: Snippet;
  } = $props();

  let typed = $state("");
  let busy = $state(false);
  let failure = $state("");

  async function submit() {
    if (busy || typed !== word) return;
    busy = true;
    failure = "";
    try {
      await yes();
      close();
    } catch (e) {
      failure = messageOf(e);
    }
    busy = false;
  }
</script>

<Dialog {title} {close} {submit}>
  {@render children?.()}
  {#if word}
    <label class="field">
      <span>Type <code>{word}</code> to confirm</span>
      <input class="input" bind:value={typed} autocomplete="off" />
    </label>
  {/if}
  {#if failure}<p class="bad" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" onclick={close}>{no}</button>
    <button type="submit" class="button danger" disabled={busy || typed !== word}>{act}</button>
  {/snippet}
</Dialog>
