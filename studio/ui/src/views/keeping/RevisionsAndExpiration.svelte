<!-- Configures how long revisions are kept, and the expiration and refresh of documents. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { get, databasePath, post } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { guardUnsaved, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import { toConfiguration, toPolicies, type Policy } from "./policies";

  const db = currentRoute.database; // constant, because switching databases recreates the view

  // The periodic server jobs that act on a timestamp in a document's metadata.
  const TIMED_JOBS = [
    { path: "expiration", every: "DeleteFrequencyInSec", description: "Delete documents when their @expires time has passed" },
    { path: "refresh", every: "RefreshFrequencyInSec", description: "Refresh documents when their @refresh time has passed" },
  ] as const;

  let revisions = $state<Policy[]>([]);
  let jobs = $state<{ on: boolean; seconds: number; rest: object }[]>([]);
  let saved = $state("");
  let busy = $state(false);
  let failure = $state<unknown>(null);

  const formJson = $derived(JSON.stringify([revisions, jobs]));
  const changed = $derived(saved !== "" && formJson !== saved);
  const others = $derived(
    Object.keys(currentDatabase.collections).filter(
      (name) => name[0] !== "@" && !revisions.some((p) => p.collection.toLowerCase() === name.toLowerCase()),
    ),
  );

  async function load() {
    failure = null;
    try {
      const [revisionsConfig, ...found] = await Promise.all([
        get(databasePath(db, "revisions/config")),
        ...TIMED_JOBS.map(({ path }) => get(databasePath(db, `${path}/config`))),
      ]);
      revisions = toPolicies(revisionsConfig);
      jobs = found.map((c, i) => ({ on: c !== null && !c.Disabled, seconds: c?.[TIMED_JOBS[i]!.every] ?? 60, rest: c ?? {} }));
      saved = formJson;
    } catch (e) {
      failure = e;
    }
  }
  void load();
  guardUnsaved(() => changed);

  async function save() {
    busy = true;
    failure = null;
    try {
      await post(databasePath(db, "admin/revisions/config"), { body: toConfiguration(revisions) });
      for (const [i, { path, every }] of TIMED_JOBS.entries()) {
        const { on, seconds, rest } = jobs[i]!;
        await post(databasePath(db, `admin/${path}/config`), { body: { ...rest, Disabled: !on, [every]: seconds } });
      }
      saved = formJson;
      notifySuccess("Saved. Revision limits apply the next time a document changes.");
    } catch (e) {
      failure = e;
    }
    busy = false;
  }

  const add = (collection: string) => revisions.push({ collection, on: true, count: null, days: null, purge: false, rest: {} });
</script>

<form class="view" onsubmit={(event) => (event.preventDefault(), save())}>
  <div class="bar">
    {#if may("admin")}<button class="button main" disabled={!changed || busy}>Save</button>{:else}<span class="soft">
        Changing these settings requires admin access to {db}.
      </span>{/if}
    {#if changed}<span class="tag warn">Unsaved</span>{/if}
  </div>
  {#if failure}<ErrorMessage error={failure} retry={saved ? undefined : load} />{/if}
  {#if saved}
    <fieldset class="body" disabled={!may("admin")}>
      <section>
        <h2>Revisions</h2>
        <p class="soft">
          Earlier versions of documents. With both limits set, a revision is deleted when it exceeds both; with none, all are kept.
        </p>
        <HorizontalScroll card>
          <table class="plain">
            <thead>
              <tr>
                <th>Collection</th><th>Enabled</th><th>Revisions to keep</th><th>Days to keep</th><th>On document delete</th><th>
                  <span class="hidden-text">Remove</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {#each revisions as p, i (p.collection)}
                {@const name = p.collection || (revisions.length > 1 ? "All other collections" : "All collections")}
                <tr>
                  <td>{name}</td>
                  <td><input type="checkbox" aria-label="Enabled: {name}" bind:checked={p.on} /></td>
                  <td>
                    <input
                      class="input"
                      type="number"
                      min="0"
                      placeholder="no limit"
                      aria-label="Revisions to keep: {name}"
                      disabled={!p.on}
                      bind:value={p.count}
                    />
                  </td>
                  <td>
                    <input
                      class="input"
                      type="number"
                      min="0"
                      step="any"
                      placeholder="no limit"
                      aria-label="Days to keep: {name}"
                      disabled={!p.on}
                      bind:value={p.days}
                    />
                  </td>
                  <td>
                    <select class="input" aria-label="On document delete: {name}" disabled={!p.on} bind:value={p.purge}>
                      <option value={false}>Keep revisions</option>
                      <option value={true}>Delete revisions</option>
                    </select>
                  </td>
                  <td class="number">
                    {#if p.collection && may("admin")}
                      <button type="button" class="button bare" aria-label="Remove {name}" onclick={() => revisions.splice(i, 1)}>
                        Remove
                      </button>
                    {/if}
                  </td>
                </tr>
              {/each}
            </tbody>
          </table>
        </HorizontalScroll>
        {#if others.length && may("admin")}
          <select
            class="input"
            aria-label="Add a collection"
            value=""
            onchange={(e) => (add(e.currentTarget.value), (e.currentTarget.value = ""))}
          >
            <option value="">Add a rule for a collection…</option>
            {#each others as name (name)}<option>{name}</option>{/each}
          </select>
        {/if}
      </section>
      <section>
        <h2>Expiration and refresh</h2>
        {#each TIMED_JOBS as { path, description }, i (path)}
          <div class="date">
            <label class="check"><input type="checkbox" bind:checked={jobs[i]!.on} /> {description}</label>
            <label>
              Check every <input class="input" type="number" min="1" required disabled={!jobs[i]!.on} bind:value={jobs[i]!.seconds} /> seconds
            </label>
          </div>
        {/each}
      </section>
    </fieldset>
  {/if}
</form>

<style>
  .body {
    display: grid;
    gap: 28px;
    align-content: start;
    min-width: 0;
    margin: 0;
    border: 0;
  }
  section {
    display: grid;
    gap: 10px;
    grid-template-columns: minmax(0, 1fr);
    max-width: 900px;
  }
  section > select {
    justify-self: start;
  }
  input[type="number"] {
    width: 84px;
  }
  .date {
    display: flex;
    flex-wrap: wrap;
    gap: 6px 24px;
    align-items: center;
  }
</style>
