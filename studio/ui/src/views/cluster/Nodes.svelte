<!-- The table of nodes, with their load, their problems and the actions for administrators. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import FormDialog from "../../components/FormDialog.svelte";
  import { ApiError, del, post } from "../../lib/api";
  import { formatAgo, formatBytes, formatCount } from "../../lib/format";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { may } from "../../lib/session.svelte";
  import { refreshDatabases } from "../../lib/state.svelte";
  import {
    replicaNodes,
    isUnreachable,
    joinWithAnd,
    problemText,
    toSentence,
    getNodeState,
    type ClusterNode,
    type ClusterStatus,
  } from "./cluster";
  import NodeBadge from "./NodeBadge.svelte";
  import type { Task } from "../tasks/tasks";

  // An Action is a change of the cluster's membership. "promote" turns a watcher, which does not
  // vote, into a voting member, and "demote" does the reverse.
  type Action = "promote" | "demote" | "remove";

  const VERBS = { promote: "Promote", demote: "Demote", remove: "Remove" };

  let { status, tasks }: { status: ClusterStatus; tasks: Task[] } = $props();

  let removing = $state.raw<ClusterNode | null>(null); // the node to remove, once the user confirms
  // A membership change that the server rejected because the cluster would lose its majority.
  let unsafeChange = $state.raw<{ action: Action; tag: string; reason: string } | null>(null);
  let draining = $state(""); // the tag of the node whose drain dialog is open
  let moveReplicas = $state(false);

  const nodes = $derived(status.Nodes);
  const hasMixedVersions = $derived(new Set(nodes.map((n) => n.Version).filter(Boolean)).size > 1);
  // The names of the databases whose only replica is on the node that is about to be removed.
  const unreplicatedDatabases = $derived(
    removing ? status.Databases.filter((d) => replicaNodes(d).join() === removing!.Tag).map((d) => d.Name) : [],
  );

  const nodeHost = (n: ClusterNode) => n.Url.replace(/^https?:\/\//, "");

  // sendChange sends a membership change. With force, the server makes the change even if the
  // cluster would lose its majority.
  async function sendChange(action: Action, tag: string, force?: true) {
    const query = { nodeTag: tag, force };
    if (action !== "remove") return void (await post(`admin/cluster/${action}`, { query }));
    const { Warnings = [] } = await del("admin/cluster/node", { query });
    notifySuccess(`Node ${tag} removed.`);
    for (const warning of Warnings) notifyError(warning);
    await refreshDatabases();
  }

  // tryChange makes a membership change, and offers to force it if the cluster would lose its
  // majority.
  async function tryChange(action: Action, tag: string) {
    try {
      await sendChange(action, tag);
    } catch (e) {
      if (!(e instanceof ApiError) || e.type !== "UnsafeMembershipChangeException") throw e;
      // The server's message ends with a hint on how to override the check. Drop the hint, because
      // the dialog has a button for that.
      unsafeChange = { action, tag, reason: e.message.replace(/, or override this check .*/, "") };
    }
  }

  const changeMembership = (action: Action, node: ClusterNode) =>
    tryChange(action, node.Tag).catch((e) => notifyError(e, `Couldn't ${action} node ${node.Tag}`));

  async function drain() {
    await post("admin/cluster/drain", { query: { nodeTag: draining, moveReplicas } });
    draining = "";
  }
</script>

<div class="scroll-x">
  <table class="data-table">
    <thead>
      <tr>
        <th>Node</th><th>Role</th><th>State</th><th class="number">Databases</th><th class="number">Tasks</th><th class="number">CPU</th>
        <th class="number">Memory</th><th class="number">Requests/s</th><th class="number">Pending writes</th>
        <th><span class="visually-hidden">Actions</span></th>
      </tr>
    </thead>
    <tbody>
      {#each nodes as n (n.Tag)}
        {const nodeState = $derived(getNodeState(n))}
        {const unreachable = $derived(nodes.filter((to) => isUnreachable(n, to)).map((to) => to.Tag))}
        <tr>
          <td class="name">
            <NodeBadge tag={n.Tag} {nodes} />
            {#if n.Tag === status.NodeTag}{nodeHost(n)}{:else}<a href="{n.Url}/studio/#/cluster">{nodeHost(n)}</a>{/if}
            {#if hasMixedVersions && n.Version}<div class="muted small">Version {n.Version}</div>{/if}
          </td>
          <td>{n.Role}</td>
          <td><span class="tag {nodeState.tone}">{nodeState.label}</span></td>
          <td class="number">{status.Databases.filter((d) => replicaNodes(d).includes(n.Tag)).length}</td>
          <td class="number">{tasks.filter((t) => t.Owner === n.Tag).length}</td>
          {#if n.Responds}
            <td class="number">{n.Load.Cpu === null ? "–" : `${Math.round(100 * n.Load.Cpu)}%`}</td>
            <td class="number">{formatBytes(n.Load.Memory)}</td>
            <td class="number">{formatCount(Math.round(n.Load.RequestsPerSecond))}</td>
            <td class="number">{formatCount(n.Load.PendingWrites)}</td>
          {:else}<td class="number">–</td><td class="number">–</td><td class="number">–</td><td class="number">–</td>{/if}
          <td class="row-actions">
            {#if may("cluster admin") && nodes.length > 1}
              {#if n.Responds && !n.Draining}
                <button class="button ghost" aria-label="Drain node {n.Tag}" onclick={() => ([draining, moveReplicas] = [n.Tag, false])}>
                  Drain
                </button>
              {/if}
              {#if n.Role === "Watcher"}
                <button class="button ghost" aria-label="Promote node {n.Tag}" onclick={() => changeMembership("promote", n)}>
                  Promote
                </button>
              {:else if n.Role === "Member"}
                <button class="button ghost" aria-label="Demote node {n.Tag}" onclick={() => changeMembership("demote", n)}>Demote</button>
              {/if}
              <button class="button ghost danger" aria-label="Remove node {n.Tag}" onclick={() => (removing = n)}>Remove</button>
            {/if}
          </td>
        </tr>
        {#if !n.Responds || n.Problems.length > 0 || unreachable.length > 0}
          <tr class="details">
            <td colspan="10">
              {#if !n.Responds}
                <div class="muted">
                  {n.LastHeard ? `Last seen ${formatAgo(n.LastHeard)}.` : `Not seen since node ${status.NodeTag} started.`}
                  {n.Error ?? ""}
                </div>
              {:else}
                {#each n.Problems as p, i (i)}<div class="warning">{problemText(p)}</div>{/each}
                {#if unreachable.length}<div class="warning">Can't connect to {joinWithAnd(unreachable)}.</div>{/if}
              {/if}
            </td>
          </tr>
        {/if}
      {/each}
    </tbody>
  </table>
</div>

{#if draining}
  <FormDialog title="Drain node {draining}" submitLabel="Drain node" onSubmit={drain} close={() => (draining = "")}>
    <p>
      The node gives up the leadership, its tasks and its clients, and sends its last writes. This page tells you when it is safe to stop.
    </p>
    <label class="checkbox-label"><input type="checkbox" bind:checked={moveReplicas} /> Also move its replicas to other nodes</label>
  </FormDialog>
{/if}
{#if removing}
  <Confirm
    title="Remove node {removing.Tag}?"
    confirmLabel="Remove node"
    confirmText={removing.Tag}
    onConfirm={() => tryChange("remove", removing!.Tag)}
    close={() => (removing = null)}
  >
    <p>
      {removing.Role} at {removing.Url}. It leaves the cluster and the groups of all databases. Its files stay on its disk.
    </p>
    {#if unreplicatedDatabases.length}
      <p class="error">
        {joinWithAnd(unreplicatedDatabases)}
        {unreplicatedDatabases.length === 1 ? "has" : "have"} no replica elsewhere, and will no longer be available in the cluster.
      </p>
    {/if}
  </Confirm>
{:else if unsafeChange}
  <Confirm
    title="{VERBS[unsafeChange.action]} node {unsafeChange.tag} anyway?"
    confirmLabel="{VERBS[unsafeChange.action]} anyway"
    confirmText={unsafeChange.tag}
    onConfirm={() => sendChange(unsafeChange!.action, unsafeChange!.tag, true)}
    close={() => (unsafeChange = null)}
  >
    <p class="error">{toSentence(unsafeChange.reason)}</p>
    <p>Without a majority, the cluster can't change databases, indexes or nodes, and you can't undo this until enough nodes are back.</p>
  </Confirm>
{/if}

<style>
  table.data-table :is(th, td) {
    padding-inline: 7px;
  }
  .button {
    padding-inline: 6px;
  }
  .name {
    white-space: nowrap;
  }
  tr:has(+ .details) > td {
    border-bottom: 0;
  }
  table.data-table .details > td {
    padding-top: 0;
    overflow-wrap: anywhere;
  }
</style>
