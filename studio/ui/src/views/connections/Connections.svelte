<!--
  The connection strings of a database, with the tasks that use them. A connection string holds the
  address and the credentials of another system.
-->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";
  import { SvelteMap } from "svelte/reactivity";

  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { del } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { apiPath } from "../tasks/draft.svelte";
  import { taskKind, taskLink } from "../tasks/kinds";
  import type { TaskList } from "../tasks/tasks";
  import { TestRun } from "../tasks/test-run.svelte";
  import {
    listConnections,
    findSystem,
    testSavedConnection,
    type Connection,
    type TestReport,
    type ConnectionsResponse,
  } from "./connections";
  import EditConnection from "./EditConnection.svelte";
  import TestReports from "./TestReports.svelte";

  const stored = new PolledResource<ConnectionsResponse>(apiPath("admin/connection-strings"));
  const tasks = new PolledResource<TaskList>(apiPath("tasks/status"));
  const testRuns = new SvelteMap<string, TestRun<TestReport[]>>(); // by connectionKey

  // editing is set while the EditConnection dialog is open. original is missing for a new
  // connection string.
  let editing = $state.raw<{ original?: Connection } | null>(null);
  let deleting = $state.raw<Connection | null>(null);

  const connections = $derived(listConnections(stored.value));

  const connectionKey = (c: Connection) => `${c.Type}/${c.Name}`;
  // dependentTasks returns the tasks that use c, or undefined until the tasks are loaded.
  const dependentTasks = (c: Connection) =>
    tasks.value?.Tasks.filter((t) => taskKind(t).connection === c.Type && t.ConnectionString?.toLowerCase() === c.Name.toLowerCase());

  function test(c: Connection) {
    const testRun = new TestRun<TestReport[]>();
    testRuns.set(connectionKey(c), testRun);
    void testRun.run("", (signal) => testSavedConnection(c.Name, c.Type, signal));
  }

  function refresh() {
    testRuns.clear();
    return stored.refresh();
  }

  async function remove({ Name, Type }: Connection) {
    await del(apiPath("admin/connection-strings"), { query: { connectionString: Name, type: Type } });
    notifySuccess(`${Name} deleted.`);
    await refresh();
  }
</script>

<div class="view">
  <div class="toolbar">
    <button class="button primary" onclick={() => (editing = {})}><Plus size={15} /> New connection string</button>
    <span class="muted">
      Secrets stay in the cluster. Tasks refer to a connection string by name, so one definition works in every environment.
    </span>
  </div>
  {#if stored.failure}<ErrorMessage error={stored.failure} />{/if}
  <div class="body">
    {#if connections.length > 0}
      <HorizontalScroll card>
        <table class="data-table">
          <thead>
            <tr><th>Name</th><th>System</th><th>Location</th><th>Used by</th><th><span class="visually-hidden">Actions</span></th></tr>
          </thead>
          <tbody>
            {#each connections as { connection: c, location, serverWide } (connectionKey(c))}
              {const dependents = $derived(dependentTasks(c))}
              {const testRun = $derived(testRuns.get(connectionKey(c)))}
              <tr>
                <td class="wrap-anywhere">
                  <b>{c.Name}</b>
                  {#if serverWide}<span class="tag">Server-wide</span>{/if}
                </td>
                <td>{findSystem(c).title}</td>
                <td class="wrap-anywhere">{location}</td>
                <td>
                  {#each dependents ?? [] as t (t.Name)}<a href={taskLink(t)}>{t.Name}</a>{/each}
                  {#if dependents?.length === 0}<span class="muted">No task</span>{/if}
                </td>
                <td class="row-actions">
                  <button class="button ghost" aria-label="Test {c.Name}" onclick={() => test(c)}>Test</button>
                  <button class="button ghost" aria-label="Edit {c.Name}" disabled={serverWide} onclick={() => (editing = { original: c })}>
                    Edit
                  </button>
                  <button
                    class="button ghost danger"
                    aria-label="Delete {c.Name}"
                    title={dependents?.length ? "Cannot be deleted while tasks use it" : undefined}
                    disabled={serverWide || Boolean(dependents?.length)}
                    onclick={() => (deleting = c)}
                  >
                    Delete
                  </button>
                </td>
              </tr>
              {#if testRun}<tr class="details"><td colspan="5"><TestReports {testRun} /></td></tr>{/if}
            {/each}
          </tbody>
        </table>
      </HorizontalScroll>
    {:else if stored.value}
      <h2>No connection strings yet</h2>
      <p class="muted">A connection string has the address and credentials of another system, for ETL, queue sinks and replication.</p>
    {/if}
  </div>
</div>

{#if editing}<EditConnection
    original={editing.original}
    existing={connections.map((item) => item.connection)}
    onSaved={refresh}
    close={() => (editing = null)}
  />{/if}
{#if deleting}
  <Confirm
    title="Delete connection string?"
    confirmLabel="Delete connection string"
    onConfirm={() => remove(deleting!)}
    close={() => (deleting = null)}
  >
    <p class="wrap-anywhere"><b>{deleting.Name}</b> and its secrets will be deleted.</p>
  </Confirm>
{/if}

<style>
  .wrap-anywhere {
    min-width: 100px;
    overflow-wrap: anywhere;
  }
  td a {
    display: block;
    line-height: 24px;
  }
  tr:has(+ .details) > td {
    border-bottom: 0;
  }
  table.data-table .details > td {
    padding-top: 0;
  }
</style>
