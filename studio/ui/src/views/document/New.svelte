<!-- The editor for a document that is not stored yet. -->
<script lang="ts">
  import { tick } from "svelte";

  import Editor from "../../components/Editor.svelte";
  import Problem from "../../components/Problem.svelte";
  import { shortcuts } from "../../lib/keys";
  import { done } from "../../lib/notices.svelte";
  import { guard, place, setQuery } from "../../lib/router.svelte";
  import { Draft } from "./draft.svelte";
  import Taken from "./Taken.svelte";
  import { blank, copy } from "./template";

  let { collection, like, id: wanted }: { collection: string; like: string; id: string } = $props();

  const draft = new Draft(place.database, "");
  // svelte-ignore state_referenced_locally (the view is recreated when the ID in the URL changes)
  let id = $state(wanted);
  let field: HTMLInputElement;

  async function begin() {
    try {
      const template = await (like ? copy(draft.db, like) : blank(draft.db, collection));
      id ||= template.id;
      draft.start(template.text);
    } catch (e) {
      draft.failure = e;
      draft.start("{}");
    }
  }

  async function save() {
    const stored = await draft.save(id.trim());
    if (!stored) return;
    done(`${stored} saved.`);
    guard(undefined);
    setQuery({ id: stored, new: null, like: null });
  }

  async function changeID() {
    draft.taken = "";
    await tick(); // let the dialog restore the focus first
    field.focus();
    field.setSelectionRange(id.lastIndexOf("/") + 1, id.length);
  }

  const kind = $derived(
    id.endsWith("/")
      ? "The server appends a number."
      : id.endsWith("|")
        ? "The cluster replaces | with the next number."
        : id
          ? ""
          : "Leave empty to generate an ID.",
  );

  $effect(draft.forget);
  $effect(() => shortcuts({ keys: "mod+s", does: "Save", run: save }));
  guard(() => draft.dirty);
  void begin();
</script>

<div class="view">
  <div class="bar">
    <label class="id">
      ID <input
        class="input mono"
        bind:this={field}
        bind:value={id}
        onkeydown={(event) => event.key === "Enter" && draft.known && (event.preventDefault(), save())}
        autocomplete="off"
        spellcheck="false"
      />
    </label>
    <span class="soft">{kind}</span>
    <button class="button main push" disabled={draft.busy || !draft.known} onclick={save}>Save</button>
  </div>
  {#if draft.failure}<Problem error={draft.failure} />{/if}
  <div class="body tight">
    {#if draft.known}
      {#key draft.beginning}
        <Editor bind:value={draft.text} label="New document" language="json" marks={draft.marks} submit={save} />
      {/key}
    {/if}
  </div>
</div>

{#if draft.taken}<Taken id={draft.taken} close={() => (draft.taken = "")} change={changeID} />{/if}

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
