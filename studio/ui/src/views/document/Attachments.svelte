<!-- Lists, uploads, downloads and deletes the attachments of a document. -->
<script lang="ts">
  import Upload from "@lucide/svelte/icons/upload";

  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { apiUrl, del, databasePath, put } from "../../lib/api";
  import { formatBytes } from "../../lib/format";
  import { may } from "../../lib/session.svelte";
  import type { Draft } from "./draft.svelte";

  let { draft }: { draft: Draft } = $props();

  const attachments = $derived(draft.stored?.metadata["@attachments"] ?? []);
  let input = $state<HTMLInputElement>();
  let uploading = $state(""); // the name of the file that is being uploaded
  let deleting = $state(""); // the name of the attachment to delete, once the user confirms
  let replacing = $state<File[]>([]); // files that have the name of an existing attachment
  let failure = $state<unknown>(null);

  // svelte-ignore state_referenced_locally (the view is recreated for another document)
  const path = databasePath(draft.db, "attachments");
  const isTaken = (file: File) => attachments.some((attachment) => attachment.Name.toLowerCase() === file.name.toLowerCase());

  async function upload(files: File[]) {
    failure = null;
    try {
      for (const file of files) {
        uploading = file.name;
        await put(path, { query: { id: draft.id, name: file.name, contentType: file.type }, body: file });
      }
    } catch (e) {
      failure = e;
    }
    uploading = "";
    await draft.reload();
  }

  // onFilesSelected uploads the files with new names at once. Files that would replace an
  // attachment wait in `replacing` until the user confirms.
  function onFilesSelected(files: File[]) {
    if (!may("write")) return; // files can be dropped even without the upload button
    replacing = files.filter(isTaken);
    const newFiles = files.filter((file) => !isTaken(file));
    if (newFiles.length > 0) void upload(newFiles);
  }

  async function remove() {
    await del(path, { query: { id: draft.id, name: deleting } });
    await draft.reload();
  }
</script>

<div
  class="dropzone"
  role="group"
  aria-label="Attachments"
  ondragover={(event) => event.preventDefault()}
  ondrop={(event) => (event.preventDefault(), onFilesSelected([...event.dataTransfer!.files]))}
>
  {#if may("write")}<p class="add">
      <button class="button" disabled={!draft.stored || uploading !== ""} onclick={() => input!.click()}>
        <Upload size={14} /> Add files
      </button>
      <span class="muted">{uploading ? `Uploading ${uploading}…` : ""}</span>
      <input
        type="file"
        multiple
        hidden
        aria-label="Files to add"
        bind:this={input}
        onchange={() => (onFilesSelected([...input!.files!]), (input!.value = ""))}
      />
    </p>{/if}
  {#if failure}<ErrorMessage error={failure} />{/if}
  <table class="data-table">
    <tbody>
      {#each attachments as attachment (attachment.Name)}
        <tr>
          <td>
            <a href={apiUrl(path, { id: draft.id, name: attachment.Name }).href} download={attachment.Name}>{attachment.Name}</a>
            <div class="muted small">{attachment.ContentType}</div>
          </td>
          <td class="number">{formatBytes(attachment.Size)}</td>
          <td class="row-action">
            {#if may("write")}<button
                class="button ghost danger"
                aria-label="Delete {attachment.Name}"
                onclick={() => (deleting = attachment.Name)}
              >
                Delete
              </button>{/if}
          </td>
        </tr>
      {:else}
        <tr><td class="muted">No attachments.</td></tr>
      {/each}
    </tbody>
  </table>
</div>

{#if deleting}<Confirm title="Delete {deleting}?" confirmLabel="Delete" onConfirm={remove} close={() => (deleting = "")} />{/if}
{#if replacing.length > 0}
  <Confirm
    title="Replace {replacing.map((f) => f.name).join(', ')}?"
    confirmLabel="Replace"
    onConfirm={() => upload(replacing)}
    close={() => (replacing = [])}
  />
{/if}

<style>
  .dropzone {
    min-height: 100%;
  }
  .add {
    display: flex;
    align-items: center;
    gap: 10px;
    padding: 10px 12px;
  }
  td {
    overflow-wrap: anywhere;
  }
  .row-action {
    width: 1px;
  }
</style>
