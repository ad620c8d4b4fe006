<!-- The editor for a document that is not stored yet. -->
<script lang="ts">
  import { tick } from "svelte";

  import Editor from "../../components/Editor.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { registerShortcuts } from "../../lib/shortcuts";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { guardUnsaved, currentRoute, setQuery } from "../../lib/router.svelte";
  import { Draft } from "./draft.svelte";
  import IdTakenDialog from "./IdTakenDialog.svelte";
  import { blankTemplate, cloneTemplate } from "./template";

  // cloneFrom is the ID of the document to copy, or empty to start with a blank document. The
  // collection "@empty" means no collection.
  let { collection, cloneFrom, id: initialId }: { collection: string; cloneFrom: string; id: string } = $props();

  const draft = new Draft(currentRoute.database, "");
  // svelte-ignore state_referenced_locally (the view is recreated when the ID in the URL changes)
  let id = $state(initialId);
  let idInput: HTMLInputElement;

  async function loadTemplate() {
    try {
      const template = await (cloneFrom ? cloneTemplate(draft.db, cloneFrom) : blankTemplate(draft.db, collection));
      id ||= template.id;
      draft.start(template.text);
    } catch (e) {
      draft.failure = e;
      draft.start("{}");
    }
  }

  async function save() {
    const savedId = await draft.save(id.trim());
    if (!savedId) return;
    notifySuccess(`${savedId} saved.`);
    guardUnsaved(undefined);
    setQuery({ id: savedId, new: null, like: null });
  }

  // changeId closes IdTakenDialog, and selects the part of the ID after its prefix, so that the
  // user can type another.
  async function changeId() {
    draft.takenId = "";
    await tick(); // let the dialog restore the focus first
    idInput.focus();
    idInput.setSelectionRange(id.lastIndexOf("/") + 1, id.length);
  }

  const idHint = $derived(
    id.endsWith("/")
      ? "The server appends a number."
      : id.endsWith("|")
        ? "The cluster replaces | with the next number."
        : id
          ? ""
          : "Leave empty to generate an ID.",
  );

  $effect(draft.clearStaleErrors);
  $effect(() => registerShortcuts({ keys: "mod+s", description: "Save", run: save }));
  guardUnsaved(() => draft.dirty);
  void loadTemplate();
</script>

<div class="view">
  <div class="toolbar">
    <label class="id">
      ID <input
        class="input mono"
        bind:this={idInput}
        bind:value={id}
        onkeydown={(event) => event.key === "Enter" && draft.loaded && (event.preventDefault(), save())}
        autocomplete="off"
        spellcheck="false"
      />
    </label>
    <span class="muted">{idHint}</span>
    <button class="button primary ml-auto" disabled={draft.busy || !draft.loaded} onclick={save}>Save</button>
  </div>
  {#if draft.failure}<ErrorMessage error={draft.failure} />{/if}
  <div class="body no-padding">
    {#if draft.loaded}
      {#key draft.editorKey}
        <Editor bind:value={draft.text} label="New document" language="json" markers={draft.markers} submit={save} />
      {/key}
    {/if}
  </div>
</div>

{#if draft.takenId}<IdTakenDialog id={draft.takenId} close={() => (draft.takenId = "")} onChangeId={changeId} />{/if}

<style>
  .id {
    display: flex;
    align-items: center;
    gap: 8px;
    min-width: 0;
  }
  .id .input {
    width: 300px;
  }
</style>
