<!--
  The storage report: disk usage as a treemap and a table. Clicking a part drills down into it.
-->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { get, isAborted, of } from "../../lib/api";
  import { bytes, count, many, time } from "../../lib/format";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { server } from "../../lib/state.svelte";
  import { environment, KINDS, whole, type EnvironmentReport, type Part } from "./parts";
  import TreeMap from "./TreeMap.svelte";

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

  const conflicts = $state<Record<string, Usage | undefined>>({}); // by database name
  let databases = $state.raw<Part[] | null>(null);
  let readers = $state.raw<Reader[]>([]); // readers that keep journals from being deleted
  let failure = $state<unknown>(null);
  let asked = $state(0);

  const names = $derived(place.database || (server.databases ?? []).flatMap((d) => (d.Disabled ? [] : d.Name)).join("\n"));
  const measured = $derived(place.query.measured === "true");

  async function read(name: string, details: boolean, signal: AbortSignal): Promise<Part> {
    const { Results, ConflictRevisions } = await get<{ Results: EnvironmentReport[]; ConflictRevisions?: Usage }>(
      of(name, "debug/storage/report"),
      { query: { details }, signal },
    );
    conflicts[name] = ConflictRevisions;
    return whole(name, name, "all", Results.map(environment));
  }

  const administered = $derived(
    names
      .split("\n")
      .filter((name) => may("admin", name))
      .join("\n"),
  ); // only admins of a database can list its readers

  async function readersOf(database: string, signal: AbortSignal): Promise<Reader[]> {
    const { Readers } = await get<{ Readers: Omit<Reader, "database">[] }>(of(database, "debug/txinfo"), { signal });
    return Readers.map((r) => ({ ...r, database }));
  }

  $effect(() => {
    void asked;
    if (!names) return;
    const stop = new AbortController();
    const list = names.split("\n");
    Promise.all([
      Promise.all(list.map((name) => read(name, measured, stop.signal))),
      Promise.all(
        administered
          .split("\n")
          .filter(Boolean)
          .map((name) => readersOf(name, stop.signal)),
      ),
    ]).then(
      ([parts, held]) => {
        databases = parts;
        readers = held.flat().filter((r) => r.HeldBytes > 0);
        failure = null;
      },
      (e) => isAborted(e) || (failure = e),
    );
    return () => stop.abort();
  });

  // The URL holds the path from a database down to the displayed part, one name per line.
  const path = $derived((place.query.in ?? "").split("\n").filter(Boolean));
  const top = $derived(databases && (place.database ? databases[0]! : whole("", "All databases", "all", databases)));
  const way = $derived.by(() => {
    const list = top ? [top] : [];
    for (const name of path) {
      const next = list.at(-1)?.parts?.find((p) => p.name === name);
      if (!next) break; // the part no longer exists
      list.push(next);
    }
    return list;
  });
  const inConflicts = $derived(conflicts[place.database || path[0] || ""]);
  const part = $derived(way.at(-1));

  const to = (...names: string[]) => link("storage", { ...place.query, in: [...path.slice(0, way.length - 1), ...names].join("\n") });
</script>

<div class="view">
  <div class="bar">
    <nav aria-label="Path">
      {#each way as p, i (i)}
        {#if i > 0}<span class="soft">/</span>{/if}
        {#if i < way.length - 1}
          <a href={link("storage", { ...place.query, in: path.slice(0, i).join("\n") })}>{p.title}</a>
        {:else}<b>{p.title}</b> <span class="soft">{bytes(p.size)}</span>{/if}
      {/each}
    </nav>
    {#if inConflicts?.Count}<span class="tag">{many(inConflicts.Count, "conflict revision")}, {bytes(inConflicts.SizeInBytes)}</span>{/if}
    <label class="check push" title="Reads every page, which can take a while">
      <input type="checkbox" checked={measured} onchange={(e) => setQuery({ measured: e.currentTarget.checked })} /> Measure page usage
    </label>
    <button class="button" onclick={() => asked++}>Refresh</button>
  </div>
  {#if failure}<Problem error={failure} retry={() => asked++} />{/if}
  {#if part}
    {#if part.parts}<div class="map"><TreeMap {part} {to} /></div>{/if}
    <div class="body tight">
      <table class="plain">
        <thead>
          <tr>
            <th>Name</th><th>Type</th><th class="number">Entries</th><th class="number">Pages</th>
            {#if measured}<th class="number">Used</th>{/if}
            <th class="number">Size</th><th class="share"><span class="hidden-text">Share</span></th>
          </tr>
        </thead>
        <tbody>
          {#each part.parts ?? [part] as p (p.name)}
            <tr>
              <td>
                {#if p.parts}<a href={to(p.name)}>{p.title}</a>{:else}{p.title}{/if}
              </td>
              <td class="soft">{KINDS[p.kind]}</td>
              <td class="number">{p.entries === undefined ? "" : count(p.entries)}</td>
              <td class="number">{p.pages ? count(p.pages) : ""}</td>
              {#if measured}<td class="number">{p.full === undefined ? "" : `${Math.round(p.full * 100)}%`}</td>{/if}
              <td class="number">{bytes(p.size)}</td>
              <td class="share"><i style:width="{(100 * p.size) / (part.size || 1)}%"></i></td>
            </tr>
          {/each}
        </tbody>
      </table>
      {#if readers.length}
        <h2>Clients that hold back disk space</h2>
        <table class="plain">
          <thead>
            <tr>
              {#if !place.database}<th>Database</th>{/if}
              <th>Request</th><th>Since</th><th class="number" title="Journals of newer writes, before compression">Held back</th>
            </tr>
          </thead>
          <tbody>
            {#each readers as r, i (i)}
              <tr>
                {#if !place.database}<td>{r.database}</td>{/if}
                <td>{r.Request}</td>
                <td>{time(r.Since)}</td>
                <td class="number">{bytes(r.HeldBytes)}</td>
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
