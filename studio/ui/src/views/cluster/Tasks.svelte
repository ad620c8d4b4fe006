<!-- The tasks of a database, or of all: how far they are, who owns them, and why. -->
<script lang="ts">
  import Form from "../../components/Form.svelte";
  import Pager, { startWithin } from "../../components/Pager.svelte";
  import Problem from "../../components/Problem.svelte";
  import Verdict from "../../components/Verdict.svelte";
  import { get, of, post, type Query } from "../../lib/api";
  import { ago, count, many, time } from "../../lib/format";
  import { done, problem } from "../../lib/notices.svelte";
  import { Polled } from "../../lib/polled.svelte";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import TasksOff from "../backups/TasksOff.svelte";
  import Letter from "./Letter.svelte";
  import Live from "./Live.svelte";
  import { isBackup, isSubscription, judgeTasks, keyOf, nameOf, needsAttention, TONES, type Task, type TaskList } from "./tasks";

  const PAGE = 50;

  const database = place.database;
  const list = new Polled<TaskList>(database ? of(database, "tasks/status") : "admin/cluster/tasks", undefined, 1000);

  let restarting = $state<{ task: Task; from: string } | null>(null);
  let assigning = $state<{ task: Task; tags: string[]; node: string; pin: boolean } | null>(null);

  const tasks = $derived(list.value?.Tasks.toSorted((a, b) => +needsAttention(b) - +needsAttention(a)) ?? []);
  const start = $derived(startWithin(Number(place.query.start), PAGE, tasks.length));

  async function change(task: Task, what: string, result: string, query: Query = {}) {
    await post(of(task.Database, `admin/tasks/${what}`), { query: { name: nameOf(task), ...query } });
    done(`${task.Name} ${result}.`);
    restarting = assigning = null;
    await list.refresh();
  }

  function switchPause(task: Task) {
    const what = task.Paused ? "resume" : "pause";
    change(task, what, `${what}d`).catch((e) => problem(e, `Couldn't ${what} ${task.Name}`));
  }

  async function chooseOwner(task: Task) {
    try {
      const { Nodes } = await get<{ Nodes: { ClusterTag: string }[] }>("topology", { query: { name: task.Database } });
      const tags = [...new Set([...Nodes.map((n) => n.ClusterTag), task.PreferredNode ?? []].flat())].sort();
      assigning = { task, tags, node: task.PreferredNode ?? "", pin: task.Pinned };
    } catch (e) {
      problem(e, `Couldn't list the nodes of ${task.Database}`);
    }
  }

  const restart = () => change(restarting!.task, "restart", "restarted", { from: restarting!.from.trim() || "beginning" });
  const assign = () => change(assigning!.task, "assign", "saved", { node: assigning!.node, pin: assigning!.node !== "" && assigning!.pin });

  // What a position is depends on the kind of the task; times are shown like all others.
  const positionOf = (t: Task) =>
    t.Position === null ? "Beginning" : /^\d{4}-\d\d-\d\dT/.test(t.Position) ? time(t.Position) : t.Position;
</script>

{#if list.value}
  <div class="view">
    <div class="bar">
      <span class="soft">{many(tasks.length, "task")} {database ? `of ${database}` : "in all databases"}</span>
      {#if database}<a href={link("subscriptions")}>View subscriptions</a>{/if}
      <span class="push soft">Seen from node {list.value.NodeTag}</span>
      <Live of={list} />
    </div>
    <div class="body">
      {#if database}<TasksOff {database} />{/if}
      {#if tasks.length === 0}
        <h2>No tasks yet</h2>
        <p class="soft">
          A task is work that one node does for all replicas of a database. To get one, turn on
          {#if database}<a href={link("keeping")}>expiration or refresh</a>, or create a
            <a href={link("subscriptions")}>subscription</a>{:else}expiration or refresh in a database, or create a subscription{/if}.
        </p>
      {:else}
        <Verdict {...judgeTasks(list.value)} />
        <section class="card sideways">
          <table class="plain">
            <thead>
              <tr>
                <th>Task</th><th>State</th><th>Owner</th><th>Position</th><th>Lag</th><th><span class="hidden-text">Actions</span></th>
              </tr>
            </thead>
            <tbody>
              {#each tasks.slice(start, start + PAGE) as t (keyOf(t))}
                {@const called = database ? t.Name : `${t.Name} of ${t.Database}`}
                <tr>
                  <td>
                    {#if isSubscription(t)}
                      <a href={link("subscription", { name: t.Name }, t.Database)}><b>{t.Name}</b></a> <span class="tag">Subscription</span>
                    {:else if isBackup(t)}
                      {#if may("admin", t.Database)}<a href={link("backups", {}, t.Database)}><b>{t.Name}</b></a>{:else}<b>{t.Name}</b>{/if}
                      <span class="tag">Backup</span>
                    {:else}<b>{t.Name}</b>{/if}
                    {#if !database}<div class="soft small">{t.Database}</div>{/if}
                  </td>
                  <td><span class="tag {TONES[t.State]}">{t.State}</span></td>
                  <td>
                    {#key t.Owner}<span class="owner">
                        {#if t.Owner}<Letter tag={t.Owner} />{:else}<span class="bad">None:</span>{/if}
                      </span>{/key}
                    <span class="soft">{t.Why}</span>
                    {#if t.State === "Moving" && t.Holder}<div class="soft small">Taking over from {t.Holder}</div>{/if}
                  </td>
                  <td class="figure">
                    <div class="position" title={t.Position}>{positionOf(t)}</div>
                    <div class="soft small">{count(t.Processed)} processed{t.LastProgress ? `, last ${ago(t.LastProgress)}` : ""}</div>
                  </td>
                  <td class="figure">
                    {#if !t.Lag}<span class="soft" title="Node {list.value.NodeTag} can't measure it">Unknown</span>
                    {:else if t.Lag.Items === 0}<span class="soft">None</span>
                    {:else}
                      {t.Lag.More ? "At least " : ""}{many(t.Lag.Items, "item")}
                      {#if t.Lag.Since}<div class="soft small">oldest due {ago(t.Lag.Since)}</div>{/if}
                    {/if}
                  </td>
                  <td class="buttons">
                    {#if may("admin", t.Database)}
                      <button class="button bare" aria-label="{t.Paused ? 'Resume' : 'Pause'} {called}" onclick={() => switchPause(t)}>
                        {t.Paused ? "Resume" : "Pause"}
                      </button>
                      <button class="button bare" aria-label="Restart {called}" onclick={() => (restarting = { task: t, from: "" })}>
                        Restart
                      </button>
                      <button class="button bare" aria-label="Choose owner of {called}" onclick={() => chooseOwner(t)}>Choose owner</button>
                    {/if}
                  </td>
                </tr>
                {#if t.LastError}
                  <tr class="details">
                    <td colspan="6" class={t.State === "Failing" ? "bad" : "soft"}>
                      Last error, {ago(t.LastError.At)} on node {t.LastError.Node}: {t.LastError.Message}
                    </td>
                  </tr>
                {/if}
              {/each}
            </tbody>
          </table>
          <Pager label="tasks" {start} size={PAGE} total={tasks.length} move={(to) => setQuery({ start: to || null })} />
        </section>
      {/if}
    </div>
  </div>
{:else if list.failure}<Problem error={list.failure} />{/if}

{#if restarting}
  <Form title="Restart {restarting.task.Name}" act="Restart task" send={restart} close={() => (restarting = null)}>
    <p>The task forgets its position and starts again {restarting.task.Seekable ? "from the one you enter" : "from the beginning"}.</p>
    {#if restarting.task.Seekable}
      <label class="field">
        <span>Position</span>
        <input class="input" bind:value={restarting.from} placeholder="beginning" autocomplete="off" />
      </label>
      {#if isSubscription(restarting.task)}<p class="soft">Enter <code>now</code>, a time in ISO 8601, or a change vector.</p>{/if}
      {#if restarting.task.Position}<p class="soft">It is now at <code>{restarting.task.Position}</code>.</p>{/if}
    {/if}
  </Form>
{/if}
{#if assigning}
  <Form title="Owner of {assigning.task.Name}" act="Save" send={assign} close={() => (assigning = null)}>
    <label class="field">
      <span>Preferred node</span>
      <select class="input" bind:value={assigning.node}>
        <option value="">Chosen by the cluster</option>
        {#each assigning.tags as tag (tag)}<option>{tag}</option>{/each}
      </select>
    </label>
    <label class="check">
      <input type="checkbox" bind:checked={assigning.pin} disabled={!assigning.node} /> Pin the task: it stops while this node is away
    </label>
  </Form>
{/if}

<style>
  .figure {
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }
  .position {
    max-width: 170px; /* a change vector grows with the cluster */
    overflow: hidden;
    text-overflow: ellipsis;
  }
  p code {
    overflow-wrap: anywhere;
  }
  .button {
    padding-inline: 6px;
  }
  .owner {
    display: inline-block;
    animation: arrive 0.6s ease-out;
  }
  @keyframes arrive {
    from {
      scale: 1.6;
    }
  }
  tr:has(+ .details) > td {
    border-bottom: 0;
  }
  table.plain .details > td {
    padding-top: 0;
    overflow-wrap: anywhere;
  }
</style>
