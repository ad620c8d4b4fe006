<!--
  The storage report: disk usage as a treemap and a table. The usage is divided into a tree of
  parts, such as databases, indexes and tables (see parts.ts). Clicking a part drills down into it.
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, isAborted, databasePath } from "../../lib/api";
  import { formatBytes, formatCount, pluralize, formatTime } from "../../lib/format";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { server } from "../../lib/state.svelte";
  import { environmentPart, KIND_LABELS, groupParts, type EnvironmentReport, type StoragePart } from "./parts";
  import TreeMap from "./TreeMap.svelte";

  // Reader is a request or a snapshot that has been reading one state of a database for a long
  // time. HeldBytes is the size of the journals that are retained for it.
  interface Reader {
    database: string;
    Request: string;
    Since: string;
    HeldBytes: number;
  }

  interface Usage {
    Count: number;
    SizeInBytes: number;
  }

  // The number and size of the revisions that were kept from conflicts, by database name.
  const conflictRevisions = $state<Record<string, Usage | undefined>>({});
  let databases = $state.raw<StoragePart[] | null>(null);
  let readers = $state.raw<Reader[]>([]); // readers that keep journals from being deleted
  let failure = $state<unknown>(null);
  let refreshCount = $state(0);

  // databaseNames holds the databases to report on, one per line. It is a string, not an array, so
  // that it compares as unchanged when server.databases is polled, and the report is not reloaded.
  const databaseNames = $derived(currentRoute.database || (server.databases ?? []).flatMap((d) => (d.Disabled ? [] : d.Name)).join("\n"));
  // If `measured` is set, the server reads every page to find out how full the pages are.
  const measured = $derived(currentRoute.query.measured === "true");

  async function loadReport(name: string, details: boolean, signal: AbortSignal): Promise<StoragePart> {
    const { Results, ConflictRevisions } = await get<{ Results: EnvironmentReport[]; ConflictRevisions?: Usage }>(
      databasePath(name, "debug/storage/report"),
      { query: { details }, signal },
    );
    conflictRevisions[name] = ConflictRevisions;
    return groupParts(name, name, "all", Results.map(environmentPart));
  }

  // Only administrators of a database can list its readers.
  const adminDatabaseNames = $derived(
    databaseNames
      .split("\n")
      .filter((name) => may("admin", name))
      .join("\n"),
  );

  async function loadReaders(database: string, signal: AbortSignal): Promise<Reader[]> {
    const { Readers } = await get<{ Readers: Omit<Reader, "database">[] }>(databasePath(database, "debug/txinfo"), { signal });
    return Readers.map((r) => ({ ...r, database }));
  }

  $effect(() => {
    void refreshCount;
    if (!databaseNames) return;
    const controller = new AbortController();
    const list = databaseNames.split("\n");
    Promise.all([
      Promise.all(list.map((name) => loadReport(name, measured, controller.signal))),
      Promise.all(
        adminDatabaseNames
          .split("\n")
          .filter(Boolean)
          .map((name) => loadReaders(name, controller.signal)),
      ),
    ]).then(
      ([parts, readerLists]) => {
        databases = parts;
        readers = readerLists.flat().filter((r) => r.HeldBytes > 0);
        failure = null;
      },
      (e) => isAborted(e) || (failure = e),
    );
    return () => controller.abort();
  });

  // The URL parameter "in" holds the names of the parts that lead from root down to the displayed
  // part, one per line. root is the current database, or else a part that groups all databases.
  const path = $derived((currentRoute.query.in ?? "").split("\n").filter(Boolean));
  const root = $derived(databases && (currentRoute.database ? databases[0]! : groupParts("", "All databases", "all", databases)));
  const breadcrumbs = $derived.by(() => {
    const list = root ? [root] : [];
    for (const name of path) {
      const next = list.at(-1)?.children?.find((p) => p.name === name);
      if (!next) break; // the part no longer exists
      list.push(next);
    }
    return list;
  });
  const conflictUsage = $derived(conflictRevisions[currentRoute.database || path[0] || ""]);
  const part = $derived(breadcrumbs.at(-1));

  // linkTo returns the URL of the part at the path `names`, starting at the displayed part.
  const linkTo = (...names: string[]) =>
    link("storage", { ...currentRoute.query, in: [...path.slice(0, breadcrumbs.length - 1), ...names].join("\n") });
</script>

<div class="view">
  <div class="toolbar">
    <nav aria-label="Path">
      {#each breadcrumbs as p, i (i)}
        {#if i > 0}<span class="muted">/</span>{/if}
        {#if i < breadcrumbs.length - 1}
          <a href={link("storage", { ...currentRoute.query, in: path.slice(0, i).join("\n") })}>{p.title}</a>
        {:else}<b>{p.title}</b> <span class="muted">{formatBytes(p.size)}</span>{/if}
      {/each}
    </nav>
    {#if conflictUsage?.Count}<span class="tag">
        {pluralize(conflictUsage.Count, "conflict revision")}, {formatBytes(conflictUsage.SizeInBytes)}
      </span>{/if}
    <label class="checkbox-label ml-auto" title="Reads every page, which can take a while">
      <input type="checkbox" checked={measured} onchange={(e) => setQuery({ measured: e.currentTarget.checked })} /> Measure page usage
    </label>
    <button class="button" onclick={() => refreshCount++}>Refresh</button>
  </div>
  {#if failure}<ErrorMessage error={failure} retry={() => refreshCount++} />{/if}
  {#if part}
    {#if part.children}<div class="map"><TreeMap {part} {linkTo} /></div>{/if}
    <div class="body no-padding">
      <table class="data-table">
        <thead>
          <tr>
            <th>Name</th><th>Type</th><th class="number">Entries</th><th class="number">Pages</th>
            {#if measured}<th class="number">Used</th>{/if}
            <th class="number">Size</th><th class="percent-bar"><span class="visually-hidden">Share</span></th>
          </tr>
        </thead>
        <tbody>
          {#each part.children ?? [part] as p (p.name)}
            <tr>
              <td>
                {#if p.children}<a href={linkTo(p.name)}>{p.title}</a>{:else}{p.title}{/if}
              </td>
              <td class="muted">{KIND_LABELS[p.kind]}</td>
              <td class="number">{p.entries === undefined ? "" : formatCount(p.entries)}</td>
              <td class="number">{p.pages ? formatCount(p.pages) : ""}</td>
              {#if measured}<td class="number">{p.usedFraction === undefined ? "" : `${Math.round(p.usedFraction * 100)}%`}</td>{/if}
              <td class="number">{formatBytes(p.size)}</td>
              <td class="percent-bar"><i style:width="{(100 * p.size) / (part.size || 1)}%"></i></td>
            </tr>
          {/each}
        </tbody>
      </table>
      {#if readers.length}
        <h2>Clients that hold back disk space</h2>
        <table class="data-table">
          <thead>
            <tr>
              {#if !currentRoute.database}<th>Database</th>{/if}
              <th>Request</th><th>Since</th><th class="number" title="Journals of newer writes, before compression">Held back</th>
            </tr>
          </thead>
          <tbody>
            {#each readers as r, i (i)}
              <tr>
                {#if !currentRoute.database}<td>{r.database}</td>{/if}
                <td>{r.Request}</td>
                <td>{formatTime(r.Since)}</td>
                <td class="number">{formatBytes(r.HeldBytes)}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      {/if}
    </div>
  {/if}
</div>

<style>
  nav {
    display: flex;
    flex-wrap: wrap;
    gap: 6px;
  }
  .map {
    flex: 0 0 46%;
    min-height: 0;
    padding: 8px 16px;
  }
</style>
