<!--
  The layout shared by the ETL, queue sink and replication views: name, connection string, state,
  saving and tabs.
-->
<script lang="ts">
  import { untrack, type Snippet } from "svelte";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { formatCount, formatOwnerReason } from "../../lib/format";
  import { registerShortcuts } from "../../lib/shortcuts";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { navigate, guardUnsaved, link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import NodeBadge from "../cluster/NodeBadge.svelte";
  import LiveIndicator from "../cluster/LiveIndicator.svelte";
  import ConnectionPicker from "../connections/ConnectionPicker.svelte";
  import type { Connection, TestReport } from "../connections/connections";
  import TaskActions from "./TaskActions.svelte";
  import { refreshTaskAlerts } from "./attention.svelte";
  import { apiPath, type Draft } from "./draft.svelte";
  import DefinitionHistory from "./DefinitionHistory.svelte";
  import { TASK_KINDS } from "./kinds";
  import Lag from "./Lag.svelte";
  import Remarks from "./Remarks.svelte";
  import { withHealth, type Row, type TaskList } from "./tasks";

  let {
    draft,
    tabs,
    savedTabs = {},
    check,
    onConnectionSelected,
    onSaveError,
    panel,
  }: {
    draft: Draft;
    tabs: Record<string, string>; // tab titles, by the value of the URL parameter "tab"
    savedTabs?: Record<string, string>; // the tabs that appear only once the task is saved
    check?: () => Promise<TestReport[]>; // replaces the connection string test with a more thorough one
    onConnectionSelected?: (connection: Connection) => void;
    onSaveError?: (e: unknown) => void; // called when the server rejects a save
    // panel renders the content of a tab. row is the status of the task, and is undefined until the
    // task is saved and its status has arrived.
    panel: Snippet<[tab: string, row: Row | undefined]>;
  } = $props();

  const kind = untrack(() => TASK_KINDS[draft.kind]!);
  const polled = new PolledResource<TaskList>(apiPath("tasks/status"), undefined, 1000);

  let failure = $state.raw<unknown>(null);
  let busy = $state(false);
  let form: HTMLFormElement;

  const row = $derived(withHealth(polled.value?.Tasks.filter((t) => t.Kind === draft.kind && t.Name === draft.name) ?? [])[0]);
  const tabTitles = $derived<Record<string, string>>(
    draft.id ? { ...tabs, ...savedTabs, ...(may("admin") && { history: "History" }) } : tabs,
  );
  const tab = $derived(Object.keys(tabTitles).find((key) => key === currentRoute.query.tab) ?? Object.keys(tabTitles)[0]!);
  // A new task can be saved at any time. An existing task needs a change, and its status must have
  // arrived, because Draft.save takes the paused state and the preferred node from the status.
  const canSave = $derived(!busy && (draft.id ? draft.isChanged && polled.value !== null : true));

  // When the task starts or stops needing attention, update the badge in the menu without waiting
  // for its next poll.
  const urgency = $derived(row?.urgency);
  $effect(() => {
    if (urgency !== undefined) untrack(refreshTaskAlerts);
  });

  guardUnsaved(() => may("admin") && draft.isChanged);
  $effect(() =>
    may("admin") ? registerShortcuts({ keys: "mod+s", description: "Save the task", run: () => form.requestSubmit() }) : undefined,
  );

  async function save() {
    if (!canSave) return;
    busy = true;
    failure = null;
    try {
      await draft.save(row?.task);
      notifySuccess(`${draft.name} saved.`);
      // Put the saved name into the URL, unless the user has left the view during the save.
      if (currentRoute.view === kind.view) setQuery({ type: draft.kind, name: draft.name });
      await polled.refresh();
    } catch (e) {
      failure = e;
      onSaveError?.(e);
    }
    busy = false;
  }

  // leave returns to the task list after the task was deleted, without asking about unsaved
  // changes.
  function leave() {
    guardUnsaved(undefined);
    navigate(link("tasks"));
  }
</script>

<div class="view">
  <div class="toolbar">
    <span class="path">
      <a href={link("tasks")}>Tasks</a> <span class="muted">/</span>
      <b>{draft.name || "New task"}</b> <span class="muted">{kind.title}</span>
    </span>
    {#if row}<span class="tag {row.tone}" role="status">{row.state}</span>{/if}
    <span class="ml-auto"></span>
    {#if row}
      {#if row.task.Owner}<span class="muted" title={formatOwnerReason(row.task.Why)}>Owner <NodeBadge tag={row.task.Owner} /></span>{/if}
      {#if row.task.Lag}<div class="lag"><Lag lag={row.task.Lag} now={polled.receivedAt} /></div>{/if}
      <LiveIndicator {polled} />
    {/if}
    {#if may("admin")}
      {#if row}<TaskActions task={row.task} onChange={polled.refresh} onDeleted={leave} />{/if}
      <button class="button primary" form="task" disabled={!canSave}>Save</button>
    {:else}<span class="tag">Read-only</span>{/if}
  </div>
  <div class="toolbar">
    <form id="task" aria-busy={busy} bind:this={form} onsubmit={(e) => (e.preventDefault(), save())}>
      <label class="checkbox-label">
        <span class="muted">Name</span>
        <input class="input" required pattern=".*\S.*" autocomplete="off" readonly={!may("admin")} bind:value={draft.current.Name} />
      </label>
    </form>
    {#if kind.connection && may("admin")}
      <ConnectionPicker
        type={kind.connection}
        taskType={draft.kind}
        form="task"
        bind:name={draft.current.ConnectionStringName}
        {check}
        onSelect={onConnectionSelected}
      />
    {:else if row?.task.Target}
      <span class="path"><span class="muted">Connection string</span> {row.task.ConnectionString} ({row.task.Target.Driver})</span>
    {/if}
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  {#if polled.value && !polled.value.HasLeader}
    <p class="alert-banner" role="alert">This node has no contact with a leader. It runs no tasks, and can't save changes until it has.</p>
  {:else if row?.urgency === 2}<div class="alert-banner"><Remarks {row} now={polled.receivedAt} /></div>{/if}
  {#if Object.keys(tabTitles).length > 1}
    <div role="tablist" aria-label="Parts of the task">
      {#each Object.entries(tabTitles) as [key, title] (key)}
        <button role="tab" aria-selected={key === tab} onclick={() => setQuery({ tab: key })}>
          {title}{#if key === "dead-letters" && row?.deadLetters}{" "}<span class="tag warning">{formatCount(row.deadLetters)}</span>{/if}
        </button>
      {/each}
    </div>
  {/if}
  <div class="body no-padding" role="tabpanel" aria-label={tabTitles[tab]}>
    {#if tab === "history"}<DefinitionHistory {draft} />{/if}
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
  .alert-banner {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0 14px;
    padding: 8px 16px;
    background: var(--error-bg);
    color: var(--error);
  }
  [role="tablist"] {
    display: flex;
    flex: none;
    flex-wrap: wrap;
    padding: 0 6px;
    border-bottom: 1px solid var(--border);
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
