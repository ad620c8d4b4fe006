<!--
  The editor for an existing document, with the side panel next to it. Instead of the editor, it
  shows a revision if the URL contains the revision's change vector, or a comparison if the document
  was changed elsewhere.
-->
<script lang="ts">
  import Editor from "../../components/Editor.svelte";
  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { ApiError, databasePath, send } from "../../lib/api";
  import { registerShortcuts } from "../../lib/shortcuts";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { navigate, guardUnsaved, link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { Draft } from "./draft.svelte";
  import ConcurrentChange from "./ConcurrentChange.svelte";
  import Revision from "./Revision.svelte";
  import SidePanel from "./SidePanel.svelte";

  let { id }: { id: string } = $props();

  // svelte-ignore state_referenced_locally (the editor is recreated for another ID)
  const draft = new Draft(currentRoute.database, id);
  const collection = $derived(draft.stored?.metadata["@collection"] ?? "");
  let deleting = $state(false); // the dialog that confirms the deletion is open

  $effect(draft.watch);
  $effect(draft.clearStaleErrors);
  $effect(() => (may("write") ? registerShortcuts({ keys: "mod+s", description: "Save", run: save }) : undefined));
  guardUnsaved(() => draft.dirty);

  async function save() {
    if (currentRoute.query.revision || !draft.loaded || !may("write")) return;
    if (await draft.save()) notifySuccess(`${id} saved.`);
  }

  async function remove() {
    await send("DELETE", databasePath(draft.db, "docs"), {
      query: { id },
      headers: { "If-Match": `"${draft.stored!.metadata["@change-vector"]}"` },
    });
    notifySuccess(`${id} deleted.`);
    guardUnsaved(undefined);
    navigate(link("documents", { collection }));
  }
</script>

<div class="view">
  <div class="toolbar">
    {#if collection}<a href={link("documents", { collection })}>{collection}</a><span class="muted">/</span>{/if}
    <b class="id" title={id}>{id}</b>
    {#if draft.dirty}<span class="tag warning">Unsaved</span>{/if}
    <span class="ml-auto"></span>
    {#if may("write")}<button class="button" disabled={!draft.stored} onclick={() => draft.formatText()}>Format</button>
      {#if draft.stored}<a class="button" href={link("document", { new: collection || "@empty", like: id })}>Clone</a>{/if}
      <button class="button danger" disabled={!draft.stored} onclick={() => (deleting = true)}>Delete</button>
      <button class="button primary" disabled={draft.busy || !draft.dirty} onclick={save}>Save</button>{:else}<span class="tag">
        Read-only
      </span>{/if}
  </div>
  {#if draft.failure}
    <ErrorMessage error={draft.failure} />
    {#if draft.failure instanceof ApiError && draft.failure.type === "DocumentConflictException"}
      <p class="hint"><a href={link("conflicts", { id })}>Resolve the conflict</a></p>
    {/if}
  {/if}
  <div class="split-view">
    <div class="text">
      {#if currentRoute.query.revision}
        {#key currentRoute.query.revision}<Revision {draft} changeVector={currentRoute.query.revision} />{/key}
      {:else if draft.newerVersion !== undefined}
        <ConcurrentChange {draft} />
      {:else if draft.stored || draft.dirty}
        {#key draft.editorKey}
          <Editor
            bind:value={draft.text}
            label="Document {id}"
            language="json"
            markers={draft.markers}
            readonly={!may("write")}
            submit={save}
          />
        {/key}
      {:else if draft.loaded}
        <p class="hint">
          This document doesn't exist. {#if may("write")}<button class="button" onclick={() => setQuery({ new: "@empty" })}>
              Create document
            </button>{/if}
        </p>
      {/if}
    </div>
    {#if draft.loaded}<SidePanel {draft} />{/if}
  </div>
</div>

{#if deleting}
  <Confirm title="Delete {id}?" confirmLabel="Delete" onConfirm={remove} close={() => (deleting = false)} />
{/if}

<style>
  .id {
    overflow: hidden;
    font-weight: 600;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .split-view {
    display: flex;
    flex: 1;
    min-height: 0;
  }
  .text {
    flex: 1;
    min-width: 0;
    min-height: 0;
  }
  .hint {
    padding: 16px;
  }
  @media (max-width: 1000px) {
    .split-view {
      flex-direction: column;
    }
  }
</style>
