<!-- The connection strings of a database, with the tasks that use them. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";
  import { SvelteMap } from "svelte/reactivity";

  import Confirm from "../../components/Confirm.svelte";
  import Problem from "../../components/Problem.svelte";
  import Sideways from "../../components/Sideways.svelte";
  import Tabs from "../../components/Tabs.svelte";
  import { del } from "../../lib/api";
  import { done } from "../../lib/notices.svelte";
  import { Polled } from "../../lib/polled.svelte";
  import { route } from "../tasks/draft.svelte";
  import { kindOf, pageOf, tabs } from "../tasks/kinds";
  import type { TaskList } from "../tasks/tasks";
  import { Trial } from "../tasks/trial.svelte";
  import { listOf, systemOf, testStored, type Connection, type Report, type Stored } from "./connections";
  import EditConnection from "./EditConnection.svelte";
  import Reports from "./Reports.svelte";

  const stored = new Polled<Stored>(route("admin/connection-strings"));
  const tasks = new Polled<TaskList>(route("tasks/status"));
  const trials = new SvelteMap<string, Trial<Report[]>>();

  let editing = $state.raw<{ before?: Connection } | null>(null);
  let deleting = $state.raw<Connection | null>(null);

  const list = $derived(listOf(stored.value));

  const keyOf = (c: Connection) => `${c.Type}/${c.Name}`;
  const usersOf = (c: Connection) =>
    tasks.value?.Tasks.filter((t) => kindOf(t).connection === c.Type && t.ConnectionString?.toLowerCase() === c.Name.toLowerCase());

  function test(c: Connection) {
    const trial = new Trial<Report[]>();
    trials.set(keyOf(c), trial);
    void trial.run("", (signal) => testStored(c.Name, c.Type, signal));
  }

  function changed() {
    trials.clear();
    return stored.refresh();
  }

  async function remove({ Name, Type }: Connection) {
    await del(route("admin/connection-strings"), { query: { connectionString: Name, type: Type } });
    done(`${Name} deleted.`);
    await changed();
  }
</script>

<div class="view">
  <Tabs label="Tasks" tabs={tabs()} />
  <div class="bar">
    <button class="button main" onclick={() => (editing = {})}><Plus size={15} /> New connection string</button>
    <span class="soft">Secrets stay in the cluster. Tasks only name a connection string, so their definitions fit every environment.</span>
  </div>
  {#if stored.failure}<Problem error={stored.failure} />{/if}
  <div class="body">
    {#if list.length > 0}
      <Sideways card>
        <table class="plain">
          <thead>
            <tr><th>Name</th><th>System</th><th>Location</th><th>Used by</th><th><span class="hidden-text">Actions</span></th></tr>
          </thead>
          <tbody>
            {#each list as { connection: c, location, serverWide } (keyOf(c))}
              {@const users = usersOf(c)}
              {@const trial = trials.get(keyOf(c))}
              <tr>
                <td class="long">
                  <b>{c.Name}</b>
                  {#if serverWide}<span class="tag">Server-wide</span>{/if}
                </td>
                <td>{systemOf(c).title}</td>
                <td class="long">{location}</td>
                <td>
                  {#each users ?? [] as t (t.Name)}<a href={pageOf(t)}>{t.Name}</a>{/each}
                  {#if users?.length === 0}<span class="soft">No task</span>{/if}
                </td>
                <td class="buttons">
                  <button class="button bare" aria-label="Test {c.Name}" onclick={() => test(c)}>Test</button>
                  <button class="button bare" aria-label="Edit {c.Name}" disabled={serverWide} onclick={() => (editing = { before: c })}>
                    Edit
                  </button>
                  <button
                    class="button bare danger"
                    aria-label="Delete {c.Name}"
                    title={users?.length ? "Tasks use it" : undefined}
                    disabled={Boolean(users?.length)}
                    onclick={() => (deleting = c)}
                  >
                    Delete
                  </button>
                </td>
              </tr>
              {#if trial}<tr class="details"><td colspan="5"><Reports {trial} /></td></tr>{/if}
            {/each}
          </tbody>
        </table>
      </Sideways>
    {:else if stored.value}
      <h2>No connection strings yet</h2>
      <p class="soft">A connection string has the address and credentials of another system, for ETL, queue sinks and replication.</p>
    {/if}
  </div>
</div>

{#if editing}<EditConnection
    before={editing.before}
    all={list.map((one) => one.connection)}
    saved={changed}
    close={() => (editing = null)}
  />{/if}
{#if deleting}
  <Confirm title="Delete connection string?" act="Delete connection string" yes={() => remove(deleting!)} close={() => (deleting = null)}>
    <p class="long"><b>{deleting.Name}</b> is deleted with its secrets.</p>
  </Confirm>
{/if}

<style>
  .long {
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
  table.plain .details > td {
    padding-top: 0;
  }
</style>
