<!--
  Resolves the conflict in one document. The conflicting versions are shown side by side. Below them
  is the resolved version, which starts as a merge of all of them.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import DiffView from "../../components/DiffView.svelte";
  import Editor from "../../components/Editor.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { ApiError, isAborted, databasePath, send } from "../../lib/api";
  import { formatTime } from "../../lib/format";
  import { rawElements, rawProperties, displayValue } from "../../lib/json";
  import { registerShortcuts } from "../../lib/shortcuts";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { guardUnsaved, link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { parseDocument } from "../document/stored";
  import { withCollection, merge, mergeChangeVectors, type MergeResult } from "./merge";
  import { versionTitles } from "./titles";

  let { id, onResolved }: { id: string; onResolved: () => void } = $props();

  interface Version {
    changeVector: string;
    modified: string;
    collection?: string;
    text: string; // empty if this version is a deletion
  }

  const db = currentRoute.database;
  let versions = $state.raw<Version[] | null>(null); // newest first
  let comparedIndex = $state(0); // the version that the diff compares with `text`
  let proposal = $state.raw<MergeResult>({ text: "", differingPaths: [] }); // the merge of all versions
  let text = $state(""); // the resolved version: the proposal with the user's edits
  let editorKey = $state(0); // incremented to recreate the editor with a new text
  let busy = $state(false);
  let deleting = $state(false);
  let failure = $state<unknown>(null);

  const titles = $derived(versionTitles((versions ?? []).map((v) => v.changeVector)));

  $effect(() => {
    const controller = new AbortController();
    void load(controller.signal);
    return () => controller.abort();
  });
  guardUnsaved(() => text !== proposal.text);
  // isInUse reports whether the user would lose work if the parent switched to another conflict.
  export const isInUse = () => busy || deleting || text !== proposal.text;
  $effect(() => (may("write") ? registerShortcuts({ keys: "mod+s", description: "Resolve and save", run: save }) : undefined));

  async function load(signal?: AbortSignal) {
    try {
      const response = await send("GET", databasePath(db, "replication/conflicts"), { query: { docId: id }, signal });
      const loaded = rawElements(rawProperties(await response.text()).get("Results")!).map((json): Version => {
        const v = rawProperties(json);
        const doc = v.get("Doc");
        return {
          changeVector: displayValue(v.get("ChangeVector")),
          modified: displayValue(v.get("LastModified")),
          collection: JSON.parse(doc ?? "null")?.["@metadata"]?.["@collection"],
          text: doc && doc !== "null" ? parseDocument(doc).text : "",
        };
      });
      loaded.sort((a, b) => b.modified.localeCompare(a.modified));
      const existing = loaded.map((v) => v.text).filter(Boolean);
      if (existing.length > 0) proposal = merge(existing);
      text = proposal.text;
      versions = loaded;
      // Start with the second newest version. The proposal resembles the newest, so a diff with the
      // newest would show little.
      comparedIndex = Math.min(1, loaded.length - 1);
      editorKey++;
    } catch (e) {
      if (!isAborted(e)) failure = e;
    }
  }

  function finish(message: string) {
    notifySuccess(message, { text: "View document", to: link("document", { id }) });
    guardUnsaved(undefined);
    onResolved();
  }

  // submitResolution resolves the conflict with a PUT or a DELETE of the document, and shows
  // `outcome` as the notification. It sends the merged change vectors of the versions as If-Match,
  // so that it replaces only the versions that are shown. If they have changed, it reloads them and
  // keeps the user's edits.
  async function submitResolution(method: string, body: string | undefined, outcome: string) {
    busy = true;
    failure = null;
    try {
      await send(method, databasePath(db, "docs"), {
        query: { id },
        body,
        headers: { "If-Match": `"${mergeChangeVectors(versions!.map((v) => v.changeVector))}"` },
      });
      finish(outcome);
    } catch (e) {
      const conflictChanged = e instanceof ApiError && e.status === 409 && e.type !== "UniqueConstraintViolationException";
      failure = e;
      if (conflictChanged) {
        const edited = text === proposal.text ? null : text;
        await load();
        if (edited !== null) setText(edited);
        failure = new Error(
          versions!.length > 0
            ? "The conflict has changed since you opened it. Review the versions and try again."
            : "The conflict was resolved elsewhere. Your changes were not saved.",
        );
      }
    }
    busy = false;
  }

  function setText(version: string) {
    text = version;
    editorKey++;
  }

  function save() {
    if (busy || !text || !versions?.length) return;
    void submitResolution("PUT", withCollection(text, versions.find((v) => v.collection)?.collection), `Conflict in ${id} resolved.`);
  }
  const remove = () => submitResolution("DELETE", undefined, `${id} deleted.`);
</script>

<div class="view">
  {#if failure}<ErrorMessage error={failure} />{/if}
  {#if versions?.length === 0}
    <p class="muted"><a href={link("document", { id })}>{id}</a> is not in conflict.</p>
    {#if text !== proposal.text}<div class="body no-padding">
        <Editor label="Your unsaved version" language="json" value={text} readonly />
      </div>{/if}
  {:else if versions}
    {const version = $derived(versions[comparedIndex]!)}
    <div class="toolbar">
      <b class="id">{id}</b>
      <span class="ml-auto"></span>
      {#if may("write")}<button class="button danger" onclick={() => (deleting = true)}>Delete document</button>
        <button class="button primary" disabled={busy || !text} onclick={save}>Resolve and save</button>{/if}
    </div>
    {#if proposal.differingPaths.length > 0}
      <p class="diff-summary">
        The versions differ in {proposal.differingPaths.slice(0, 12).join(", ")}{proposal.differingPaths.length > 12 ? " …" : ""}
      </p>
    {/if}
    <div class="versions">
      {#each versions as v, i (v.changeVector)}
        <section aria-label="Version {i + 1}">
          <header>
            <label class="checkbox-label" title="Compare with the resolved version">
              <input type="radio" value={i} bind:group={comparedIndex} />
              <span>{titles[i]}<br /><span class="muted small" title={v.changeVector}>{formatTime(v.modified)}</span></span>
            </label>
            {#if may("write")}<button
                class="button"
                aria-label="Use this version"
                onclick={() => (v.text ? setText(v.text) : (deleting = true))}
              >
                Use
              </button>{/if}
          </header>
          {#if v.text}<div class="text"><Editor label="Text of version {i + 1}" language="json" value={v.text} readonly /></div>{:else}<p
              class="muted"
            >
              The document was deleted.
            </p>{/if}
        </section>
      {/each}
    </div>
    <div class="body no-padding">
      {#key editorKey}<DiffView
          before={version.text}
          bind:value={text}
          labels={[titles[comparedIndex]!, "Resolved version"]}
          readonly={!may("write")}
        />{/key}
    </div>
  {/if}
</div>

{#if deleting}<Confirm title="Delete {id}?" confirmLabel="Delete" onConfirm={remove} close={() => (deleting = false)} />{/if}

<style>
  .id {
    overflow-wrap: anywhere;
  }
  .versions {
    display: flex;
    flex: none;
    height: 40%;
    overflow-x: auto;
    border-bottom: 1px solid var(--border);
  }
  section {
    display: flex;
    flex: 1 0 300px;
    flex-direction: column;
    min-width: 0;
    border-right: 1px solid var(--border);
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
    min-height: 40px;
    padding: 2px 6px;
    background: var(--surface);
  }
  .text {
    flex: 1;
    min-height: 0;
  }
  p {
    padding: 24px 16px;
  }
  .diff-summary {
    padding: 6px 16px;
    background: var(--warning-bg);
    overflow-wrap: anywhere;
  }
</style>
