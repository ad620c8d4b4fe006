<!-- Lists all indexes with their current state. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import Problem from "../../components/Problem.svelte";
  import { del, get, of, post, send } from "../../lib/api";
  import { ago, count, many } from "../../lib/format";
  import { problem } from "../../lib/notices.svelte";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { progressOf, queryOf, TYPES, type IndexStats } from "./indexes";

  const PAUSE_MS = 1000;

  let list = $state.raw<IndexStats[] | null>(null);
  let failure = $state<unknown>(null);
  let chosen = $state<string[]>([]);
  let asking = $state<"delete" | "reset" | "">("");
  const filter = $derived(place.query.filter ?? "");
  const shown = $derived((list ?? []).filter((i) => i.Name.toLowerCase().includes(filter.toLowerCase())));
  const marked = $derived(shown.filter((i) => chosen.includes(i.Name)).map((i) => i.Name));

  async function look() {
    try {
      const { Results } = await get<{ Results: IndexStats[] }>(of(place.database, "indexes/stats"));
      list = Results;
      failure = null;
    } catch (e) {
      failure = e;
    }
  }

  $effect(() => {
    let timer: ReturnType<typeof setTimeout>;
    let over = false;
    const again = async () => {
      if (!document.hidden) await look();
      if (!over) timer = setTimeout(again, PAUSE_MS);
    };
    void again();
    return () => {
      over = true;
      clearTimeout(timer);
    };
  });

  // forEachSelected runs an action on each selected index in turn.
  async function each(act: (name: string) => Promise<unknown>) {
    for (const name of marked) await act(name);
    await look();
  }

  async function tell(path: string, body: object) {
    try {
      await post(of(place.database, path), { body: { IndexNames: marked, ...body } });
      await look();
    } catch (e) {
      problem(e);
    }
  }

  const act = (verb: string, said = verb) =>
    each((name) => post(of(place.database, `admin/indexes/${verb}`), { query: { name } })).catch((e) =>
      problem(e, `Couldn't ${said} the indexes`),
    );

  const remove = () => each((name) => del(of(place.database, "indexes"), { query: { name } }));
  const reset = () => each((name) => send("RESET", of(place.database, "indexes"), { query: { name, mode: "SideBySide" } }));

  const toggle = (name: string) => (chosen = chosen.includes(name) ? chosen.filter((n) => n !== name) : [...chosen, name]);
</script>

<div class="view">
  <div class="bar">
    {#if may("write")}<a class="button main" href={link("index")}><Plus size={15} /> New index</a>{/if}
    {#if marked.length && may("admin")}
      <span class="soft">{many(marked.length, "index", "indexes")} selected</span>
      <button class="button" onclick={() => act("stop", "pause")}>Pause</button>
      <button class="button" onclick={() => act("start", "resume")}>Resume</button>
      <button class="button" onclick={() => act("disable")}>Disable</button>
      <button class="button" onclick={() => act("enable")}>Enable</button>
      <select
        class="input"
        aria-label="Priority"
        onchange={(e) => (tell("indexes/set-priority", { Priority: e.currentTarget.value }), (e.currentTarget.value = ""))}
      >
        <option value="">Priority…</option>
        {#each ["Low", "Normal", "High"] as p (p)}<option>{p}</option>{/each}
      </select>
      <select
        class="input"
        aria-label="Lock"
        onchange={(e) => (tell("indexes/set-lock", { Mode: e.currentTarget.value }), (e.currentTarget.value = ""))}
      >
        <option value="">Lock…</option>
        <option value="Unlock">Unlocked</option>
        <option value="LockedIgnore">Locked</option>
        <option value="LockedError">Locked (error)</option>
      </select>
      <button class="button" onclick={() => (asking = "reset")}>Reset</button>
      <button class="button danger" onclick={() => (asking = "delete")}>Delete</button>
    {/if}
    <input
      class="input push"
      type="search"
      placeholder="Filter by name"
      aria-label="Filter by name"
      value={filter}
      oninput={(e) => setQuery({ filter: e.currentTarget.value })}
    />
  </div>
  {#if failure}<Problem error={failure} />{/if}
  <div class="body tight">
    <table class="plain">
      <thead>
        <tr>
          {#if may("admin")}<th>
              <input
                type="checkbox"
                aria-label="Select all"
                checked={shown.length > 0 && marked.length === shown.length}
                onchange={(e) => (chosen = e.currentTarget.checked ? shown.map((i) => i.Name) : [])}
              />
            </th>{/if}
          <th>Name</th><th>Type</th><th>State</th><th class="number">Entries</th><th class="number">Errors</th><th>Last query</th>
        </tr>
      </thead>
      <tbody>
        {#each shown as i (i.Name)}
          {@const progress = progressOf(i)}
          <tr>
            {#if may("admin")}<td>
                <input type="checkbox" aria-label="Select {i.Name}" checked={chosen.includes(i.Name)} onchange={() => toggle(i.Name)} />
              </td>{/if}
            <td>
              <a href={link("index", { name: i.Name })}><b>{i.Name}</b></a>
              <a class="small" href={link("query", { q: queryOf(i.Name) })}>Query</a>
              {#if i.LockMode !== "Unlock"}<span class="tag">Locked</span>{/if}
              {#if i.Priority !== "Normal"}<span class="tag">{i.Priority} priority</span>{/if}
            </td>
            <td class="soft type">{TYPES[i.Type] ?? i.Type}</td>
            <td class="state">
              {#if i.State === "Error"}<a class="tag bad" href={link("index-errors", { name: i.Name })}>Error</a>
              {:else if i.Status !== "Running"}<span class="tag warn">{i.Status}</span>
              {:else if i.IsStale}
                <span class="tag warn">Stale</span>
                <progress value={progress} aria-label="Indexed"></progress>
                <span class="small">{Math.floor(progress * 100)}%, {count(Math.round(i.MappedPerSecondRate))}/s</span>
              {:else}<span class="tag good">Up to date</span>{/if}
            </td>
            <td class="number">{count(i.EntriesCount)}</td>
            <td class="number">
              {#if i.ErrorsCount}<a class="bad" href={link("index-errors", { name: i.Name })}>{count(i.ErrorsCount)}</a>{:else}0{/if}
            </td>
            <td class="soft when">{i.LastQueryingTime ? ago(i.LastQueryingTime) : "never"}</td>
          </tr>
        {:else}
          {#if list}
            <tr>
              <td colspan="7" class="soft">
                {filter ? "No indexes match the filter." : "No indexes yet. Queries create the auto-indexes they need."}
              </td>
            </tr>
          {/if}
        {/each}
      </tbody>
    </table>
  </div>
</div>

{#if asking}
  <Confirm
    title="{asking === 'delete' ? 'Delete' : 'Reset'} {many(marked.length, 'index', 'indexes')}?"
    act={asking === "delete" ? "Delete" : "Reset"}
    yes={asking === "delete" ? remove : reset}
    close={() => (asking = "")}
  >
    <p>{marked.join(", ")}</p>
    {#if asking === "reset"}<p>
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
    .when {
      white-space: nowrap;
    }
    .when {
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
