<!--
  The layout shared by the ETL, queue sink and replication views: name, connection string, state,
  saving and tabs.
-->
<script lang="ts">
  import { untrack, type Snippet } from "svelte";

  import Problem from "../../components/Problem.svelte";
  import { count } from "../../lib/format";
  import { shortcuts } from "../../lib/keys";
  import { done } from "../../lib/notices.svelte";
  import { Polled } from "../../lib/polled.svelte";
  import { go, guard, link, place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Letter from "../cluster/Letter.svelte";
  import Live from "../cluster/Live.svelte";
  import Choose from "../connections/Choose.svelte";
  import type { Connection, Report } from "../connections/connections";
  import Actions from "./Actions.svelte";
  import { recount } from "./attention.svelte";
  import { route, type Draft } from "./draft.svelte";
  import History from "./History.svelte";
  import { KINDS } from "./kinds";
  import Lag from "./Lag.svelte";
  import Remarks from "./Remarks.svelte";
  import { withStandings, type Row, type TaskList } from "./tasks";

  let {
    draft,
    tabs,
    savedTabs = {},
    check,
    chosen,
    refused,
    panel,
  }: {
    draft: Draft;
    tabs: Record<string, string>; // tab titles, by key
    savedTabs?: Record<string, string>; // the tabs that appear only once the task is saved
    check?: () => Promise<Report[]>; // replaces the connection string test with a more thorough one
    chosen?: (connection: Connection) => void;
    refused?: (e: unknown) => void; // called when the server rejects a save
    panel: Snippet<[tab: string, row: Row | undefined]>;
  } = $props();

  const kind = untrack(() => KINDS[draft.kind]!);
  const list = new Polled<TaskList>(route("tasks/status"), undefined, 1000);

  let failure = $state.raw<unknown>(null);
  let busy = $state(false);
  let form: HTMLFormElement;

  const row = $derived(withStandings(list.value?.Tasks.filter((t) => t.Kind === draft.kind && t.Name === draft.name) ?? [])[0]);
  const titles = $derived<Record<string, string>>(draft.id ? { ...tabs, ...savedTabs, ...(may("admin") && { history: "History" }) } : tabs);
  const tab = $derived(Object.keys(titles).find((key) => key === place.query.tab) ?? Object.keys(titles)[0]!);
  const ready = $derived(!busy && (draft.id ? draft.isChanged && list.value !== null : true));

  const urgency = $derived(row?.urgency);
  $effect(() => {
    if (urgency !== undefined) untrack(recount);
  });

  guard(() => may("admin") && draft.isChanged);
  $effect(() => (may("admin") ? shortcuts({ keys: "mod+s", does: "Save the task", run: () => form.requestSubmit() }) : undefined));

  async function save() {
    if (!ready) return;
    busy = true;
    failure = null;
    try {
      await draft.save(row?.task);
      done(`${draft.name} saved.`);
      if (place.view === kind.view) setQuery({ type: draft.kind, name: draft.name });
      await list.refresh();
    } catch (e) {
      failure = e;
      refused?.(e);
    }
    busy = false;
  }

  function leave() {
    guard(undefined);
    go(link("tasks"));
  }
</script>

<div class="view">
  <div class="bar">
    <span class="path">
      <a href={link("tasks")}>Tasks</a> <span class="soft">/</span>
      <b>{draft.name || "New task"}</b> <span class="soft">{kind.title}</span>
    </span>
    {#if row}<span class="tag {row.tone}" role="status">{row.state}</span>{/if}
    <span class="push"></span>
    {#if row}
      {#if row.task.Owner}<span class="soft" title={row.task.Why}>Owner <Letter tag={row.task.Owner} /></span>{/if}
      {#if row.task.Lag}<div class="lag"><Lag lag={row.task.Lag} now={list.seenAt} /></div>{/if}
      <Live of={list} />
    {/if}
    {#if may("admin")}
      {#if row}<Actions task={row.task} changed={list.refresh} deleted={leave} />{/if}
      <button class="button main" form="task" disabled={!ready}>Save</button>
    {:else}<span class="tag">Read-only</span>{/if}
  </div>
  <div class="bar">
    <form id="task" aria-busy={busy} bind:this={form} onsubmit={(e) => (e.preventDefault(), save())}>
      <label class="check">
        <span class="soft">Name</span>
        <input class="input" required pattern=".*\S.*" autocomplete="off" readonly={!may("admin")} bind:value={draft.now.Name} />
      </label>
    </form>
    {#if kind.connection && may("admin")}
      <Choose type={kind.connection} taskType={draft.kind} form="task" bind:name={draft.now.ConnectionStringName} {check} {chosen} />
    {:else if row?.task.Target}
      <span class="path"><span class="soft">Connection string</span> {row.task.ConnectionString} ({row.task.Target.Driver})</span>
    {/if}
  </div>
  {#if failure}<Problem error={failure} />{/if}
  {#if list.value && !list.value.HasLeader}
    <p class="trouble" role="alert">This node has no contact with a leader. It runs no tasks, and can't save changes until it has.</p>
  {:else if row?.urgency === 2}<div class="trouble"><Remarks {row} now={list.seenAt} /></div>{/if}
  {#if Object.keys(titles).length > 1}
    <div role="tablist" aria-label="Parts of the task">
      {#each Object.entries(titles) as [key, title] (key)}
        <button role="tab" aria-selected={key === tab} onclick={() => setQuery({ tab: key })}>
          {title}{#if key === "dead-letters" && row?.deadLetters}{" "}<span class="tag warn">{count(row.deadLetters)}</span>{/if}
        </button>
      {/each}
    </div>
  {/if}
  <div class="body tight" role="tabpanel" aria-label={titles[tab]}>
    {#if tab === "history"}<History {draft} />{/if}
    {@render panel(tab, row)}
  </div>
</div>

<style>
  .path {
    min-width: 0;
    overflow-wrap: anywhere;
  }
  .path a {
    text-decoration: underline;
  }
  .lag {
    display: flex;
    align-items: baseline;
    gap: 6px;
    margin-right: 6px;
    font-variant-numeric: tabular-nums;
  }
  form {
    margin-right: 8px;
  }
  .trouble {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0 14px;
    padding: 8px 16px;
    background: var(--bad-back);
    color: var(--bad);
  }
  [role="tablist"] {
    display: flex;
    flex: none;
    flex-wrap: wrap;
    padding: 0 6px;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  /* On a phone, the toolbars scroll away with the content. */
  @media (max-width: 760px) {
    .view {
      overflow-y: auto;
    }
    .body {
      flex: none;
    }
  }
</style>
