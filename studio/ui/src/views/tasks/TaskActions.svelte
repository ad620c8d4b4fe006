<!--
  The admin actions for any task: pause and resume, and a "…" menu to restart, reassign or delete
  it.
-->
<script lang="ts">
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";

  import Confirm from "../../components/Confirm.svelte";
  import FormDialog from "../../components/FormDialog.svelte";
  import MoreMenu from "../../components/MoreMenu.svelte";
  import { del, get, databasePath, post, type QueryParams } from "../../lib/api";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { taskKind } from "./kinds";
  import { isBackup, isOngoing, isSubscription, qualifiedName, type Task } from "./tasks";

  // label names the task in the accessible labels of the buttons. With compact, the pause button
  // shows only its icon. onChange is called after every successful action except a deletion, which
  // calls onDeleted.
  let {
    task,
    label = task.Name,
    compact = false,
    onChange,
    onDeleted = onChange,
  }: { task: Task; label?: string; compact?: boolean; onChange: () => unknown; onDeleted?: () => unknown } = $props();

  // restarting and assigning hold the inputs of the restart dialog and the owner dialog, and are
  // null while their dialog is closed. tags lists the nodes to choose from. node is the preferred
  // node, or "" to let the cluster choose. deleting is true while the confirmation is open.
  let restarting = $state<{ from: string } | null>(null);
  let assigning = $state<{ tags: string[]; node: string; pin: boolean } | null>(null);
  let deleting = $state(false);

  const verb = $derived(task.Paused ? "Resume" : "Pause");
  const group = $derived(taskKind(task).group);
  // The menu offers no restart for three groups. The server refuses to restart a backup task. A
  // replication task or a queue sink resumes at the position that the other database or the broker
  // has recorded. (The API and the CLI can restart a queue sink for Kafka.)
  const canRestart = $derived(!["Backups", "Replication", "Queue sinks"].includes(group));
  const items = $derived([
    ...(canRestart ? [{ title: "Restart…", run: () => (restarting = { from: "" }) }] : []),
    { title: "Choose owner…", run: openOwnerDialog },
    ...(group === "Maintenance" ? [] : [{ title: "Delete…", danger: true, run: () => (deleting = true) }]),
  ]);

  // sendAction posts an action, such as "pause", for the task. On success, it shows a notification
  // that ends in pastTense, such as "paused", and closes the open dialog.
  async function sendAction(action: string, pastTense: string, query: QueryParams = {}) {
    await post(databasePath(task.Database, `admin/tasks/${action}`), { query: { name: qualifiedName(task), ...query } });
    notifySuccess(`${task.Name} ${pastTense}.`);
    restarting = assigning = null;
    await onChange();
  }

  function togglePause() {
    const action = verb.toLowerCase();
    sendAction(action, `${action}d`).catch((e) => notifyError(e, `Couldn't ${action} ${task.Name}`));
  }

  // openOwnerDialog offers the nodes that the topology of the database lists, and the present
  // preferred node even if the topology omits it.
  async function openOwnerDialog() {
    try {
      const { Nodes } = await get<{ Nodes: { ClusterTag: string }[] }>("topology", { query: { name: task.Database } });
      const tags = [...new Set([...Nodes.map((n) => n.ClusterTag), task.PreferredNode ?? []].flat())].sort();
      assigning = { tags, node: task.PreferredNode ?? "", pin: task.Pinned };
    } catch (e) {
      notifyError(e, `Couldn't list the nodes of ${task.Database}`);
    }
  }

  const restart = () => sendAction("restart", "restarted", { from: restarting!.from.trim() || "beginning" });
  const assign = () => sendAction("assign", "saved", { node: assigning!.node, pin: assigning!.node !== "" && assigning!.pin });

  async function remove() {
    const { Database, Kind, Name } = task;
    await del(databasePath(Database, "admin/tasks"), { query: { type: Kind, taskName: Name } });
    notifySuccess(`${Name} deleted.`);
    await onDeleted();
  }
</script>

<button type="button" class={["button", compact && "ghost icon"]} aria-label="{verb} {label}" title={verb} onclick={togglePause}>
  {#if task.Paused}<Play size={15} />{:else}<Pause size={15} />{/if}{compact ? "" : verb}
</button><MoreMenu label="More actions for {label}" {items} />

{#if restarting}
  <FormDialog title="Restart {task.Name}" submitLabel="Restart task" onSubmit={restart} close={() => (restarting = null)}>
    <p>
      The task forgets its position and starts again {task.Seekable ? "from the one you enter" : "from the beginning"}.
      {#if isOngoing(task)}It sends all that follows once more.{/if}
    </p>
    {#if task.Seekable}
      <label class="field">
        <span>Position</span>
        <input class="input" bind:value={restarting.from} placeholder="beginning" autocomplete="off" />
      </label>
      {#if isSubscription(task) || group === "ETL"}<p class="muted">Enter <code>now</code>, a time in ISO 8601, or a change vector.</p>{/if}
      {#if task.Position}<p class="muted">It is now at <code>{task.Position}</code>.</p>{/if}
    {/if}
  </FormDialog>
{/if}
{#if assigning}
  <FormDialog title="Owner of {task.Name}" submitLabel="Save" onSubmit={assign} close={() => (assigning = null)}>
    <label class="field">
      <span>Preferred node</span>
      <select class="input" bind:value={assigning.node}>
        <option value="">Chosen by the cluster</option>
        {#each assigning.tags as tag (tag)}<option>{tag}</option>{/each}
      </select>
    </label>
    <label class="checkbox-label">
      <input type="checkbox" bind:checked={assigning.pin} disabled={!assigning.node} /> Pin the task: it stops while this node is away
    </label>
  </FormDialog>
{/if}
{#if deleting}
  <Confirm title="Delete task?" confirmLabel="Delete task" onConfirm={remove} close={() => (deleting = false)}>
    <p>
      <b>{task.Name}</b>
      {#if isBackup(task)}will make no more backups. Its files are kept.
      {:else}will be deleted with its position and any dead letters. Your documents stay, and so does what it has sent.{/if}
    </p>
  </Confirm>
{/if}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
