<!--
  Configures conflict resolution: a script per collection, and whether the latest version wins
  otherwise.
-->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import Editor from "../../components/Editor.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, databasePath, post } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { currentRoute } from "../../lib/router.svelte";

  let { close }: { close: () => void } = $props();

  // EXAMPLE is the initial text of a new script. The server defines its variables: docs holds the
  // versions that are not deletions, hasTombstone is true if one version is a deletion, and
  // returning resolveToTombstone deletes the document.
  const EXAMPLE = "if (hasTombstone) return resolveToTombstone;\nreturn docs[0];";

  let resolveToLatest = $state(true);
  let scripts = $state<{ collection: string; text: string }[] | null>(null);
  let failure = $state<unknown>(null);

  get(databasePath(currentRoute.database, "admin/record")).then(
    ({ ConflictSolverConfig: saved }) => {
      resolveToLatest = saved?.ResolveToLatest ?? true;
      scripts = Object.entries<{ Script: string }>(saved?.ResolveByCollection ?? {}).map(([collection, s]) => ({
        collection,
        text: s.Script,
      }));
    },
    (e) => (failure = e),
  );

  async function save() {
    try {
      const entries = scripts!.map((s) => [s.collection.trim(), { Script: s.text }] as const);
      if (new Set(entries.map(([name]) => name.toLowerCase())).size < entries.length)
        throw new Error("A collection can only have one script.");
      await post("admin/replication/conflicts/solver", {
        query: { name: currentRoute.database },
        body: { ResolveToLatest: resolveToLatest, ResolveByCollection: Object.fromEntries(entries) },
      });
      notifySuccess("Conflict resolution saved.");
      close();
    } catch (e) {
      failure = e;
    }
  }
</script>

<Dialog title="Conflict resolution" width={680} {close} submit={save}>
  {#if failure}<ErrorMessage error={failure} />{/if}
  {#if scripts}
    <p class="muted">A script gets the conflicting versions in <code>docs</code> and returns the document, or <code>null</code> to pass.</p>
    {#each scripts as script, i (script)}
      <div class="line">
        <input class="input" aria-label="Collection" placeholder="Collection" required bind:value={script.collection} />
        <button class="button" type="button" onclick={() => scripts!.splice(i, 1)}>Remove script</button>
      </div>
      <div class="script"><Editor label="Script" language="javascript" bind:value={script.text} /></div>
    {/each}
    <div><button class="button" type="button" onclick={() => scripts!.push({ collection: "", text: EXAMPLE })}>Add script</button></div>
    <label class="checkbox-label">
      <input type="checkbox" bind:checked={resolveToLatest} /> If no script decides, the latest version wins
    </label>
  {/if}
  {#snippet actions()}
    <button class="button" type="button" onclick={close}>Cancel</button>
    <button class="button primary" type="submit" disabled={!scripts}>Save</button>
  {/snippet}
</Dialog>

<style>
  .line {
    display: flex;
    gap: 8px;
  }
  .script {
    flex: none;
    height: 120px;
    border: 1px solid var(--border);
  }
</style>
