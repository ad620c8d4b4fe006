<!--
  The admin actions for any task: pause and resume, and a "…" menu to restart, reassign or delete
  it.
-->
<script lang="ts">
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";

  import Confirm from "../../components/Confirm.svelte";
  import Form from "../../components/Form.svelte";
  import More from "../../components/More.svelte";
  import { del, get, of, post, type Query } from "../../lib/api";
  import { done, problem } from "../../lib/notices.svelte";
  import { kindOf } from "./kinds";
  import { isBackup, isOngoing, isSubscription, nameOf, type Task } from "./tasks";

  let {
    task,
    called = task.Name,
    compact = false,
    changed,
    deleted = changed,
  }: { task: Task; called?: string; compact?: boolean; changed: () => unknown; deleted?: () => unknown } = $props();

  let restarting = $state<{ from: string } | null>(null);
  let assigning = $state<{ tags: string[]; node: string; pin: boolean } | null>(null);
  let deleting = $state(false);

  const verb = $derived(task.Paused ? "Resume" : "Pause");
  const group = $derived(kindOf(task).group);
  // Replication and queue sinks resume from the state of the other side, whatever position the task
  // has stored.
  const restarts = $derived(!["Backups", "Replication", "Queue sinks"].includes(group));
  const items = $derived([
    ...(restarts ? [{ title: "Restart…", run: () => (restarting = { from: "" }) }] : []),
    { title: "Choose owner…", run: chooseOwner },
    ...(group === "Maintenance" ? [] : [{ title: "Delete…", danger: true, run: () => (deleting = true) }]),
  ]);

  async function change(what: string, result: string, query: Query = {}) {
    await post(of(task.Database, `admin/tasks/${what}`), { query: { name: nameOf(task), ...query } });
    done(`${task.Name} ${result}.`);
    restarting = assigning = null;
    await changed();
  }

  function switchPause() {
    const what = verb.toLowerCase();
    change(what, `${what}d`).catch((e) => problem(e, `Couldn't ${what} ${task.Name}`));
  }

  async function chooseOwner() {
    try {
      const { Nodes } = await get<{ Nodes: { ClusterTag: string }[] }>("topology", { query: { name: task.Database } });
      const tags = [...new Set([...Nodes.map((n) => n.ClusterTag), task.PreferredNode ?? []].flat())].sort();
      assigning = { tags, node: task.PreferredNode ?? "", pin: task.Pinned };
    } catch (e) {
      problem(e, `Couldn't list the nodes of ${task.Database}`);
    }
  }

  const restart = () => change("restart", "restarted", { from: restarting!.from.trim() || "beginning" });
  const assign = () => change("assign", "saved", { node: assigning!.node, pin: assigning!.node !== "" && assigning!.pin });

  async function remove() {
    const { Database, Kind, Name } = task;
    await del(of(Database, "admin/tasks"), { query: { type: Kind, taskName: Name } });
    done(`${Name} deleted.`);
    await deleted();
  }
</script>

<button type="button" class={["button", compact && "bare icon"]} aria-label="{verb} {called}" title={verb} onclick={switchPause}>
  {#if task.Paused}<Play size={15} />{:else}<Pause size={15} />{/if}{compact ? "" : verb}
</button><More label="More actions for {called}" {items} />

{#if restarting}
  <Form title="Restart {task.Name}" act="Restart task" send={restart} close={() => (restarting = null)}>
    <p>
      The task forgets its position and starts again {task.Seekable ? "from the one you enter" : "from the beginning"}.
      {#if isOngoing(task)}It sends all that follows once more.{/if}
    </p>
    {#if task.Seekable}
      <label class="field">
        <span>Position</span>
        <input class="input" bind:value={restarting.from} placeholder="beginning" autocomplete="off" />
      </label>
      {#if isSubscription(task) || group === "ETL"}<p class="soft">Enter <code>now</code>, a time in ISO 8601, or a change vector.</p>{/if}
      {#if task.Position}<p class="soft">It is now at <code>{task.Position}</code>.</p>{/if}
    {/if}
  </Form>
{/if}
{#if assigning}
  <Form title="Owner of {task.Name}" act="Save" send={assign} close={() => (assigning = null)}>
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
{#if deleting}
  <Confirm title="Delete task?" act="Delete task" yes={remove} close={() => (deleting = false)}>
    <p>
      <b>{task.Name}</b>
      {#if isBackup(task)}makes no more backups. Its files stay.
      {:else}is deleted with its position and any dead letters. Your documents stay, and so does what it has sent.{/if}
    </p>
  </Confirm>
{/if}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
