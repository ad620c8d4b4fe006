<!-- Lists all indexes with their current state. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { del, get, databasePath, post, send } from "../../lib/api";
  import { formatAgo, formatCount, pluralize } from "../../lib/format";
  import { notifyError } from "../../lib/notifications.svelte";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { indexProgress, indexQuery, INDEX_TYPE_LABELS, type IndexStats } from "./indexes";

  const POLL_MS = 1000;

  let indexes = $state.raw<IndexStats[] | null>(null);
  let failure = $state<unknown>(null);
  let selected = $state<string[]>([]);
  let dialog = $state<"delete" | "reset" | "">("");
  const filter = $derived(currentRoute.query.filter ?? "");
  const visibleIndexes = $derived((indexes ?? []).filter((index) => index.Name.toLowerCase().includes(filter.toLowerCase())));
  // visibleSelected holds the names of the indexes that are checked and match the filter. All
  // actions apply to these, so a checked index that the filter hides is not affected.
  const visibleSelected = $derived(visibleIndexes.filter((index) => selected.includes(index.Name)).map((index) => index.Name));

  async function load() {
    try {
      const { Results } = await get<{ Results: IndexStats[] }>(databasePath(currentRoute.database, "indexes/stats"));
      indexes = Results;
      failure = null;
    } catch (e) {
      failure = e;
    }
  }

  $effect(() => {
    let timer: ReturnType<typeof setTimeout>;
    let stopped = false;
    const poll = async () => {
      if (!document.hidden) await load();
      if (!stopped) timer = setTimeout(poll, POLL_MS);
    };
    void poll();
    return () => {
      stopped = true;
      clearTimeout(timer);
    };
  });

  // forEachSelected runs an action on each index of visibleSelected in turn, and then reloads the
  // list.
  async function forEachSelected(action: (name: string) => Promise<unknown>) {
    for (const name of visibleSelected) await action(name);
    await load();
  }

  // updateSelected changes the priority or the lock mode of the selected indexes, in one request.
  async function updateSelected(path: string, body: object) {
    try {
      await post(databasePath(currentRoute.database, path), { body: { IndexNames: visibleSelected, ...body } });
      await load();
    } catch (e) {
      notifyError(e);
    }
  }

  // runCommand posts to admin/indexes/<verb> for each selected index. verbLabel is the word for the
  // command in an error message, such as "pause" for the verb "stop".
  const runCommand = (verb: string, verbLabel = verb) =>
    forEachSelected((name) => post(databasePath(currentRoute.database, `admin/indexes/${verb}`), { query: { name } })).catch((e) =>
      notifyError(e, `Couldn't ${verbLabel} the indexes`),
    );

  const remove = () => forEachSelected((name) => del(databasePath(currentRoute.database, "indexes"), { query: { name } }));
  const reset = () =>
    forEachSelected((name) => send("RESET", databasePath(currentRoute.database, "indexes"), { query: { name, mode: "SideBySide" } }));

  const toggle = (name: string) => (selected = selected.includes(name) ? selected.filter((n) => n !== name) : [...selected, name]);
</script>

<div class="view">
  <div class="toolbar">
    {#if may("write")}<a class="button primary" href={link("index")}><Plus size={15} /> New index</a>{/if}
    {#if visibleSelected.length && may("admin")}
      <span class="muted">{pluralize(visibleSelected.length, "index", "indexes")} selected</span>
      <button class="button" onclick={() => runCommand("stop", "pause")}>Pause</button>
      <button class="button" onclick={() => runCommand("start", "resume")}>Resume</button>
      <button class="button" onclick={() => runCommand("disable")}>Disable</button>
      <button class="button" onclick={() => runCommand("enable")}>Enable</button>
      <select
        class="input"
        aria-label="Priority"
        onchange={(e) => (updateSelected("indexes/set-priority", { Priority: e.currentTarget.value }), (e.currentTarget.value = ""))}
      >
        <option value="">Priority…</option>
        {#each ["Low", "Normal", "High"] as p (p)}<option>{p}</option>{/each}
      </select>
      <select
        class="input"
        aria-label="Lock"
        onchange={(e) => (updateSelected("indexes/set-lock", { Mode: e.currentTarget.value }), (e.currentTarget.value = ""))}
      >
        <option value="">Lock…</option>
        <option value="Unlock">Unlocked</option>
        <option value="LockedIgnore">Locked</option>
        <option value="LockedError">Locked (error)</option>
      </select>
      <button class="button" onclick={() => (dialog = "reset")}>Reset</button>
      <button class="button danger" onclick={() => (dialog = "delete")}>Delete</button>
    {/if}
    <input
      class="input ml-auto"
      type="search"
      placeholder="Filter by name"
      aria-label="Filter by name"
      value={filter}
      oninput={(e) => setQuery({ filter: e.currentTarget.value })}
    />
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body no-padding">
    <table class="data-table">
      <thead>
        <tr>
          {#if may("admin")}<th>
              <input
                type="checkbox"
                aria-label="Select all"
                checked={visibleIndexes.length > 0 && visibleSelected.length === visibleIndexes.length}
                onchange={(e) => (selected = e.currentTarget.checked ? visibleIndexes.map((index) => index.Name) : [])}
              />
            </th>{/if}
          <th>Name</th><th>Type</th><th>State</th><th class="number">Entries</th><th class="number">Errors</th><th>Last query</th>
        </tr>
      </thead>
      <tbody>
        {#each visibleIndexes as index (index.Name)}
          {const progress = $derived(indexProgress(index))}
          <tr>
            {#if may("admin")}<td>
                <input
                  type="checkbox"
                  aria-label="Select {index.Name}"
                  checked={selected.includes(index.Name)}
                  onchange={() => toggle(index.Name)}
                />
              </td>{/if}
            <td>
              <a href={link("index", { name: index.Name })}><b>{index.Name}</b></a>
              <a class="small" href={link("query", { q: indexQuery(index.Name) })}>Query</a>
              {#if index.LockMode !== "Unlock"}<span class="tag">Locked</span>{/if}
              {#if index.Priority !== "Normal"}<span class="tag">{index.Priority} priority</span>{/if}
            </td>
            <td class="muted type">{INDEX_TYPE_LABELS[index.Type] ?? index.Type}</td>
            <td class="state">
              {#if index.State === "Error"}<a class="tag error" href={link("index-errors", { name: index.Name })}>Error</a>
              {:else if index.Status !== "Running"}<span class="tag warning">{index.Status}</span>
              {:else if index.IsStale}
                <span class="tag warning">Stale</span>
                <progress value={progress} aria-label="Indexed"></progress>
                <span class="small">{Math.floor(progress * 100)}%, {formatCount(Math.round(index.MappedPerSecondRate))}/s</span>
              {:else}<span class="tag success">Up to date</span>{/if}
            </td>
            <td class="number">{formatCount(index.EntriesCount)}</td>
            <td class="number">
              {#if index.ErrorsCount}<a class="error" href={link("index-errors", { name: index.Name })}>
                  {formatCount(index.ErrorsCount)}
                </a>{:else}0{/if}
            </td>
            <td class="muted timestamp">{index.LastQueryingTime ? formatAgo(index.LastQueryingTime) : "never"}</td>
          </tr>
        {:else}
          {#if indexes}
            <tr>
              <td colspan="7" class="muted">
                {filter ? "No indexes match the filter." : "No indexes yet. Queries create the auto-indexes they need."}
              </td>
            </tr>
          {/if}
        {/each}
      </tbody>
    </table>
  </div>
</div>

{#if dialog}
  <Confirm
    title="{dialog === 'delete' ? 'Delete' : 'Reset'} {pluralize(visibleSelected.length, 'index', 'indexes')}?"
    confirmLabel={dialog === "delete" ? "Delete" : "Reset"}
    onConfirm={dialog === "delete" ? remove : reset}
    close={() => (dialog = "")}
  >
    <p>{visibleSelected.join(", ")}</p>
    {#if dialog === "reset"}<p>
        Resetting re-indexes all documents. The current version keeps answering queries until the new one is ready.
      </p>{/if}
  </Confirm>
{/if}

<style>
  .state {
    width: 232px;
  }
  /* In a wide window, keep the layout stable while the numbers change. */
  @media (min-width: 1250px) {
    .state {
      min-width: 232px;
    }
    .state,
    .type,
    .timestamp {
      white-space: nowrap;
    }
    .timestamp {
      min-width: 130px;
    }
  }
  progress {
    width: 60px;
    height: 8px;
    vertical-align: middle;
    accent-color: var(--accent);
  }
</style>
