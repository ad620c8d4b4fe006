<!-- Lists all databases with their statistics. On an empty server, it offers the first steps. -->
<script lang="ts">
  import Lock from "@lucide/svelte/icons/lock";
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import { del, get, errorMessage, databasePath, post, put } from "../../lib/api";
  import { formatBytes, formatCount, pluralize } from "../../lib/format";
  import { notifySuccess, waitForOperation, notifyError } from "../../lib/notifications.svelte";
  import { navigate, link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { isPlayground, may } from "../../lib/session.svelte";
  import { isOpen, isRestoring, refreshDatabases, server, type Database, type DatabaseStats } from "../../lib/state.svelte";
  import BackupStatusLink from "../backups/BackupStatusLink.svelte";
  import RemainingReplicas from "./RemainingReplicas.svelte";
  import ConsistencyTag from "./ConsistencyTag.svelte";
  import NewDatabase from "./NewDatabase.svelte";
  import SingleReplicaTag from "./SingleReplicaTag.svelte";
  import { countNodes, defaultReplicas } from "./replicas";

  const POLL_MS = 3000;

  let creating = $state(false); // the NewDatabase dialog is open
  let busy = $state(false); // a sample database is being created
  let deleting = $state(""); // the name of the database to delete, once the user confirms
  // The statistics of each database, or the message of the error that prevented loading them.
  let statsByName = $state<Record<string, DatabaseStats | string>>({});

  const mayCreateAndDelete = $derived(may("operator") || isPlayground());
  const filter = $derived(currentRoute.query.filter ?? "");
  const databases = $derived((server.databases ?? []).filter((database) => database.Name.toLowerCase().includes(filter.toLowerCase())));
  // The names of the listed databases that serve requests. They are joined into one string, so that
  // the effect below restarts only if the names change, and not whenever the list is reloaded.
  const openNames = $derived(
    databases
      .filter(isOpen)
      .map((database) => database.Name)
      .join("\n"),
  );

  $effect(() => {
    const open = openNames.split("\n").filter(Boolean);
    let timer: ReturnType<typeof setTimeout>;
    let stopped = false;
    async function load() {
      for (const name of open) {
        await loadStats(name).catch((e) => (statsByName[name] = errorMessage(e)));
        if (stopped) return;
      }
      timer = setTimeout(load, POLL_MS);
    }
    void load();
    return () => {
      stopped = true;
      clearTimeout(timer);
    };
  });

  const loadStats = async (name: string) => (statsByName[name] = await get<DatabaseStats>(databasePath(name, "stats")));

  // createSampleDatabase creates a database with the sample data and opens it.
  async function createSampleDatabase() {
    busy = true;
    try {
      let name = "Northwind";
      for (let i = 2; server.databases?.some((database) => database.Name === name); i++) name = `Northwind${i}`;
      const replicationFactor = defaultReplicas(await countNodes());
      await put("admin/databases", { query: { name, replicationFactor }, body: { DatabaseName: name } });
      await post(databasePath(name, "studio/sample-data"));
      await refreshDatabases();
      navigate(link("documents", {}, name));
    } catch (e) {
      notifyError(e, "Couldn't create the sample database");
    }
    busy = false;
  }

  async function toggleDisabled(database: Database) {
    try {
      await post(`admin/databases/${database.Disabled ? "enable" : "disable"}`, { body: { DatabaseNames: [database.Name] } });
      await refreshDatabases();
    } catch (e) {
      notifyError(e, database.Disabled ? "Couldn't enable the database" : "Couldn't disable the database");
    }
  }

  const formatSize = (stats: DatabaseStats) => formatBytes(stats.SizeOnDisk.SizeInBytes);

  async function compact(database: Database) {
    try {
      const before = await loadStats(database.Name);
      const { OperationId } = await post("admin/compact", { body: { DatabaseName: database.Name, Documents: true } });
      await waitForOperation("", OperationId);
      // The sizes come from the statistics, which include the indexes. The operation's result does
      // not include them.
      const after = await loadStats(database.Name);
      notifySuccess(`${database.Name} compacted from ${formatSize(before)} to ${formatSize(after)}.`);
    } catch (e) {
      notifyError(e, `Compaction of ${database.Name}`);
    }
  }

  async function remove() {
    await del("admin/databases", { body: { DatabaseNames: [deleting], HardDelete: true } });
    await refreshDatabases();
  }
</script>

{#if server.databases?.length === 0 && !mayCreateAndDelete}
  <section class="empty-state">
    <h2>No databases for you yet</h2>
    <p class="muted">Ask an operator for access to a database.</p>
  </section>
{:else if server.databases?.length === 0}
  <section class="empty-state">
    <h2>No databases yet</h2>
    <p class="muted">Create a database, or explore Rookery with a sample store of about 1,000 documents.</p>
    <p>
      <button class="button primary" onclick={() => (creating = true)}>Create database</button>
      <button class="button" disabled={busy} onclick={createSampleDatabase}>Use sample data</button>
      {#if may("operator")}<a class="button" href={link("restore")}>Restore from a backup</a>{/if}
    </p>
  </section>
{:else if server.databases}
  <div class="view">
    <div class="toolbar">
      {#if mayCreateAndDelete}<button class="button primary" onclick={() => (creating = true)}><Plus size={15} /> New database</button>
        <button class="button" disabled={busy} onclick={createSampleDatabase}>New sample database</button>
        {#if may("operator")}<a class="button" href={link("restore")}>Restore from a backup</a>{/if}{/if}
      <input
        class="input ml-auto"
        type="search"
        placeholder="Filter by name"
        aria-label="Filter by name"
        value={filter}
        oninput={(e) => setQuery({ filter: e.currentTarget.value })}
      />
    </div>
    <div class="body no-padding">
      <table class="data-table">
        <thead>
          <tr>
            <th>Name</th><th>Consistency</th><th>State</th><th class="number">Documents</th><th>Indexes</th><th class="number">
              On disk
            </th>{#if !isPlayground()}<th>Backup</th>{/if}<th>
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {#each databases as database (database.Name)}
            {const stats = $derived(statsByName[database.Name])}
            <tr>
              <td>
                <div class="database">
                  {#if !isOpen(database)}<b>{database.Name}</b>{:else}<a href={link("documents", {}, database.Name)}>
                      <b>{database.Name}</b>
                    </a>{/if}
                  {#if database.IsEncrypted}<span title="Encrypted"><Lock size={13} aria-label="Encrypted" /></span>{/if}
                  {#if !database.SurvivesNodeLoss && !isPlayground() && !isRestoring(database)}<SingleReplicaTag
                      members={database.NodesTopology.Members}
                    />{/if}
                </div>
              </td>
              <td><ConsistencyTag mode={database.ConsistencyMode} /></td>
              {#if isRestoring(database)}
                <td><span class="tag warning">Restoring</span></td>
                <td colspan="3">
                  {#if may("operator")}<a href={link("operations")}>View progress</a>{/if}
                </td>
              {:else if database.Disabled}
                <td><span class="tag">Disabled</span></td>
                <td colspan="3"></td>
              {:else if typeof stats === "string"}
                <td><span class="tag error">Error</span></td>
                <td colspan="3" class="error">{stats}</td>
              {:else if stats}
                {const staleCount = $derived(stats.Indexes.filter((i) => i.IsStale).length)}
                {const erroredCount = $derived(stats.Indexes.filter((i) => i.State === "Error").length)}
                <td>
                  <span class="tag success">Online</span>
                  {#if database.RestoredFrom?.TasksOff}<a
                      class="tag warning"
                      href={link("tasks", {}, database.Name)}
                      title="Restored from a backup"
                    >
                      Tasks off
                    </a>{/if}
                </td>
                <td class="number">{formatCount(stats.CountOfDocuments)}</td>
                <td>
                  {formatCount(stats.CountOfIndexes)}
                  {#if staleCount}<span class="tag warning">{staleCount} stale</span>{/if}
                  {#if erroredCount}<span class="tag error">{erroredCount} errored</span>{/if}
                </td>
                <td class="number">{formatSize(stats)}</td>
              {:else}
                <td colspan="4" class="muted">…</td>
              {/if}
              {#if !isPlayground()}<td>
                  {#if !isRestoring(database)}<BackupStatusLink {database} />{/if}
                </td>{/if}
              <td class="actions">
                {#if may("operator") && !isRestoring(database)}<button
                    class="button ghost"
                    disabled={database.Disabled}
                    onclick={() => compact(database)}
                  >
                    Compact
                  </button>
                  <button class="button ghost" onclick={() => toggleDisabled(database)}>
                    {database.Disabled ? "Enable" : "Disable"}
                  </button>{/if}
                {#if mayCreateAndDelete && !isRestoring(database)}
                  <button class="button ghost danger" disabled={database.LockMode !== "Unlock"} onclick={() => (deleting = database.Name)}>
                    Delete
                  </button>{/if}
              </td>
            </tr>
          {:else}
            <tr><td colspan="8" class="muted">No databases match “{filter}”.</td></tr>
          {/each}
        </tbody>
      </table>
    </div>
  </div>
{/if}

{#if creating}<NewDatabase close={() => (creating = false)} />{/if}
{#if deleting}
  {const stats = $derived(statsByName[deleting])}
  <Confirm
    title="Delete {deleting}?"
    confirmLabel="Delete database"
    confirmText={deleting}
    onConfirm={remove}
    close={() => (deleting = "")}
  >
    <p>
      This permanently deletes the database{typeof stats === "object" ? ` and its ${pluralize(stats.CountOfDocuments, "document")}` : ""}.
      You can recover it only from an export or a backup.
    </p>
    {#if may("operator")}<RemainingReplicas database={deleting} />{/if}
  </Confirm>
{/if}

<style>
  .database {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 2px 6px;
  }
  .empty-state {
    display: grid;
    gap: 14px;
    max-width: 600px;
    padding: 12vh 32px;
  }
  .empty-state h2 {
    font-size: 24px;
  }
  .empty-state p:last-child:has(.button) {
    display: flex;
    flex-wrap: wrap;
    gap: 6px;
  }
  .empty-state a {
    text-decoration: none;
  }
  .actions {
    text-align: right;
    white-space: nowrap;
  }
</style>
