<!-- Configures how long revisions are kept, and the expiration and refresh of documents. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { databasePath, post } from "../../lib/api";
  import { loadConfiguration } from "../../lib/configuration.svelte";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { guardUnsaved, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import { toConfiguration, toPolicies, type Policy } from "./policies";

  const db = currentRoute.database; // constant, because switching databases recreates the view

  // The periodic server jobs that act on a timestamp in a document's metadata. path is part of the
  // job's API route, and frequencyProperty names the interval between runs in its configuration.
  const TIMED_JOBS = [
    { path: "expiration", frequencyProperty: "DeleteFrequencyInSec", description: "Delete documents when their @expires time has passed" },
    { path: "refresh", frequencyProperty: "RefreshFrequencyInSec", description: "Refresh documents when their @refresh time has passed" },
    {
      path: "data-archival",
      frequencyProperty: "ArchiveFrequencyInSec",
      description: "Archive documents when their @archive-at time has passed",
    },
  ] as const;
  const DEFAULT_SECONDS = 60;
  const PATHS = ["revisions", ...TIMED_JOBS.map((job) => job.path)];

  let policies = $state<Policy[]>([]);
  // jobs holds the form values for each entry of TIMED_JOBS. seconds is the interval between runs.
  let jobs = $state<{ enabled: boolean; seconds: number }[]>([]);
  // stored holds the configuration for each of PATHS as last read from the server, and savedJson the
  // corresponding value of formJson. Both are empty until the form is loaded.
  let stored: any[] = [];
  let savedJson = $state<string[]>([]);
  let busy = $state(false);
  let failure = $state<unknown>(null);

  const formJson = $derived([policies, ...jobs].map((part) => JSON.stringify(part)));
  const changed = $derived(savedJson.some((json, i) => json !== formJson[i]));
  const unconfiguredCollections = $derived(
    Object.keys(currentDatabase.collections).filter(
      (name) => name[0] !== "@" && !policies.some((policy) => policy.collection.toLowerCase() === name.toLowerCase()),
    ),
  );

  async function load() {
    failure = null;
    try {
      stored = await Promise.all(PATHS.map((path) => loadConfiguration(db, path)));
      const [revisionsConfig, ...jobConfigs] = stored;
      policies = toPolicies(revisionsConfig);
      jobs = jobConfigs.map((c, i) => ({
        enabled: c !== null && !c.Disabled,
        seconds: c?.[TIMED_JOBS[i]!.frequencyProperty] ?? DEFAULT_SECONDS,
      }));
      savedJson = [...formJson];
    } catch (e) {
      failure = e;
    }
  }
  void load();
  guardUnsaved(() => changed);

  // save sends only the edited configurations, and refuses to overwrite another user's change.
  async function save() {
    busy = true;
    failure = null;
    try {
      const sentJson = formJson;
      const bodies = [
        toConfiguration(policies),
        ...jobs.map((job, i) => ({ ...stored[i + 1], Disabled: !job.enabled, [TIMED_JOBS[i]!.frequencyProperty]: job.seconds })),
      ];
      for (const [i, path] of PATHS.entries()) {
        if (sentJson[i] === savedJson[i]) continue;
        if (JSON.stringify(await loadConfiguration(db, path)) !== JSON.stringify(stored[i]))
          throw new Error(`The ${path} configuration was changed elsewhere. Reload the page, and make your change again.`);
        await post(databasePath(db, `admin/${path}/config`), { body: bodies[i] });
        stored[i] = await loadConfiguration(db, path);
        savedJson[i] = sentJson[i]!;
      }
      notifySuccess("Saved. Revision limits apply the next time a document changes.");
    } catch (e) {
      failure = e;
    }
    busy = false;
  }

  const addPolicy = (collection: string) =>
    policies.push({ collection, enabled: true, count: null, days: null, purge: false, original: {} });
</script>

<form class="view" onsubmit={(event) => (event.preventDefault(), save())}>
  <div class="toolbar">
    {#if may("admin")}<button class="button primary" disabled={!changed || busy}>Save</button>{:else}<span class="muted">
        Changing these settings requires admin access to {db}.
      </span>{/if}
    {#if changed}<span class="tag warning">Unsaved</span>{/if}
  </div>
  {#if failure}<ErrorMessage error={failure} retry={savedJson.length ? undefined : load} />{/if}
  {#if savedJson.length}
    <fieldset class="body" disabled={!may("admin")}>
      <section>
        <h2>Revisions</h2>
        <p class="muted">
          Earlier versions of documents. With both limits set, a revision is deleted when it exceeds both; with none, all are kept.
        </p>
        <HorizontalScroll card>
          <table class="data-table">
            <thead>
              <tr>
                <th>Collection</th><th>Enabled</th><th>Revisions to keep</th><th>Days to keep</th><th>On document delete</th><th>
                  <span class="visually-hidden">Remove</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {#each policies as policy, i (policy.collection)}
                {const name = $derived(policy.collection || (policies.length > 1 ? "All other collections" : "All collections"))}
                <tr>
                  <td>{name}</td>
                  <td><input type="checkbox" aria-label="Enabled: {name}" bind:checked={policy.enabled} /></td>
                  <td>
                    <input
                      class="input"
                      type="number"
                      min="0"
                      placeholder="no limit"
                      aria-label="Revisions to keep: {name}"
                      disabled={!policy.enabled}
                      bind:value={policy.count}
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
                      disabled={!policy.enabled}
                      bind:value={policy.days}
                    />
                  </td>
                  <td>
                    <select class="input" aria-label="On document delete: {name}" disabled={!policy.enabled} bind:value={policy.purge}>
                      <option value={false}>Keep revisions</option>
                      <option value={true}>Delete revisions</option>
                    </select>
                  </td>
                  <td class="number">
                    {#if policy.collection && may("admin")}
                      <button type="button" class="button ghost" aria-label="Remove {name}" onclick={() => policies.splice(i, 1)}>
                        Remove
                      </button>
                    {/if}
                  </td>
                </tr>
              {/each}
            </tbody>
          </table>
        </HorizontalScroll>
        {#if unconfiguredCollections.length && may("admin")}
          <select
            class="input"
            aria-label="Add a collection"
            value=""
            onchange={(e) => (addPolicy(e.currentTarget.value), (e.currentTarget.value = ""))}
          >
            <option value="">Add a rule for a collection…</option>
            {#each unconfiguredCollections as name (name)}<option>{name}</option>{/each}
          </select>
        {/if}
      </section>
      <section>
        <h2>Expiration, refresh and archival</h2>
        {#each TIMED_JOBS as { path, description }, i (path)}
          <div class="date">
            <label class="checkbox-label"><input type="checkbox" bind:checked={jobs[i]!.enabled} /> {description}</label>
            <label>
              Check every <input class="input" type="number" min="1" required disabled={!jobs[i]!.enabled} bind:value={jobs[i]!.seconds} /> seconds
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
