<!--
  Shown when the open document was changed or deleted elsewhere. It compares the server's version
  with the user's.
-->
<script lang="ts">
  import DiffView from "../../components/DiffView.svelte";
  import type { Draft } from "./draft.svelte";

  let { draft }: { draft: Draft } = $props();

  // The server's version is pretty-printed, so format the user's text too, and the diff shows only
  // real differences. Unedited text is left alone, because formatting it could make it count as an
  // unsaved change.
  //
  // svelte-ignore state_referenced_locally
  if (draft.dirty) draft.formatText();
</script>

<div class="concurrent-change">
  <div class="banner" role="alert">
    <p>
      {draft.newerVersion ? "This document was changed elsewhere." : "This document was deleted elsewhere."}
      {draft.saveRejected ? "Your changes were not saved." : ""}
    </p>
    <button class="button" onclick={() => draft.reset(draft.newerVersion ?? null)}>
      {draft.dirty ? "Discard my changes" : "Reload"}
    </button>
    {#if draft.dirty}<button class="button" disabled={draft.busy} onclick={() => draft.overwrite()}>Overwrite with mine</button>{/if}
  </div>
  <DiffView
    before={draft.newerVersion?.text ?? ""}
    bind:value={draft.text}
    labels={["Server version", "Your version"]}
    readonly={!draft.dirty}
  />
</div>

<style>
  .concurrent-change {
    display: flex;
    flex-direction: column;
    height: 100%;
  }
  .banner {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px;
    padding: 7px 12px;
    background: var(--warning-bg);
  }
  .banner p {
    flex: 1;
  }
</style>
