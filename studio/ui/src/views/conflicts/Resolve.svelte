<!--
  Resolves the conflict in one document. The conflicting versions are shown side by side. Below them
  is the resolved version, which starts as a merge of all of them.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import Difference from "../../components/Difference.svelte";
  import Editor from "../../components/Editor.svelte";
  import Problem from "../../components/Problem.svelte";
  import { ApiError, isAborted, of, send } from "../../lib/api";
  import { time } from "../../lib/format";
  import { elements, members, plain } from "../../lib/json";
  import { shortcuts } from "../../lib/keys";
  import { done } from "../../lib/notices.svelte";
  import { guard, link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { stored } from "../document/stored";
  import { inCollection, merge, mergeVectors, type Merged } from "./merge";

  let { id, resolved }: { id: string; resolved: () => void } = $props();

  interface Version {
    vector: string;
    modified: string;
    collection?: string;
    text: string; // empty if this version is a deletion
  }

  const db = place.database;
  let versions = $state.raw<Version[] | null>(null);
  let shown = $state(0);
  let proposal = $state.raw<Merged>({ text: "", differ: [] });
  let text = $state("");
  let replaced = $state(0); // incremented whenever the text is set from outside the editor
  let busy = $state(false);
  let deleting = $state(false);
  let failure = $state<unknown>(null);

  $effect(() => {
    const stop = new AbortController();
    void read(stop.signal);
    return () => stop.abort();
  });
  guard(() => text !== proposal.text);
  export const isInUse = () => busy || deleting || text !== proposal.text;
  $effect(() => (may("write") ? shortcuts({ keys: "mod+s", does: "Resolve and save", run: save }) : undefined));

  async function read(signal?: AbortSignal) {
    try {
      const answer = await send("GET", of(db, "replication/conflicts"), { query: { docId: id }, signal });
      const found = elements(members(await answer.text()).get("Results")!).map((json): Version => {
        const v = members(json);
        const doc = v.get("Doc");
        return {
          vector: plain(v.get("ChangeVector")),
          modified: plain(v.get("LastModified")),
          collection: JSON.parse(doc ?? "null")?.["@metadata"]?.["@collection"],
          text: doc && doc !== "null" ? stored(doc).text : "",
        };
      });
      found.sort((a, b) => b.modified.localeCompare(a.modified));
      const living = found.map((v) => v.text).filter(Boolean);
      if (living.length > 0) proposal = merge(living);
      text = proposal.text;
      versions = found;
      // compare with the second version, because the proposal resembles the newest
      shown = Math.min(1, found.length - 1);
      replaced++;
    } catch (e) {
      if (!isAborted(e)) failure = e;
    }
  }

  function over(what: string) {
    done(what, { text: "View document", to: link("document", { id }) });
    guard(undefined);
    resolved();
  }

  // submitResolution sends If-Match, so that it replaces only the versions that are shown.
  async function decide(method: string, body: string | undefined, outcome: string) {
    busy = true;
    failure = null;
    try {
      await send(method, of(db, "docs"), {
        query: { id },
        body,
        headers: { "If-Match": `"${mergeVectors(versions!.map((v) => v.vector))}"` },
      });
      over(outcome);
    } catch (e) {
      const moved = e instanceof ApiError && e.status === 409;
      failure = e;
      if (moved) {
        const edited = text === proposal.text ? null : text;
        await read();
        if (edited !== null) use(edited);
        failure = new Error(
          versions!.length > 0
            ? "The conflict has changed since you opened it. Review the versions and try again."
            : "The conflict was resolved elsewhere. Your changes were not saved.",
        );
      }
    }
    busy = false;
  }

  function use(version: string) {
    text = version;
    replaced++;
  }

  function save() {
    if (busy || !text || !versions?.length) return;
    void decide("PUT", inCollection(text, versions.find((v) => v.collection)?.collection), `Conflict in ${id} resolved.`);
  }
  const remove = () => decide("DELETE", undefined, `${id} deleted.`);
</script>

<div class="view">
  {#if failure}<Problem error={failure} />{/if}
  {#if versions?.length === 0}
    <p class="soft"><a href={link("document", { id })}>{id}</a> is not in conflict.</p>
    {#if text !== proposal.text}<div class="body tight">
        <Editor label="Your unsaved version" language="json" value={text} readonly />
      </div>{/if}
  {:else if versions}
    {@const version = versions[shown]!}
    <div class="bar">
      <b class="id">{id}</b>
      <span class="push"></span>
      {#if may("write")}<button class="button danger" onclick={() => (deleting = true)}>Delete document</button>
        <button class="button main" disabled={busy || !text} onclick={save}>Resolve and save</button>{/if}
    </div>
    {#if proposal.differ.length > 0}
      <p class="differ">The versions differ in {proposal.differ.slice(0, 12).join(", ")}{proposal.differ.length > 12 ? " …" : ""}</p>
    {/if}
    <div class="versions">
      {#each versions as v, i (v.vector)}
        <section aria-label="Version {i + 1}">
          <header>
            <label class="check" title="Compare with the resolved version">
              <input type="radio" value={i} bind:group={shown} />
              Version {i + 1} <span class="soft small" title={v.vector}>{time(v.modified)}</span>
            </label>
            {#if may("write")}<button
                class="button"
                aria-label="Use this version"
                onclick={() => (v.text ? use(v.text) : (deleting = true))}
              >
                Use
              </button>{/if}
          </header>
          {#if v.text}<div class="text"><Editor label="Text of version {i + 1}" language="json" value={v.text} readonly /></div>{:else}<p
              class="soft"
            >
              The document was deleted.
            </p>{/if}
        </section>
      {/each}
    </div>
    <div class="body tight">
      {#key replaced}<Difference
          before={version.text}
          bind:value={text}
          labels={[`Version ${shown + 1}`, "Resolved version"]}
          readonly={!may("write")}
        />{/key}
    </div>
  {/if}
</div>

{#if deleting}<Confirm title="Delete {id}?" act="Delete" yes={remove} close={() => (deleting = false)} />{/if}

<style>
  .id {
    overflow-wrap: anywhere;
  }
  .versions {
    display: flex;
    flex: none;
    height: 40%;
    overflow-x: auto;
    border-bottom: 1px solid var(--line);
  }
  section {
    display: flex;
    flex: 1 0 300px;
    flex-direction: column;
    min-width: 0;
    border-right: 1px solid var(--line);
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
    min-height: 40px;
    padding: 0 6px;
    white-space: nowrap;
    background: var(--surface);
  }
  .text {
    flex: 1;
    min-height: 0;
  }
  p {
    padding: 24px 16px;
  }
  .differ {
    padding: 6px 16px;
    background: var(--warn-back);
    overflow-wrap: anywhere;
  }
</style>
