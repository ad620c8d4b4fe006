<!--
  The replicas of one database: which ones are up-to-date members of its group, and why the others
  lag. Administrators can add, remove and reorder replicas here.
-->
<script lang="ts">
  import ChevronUp from "@lucide/svelte/icons/chevron-up";
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import FormDialog from "../../components/FormDialog.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { del, post, put } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { server } from "../../lib/state.svelte";
  import RemainingReplicas from "../databases/RemainingReplicas.svelte";
  import { replicaNodes, getNodeState, watchCluster } from "./cluster";
  import LagMatrix from "./LagMatrix.svelte";
  import NodeBadge from "./NodeBadge.svelte";
  import LiveIndicator from "./LiveIndicator.svelte";
  import { summarizeReplicas, catchUpReason } from "./replicas";
  import Verification from "./Verification.svelte";

  const name = currentRoute.database;
  const cluster = watchCluster();

  // The input of the "Add replica" dialog, or null while the dialog is closed.
  let adding = $state<{ node: string; mentor: string } | null>(null);
  let removing = $state(""); // the tag of the node whose replica is removed, once the user confirms
  // The value that the user chose for the "Dynamic distribution" checkbox, until the server
  // responds. It is null if no request is pending.
  let pendingDistribution = $state<boolean | null>(null);

  const status = $derived(cluster.value);
  const nodes = $derived(status?.Nodes ?? []);
  const database = $derived(status?.Databases.find((d) => d.Name.toLowerCase() === name.toLowerCase()));
  // The nodes that can get a new replica: they have none, and are not still deleting one.
  const availableNodes = $derived(
    database ? nodes.filter((n) => !replicaNodes(database).includes(n.Tag) && !database.Leaving.includes(n.Tag)) : [],
  );

  const countDocuments = (tag: string | null) => database?.Replicas.find((r) => r.Node === tag)?.Documents;

  async function add() {
    await put("admin/databases/node", { query: { name, ...adding } });
    notifySuccess(`Replica on node ${adding!.node} added.`);
    adding = null;
  }

  async function remove() {
    await del("admin/databases", { body: { DatabaseNames: [name], HardDelete: true, FromNodes: [removing] } });
    notifySuccess(`Replica on node ${removing} removed.`);
  }

  // moveUp swaps member i with the member before it. Clients try the members in this order.
  async function moveUp(i: number) {
    const order = [...database!.Members];
    order.splice(i - 1, 0, ...order.splice(i, 1));
    try {
      await post("admin/databases/reorder", { query: { name }, body: { MembersOrder: order } });
      await cluster.refresh();
    } catch (e) {
      notifyError(e, "Couldn't change the order");
    }
  }

  async function setDynamicDistribution(enabled: boolean) {
    pendingDistribution = enabled;
    try {
      await post("admin/databases/dynamic-node-distribution", { query: { name, enabled } });
      await cluster.refresh();
    } catch (e) {
      notifyError(e, `Couldn't turn dynamic distribution ${enabled ? "on" : "off"}`);
    }
    pendingDistribution = null;
  }
</script>

{#if status && database}
  <div class="view">
    <div class="toolbar">
      <button
        class="button primary"
        disabled={availableNodes.length === 0}
        title={availableNodes.length ? undefined : "Every node has a replica. Add a node to the cluster first."}
        onclick={() => (adding = { node: availableNodes[0]!.Tag, mentor: "" })}
      >
        <Plus size={15} /> Add replica
      </button>
      <span class="factor" title="Add or remove a replica to change it">Replication factor: <b>{database.ReplicationFactor}</b></span>
      <label class="checkbox-label">
        <input type="checkbox" bind:checked={() => pendingDistribution ?? database.DynamicNodesDistribution, setDynamicDistribution} />
        Dynamic distribution <span class="muted">(replace lost replicas automatically)</span>
      </label>
      <span class="ml-auto"><LiveIndicator polled={cluster} /></span>
    </div>
    <div class="body">
      <StatusSummary {...summarizeReplicas(database, status)} />
      <section class="card scroll-x">
        <table class="data-table" aria-label="Replicas">
          <thead>
            <tr><th>Node</th><th>Role</th><th>Data</th><th>Mentor</th><th>Why</th><th><span class="visually-hidden">Actions</span></th></tr>
          </thead>
          <tbody>
            {#each replicaNodes(database) as tag, i (tag)}
              {const node = $derived(nodes.find((n) => n.Tag === tag))}
              {const nodeState = $derived(node && getNodeState(node))}
              {const catchingUp = $derived(database.CatchingUp.find((c) => c.Node === tag))}
              {const [documentCount, mentorDocumentCount] = $derived([countDocuments(tag), countDocuments(catchingUp?.Mentor ?? null)])}
              <tr>
                <td class="nowrap"><NodeBadge {tag} {nodes} />{node?.Url}</td>
                <td class="nowrap">
                  <span class="tag {catchingUp ? 'warning' : 'success'}">{catchingUp?.Role ?? "Member"}</span>
                  {#if nodeState && nodeState.name !== "up"}<span class="tag {nodeState.tone}">{nodeState.label}</span>{/if}
                </td>
                <td class="nowrap">
                  {#if documentCount === undefined || !node?.Responds}<span class="muted">Unknown</span>
                  {:else if mentorDocumentCount && documentCount < mentorDocumentCount}
                    <progress value={documentCount} max={mentorDocumentCount} aria-label="Documents on node {tag}"></progress>
                    <div class="muted small">{formatCount(documentCount)} of {pluralize(mentorDocumentCount, "document")}</div>
                  {:else}{pluralize(documentCount, "document")}{/if}
                </td>
                <td>
                  {#if catchingUp?.Mentor}<NodeBadge tag={catchingUp.Mentor} {nodes} />{:else if catchingUp}<span class="warning">
                      None
                    </span>{/if}
                </td>
                <td class="reason">{catchingUp ? catchUpReason(catchingUp) : i === 0 ? "First choice of clients" : ""}</td>
                <td class="row-actions">
                  {#if !catchingUp && i > 0}
                    <button class="button ghost icon" aria-label="Move node {tag} up" title="Move up" onclick={() => moveUp(i)}>
                      <ChevronUp size={15} />
                    </button>
                  {/if}
                  {#if catchingUp || database.Members.length > 1}
                    <button class="button ghost danger" aria-label="Remove the replica on node {tag}" onclick={() => (removing = tag)}>
                      Remove
                    </button>
                  {/if}
                </td>
              </tr>
            {/each}
            {#each database.Leaving as tag (tag)}
              <tr>
                <td class="nowrap"><NodeBadge {tag} {nodes} />{nodes.find((n) => n.Tag === tag)?.Url}</td>
                <td><span class="tag">Leaving</span></td>
                <td></td><td></td>
                <td colspan="2">It is deleted after it has handed over its last writes.</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </section>
      {#if replicaNodes(database).length > 1}
        <section class="card">
          <h2>Replication lag</h2>
          <LagMatrix {database} {nodes} />
        </section>
        {#if replicaNodes(database).includes(server.node)}<Verification database={database.Name} />{/if}
      {/if}
    </div>
  </div>
  {#if adding}
    <FormDialog title="Add replica" submitLabel="Add replica" onSubmit={add} close={() => (adding = null)}>
      <p class="muted">The mentor sends all data to the new replica, which becomes a member when it is up to date.</p>
      <label class="field">
        <span>Node</span>
        <select class="input" bind:value={adding.node}>
          {#each availableNodes as n (n.Tag)}<option value={n.Tag}>{n.Tag} ({n.Url})</option>{/each}
        </select>
      </label>
      <label class="field">
        <span>Mentor</span>
        <select class="input" bind:value={adding.mentor}>
          <option value="">Chosen by the cluster</option>
          {#each database.Members as tag (tag)}<option>{tag}</option>{/each}
        </select>
      </label>
    </FormDialog>
  {/if}
  {#if removing}
    <Confirm
      title="Remove the replica on node {removing}?"
      confirmLabel="Remove replica"
      confirmText={removing}
      onConfirm={remove}
      close={() => (removing = "")}
    >
      <p>Node {removing} hands over its last writes, and then deletes its files of {database.Name}.</p>
      <RemainingReplicas database={database.Name} node={removing} />
    </Confirm>
  {/if}
{:else if status}<ErrorMessage error="The database {name} doesn't exist." />
{:else if cluster.failure}<ErrorMessage error={cluster.failure} />{/if}

<style>
  .factor {
    margin: 0 10px;
  }
  section {
    margin-bottom: 14px;
  }
  .nowrap {
    white-space: nowrap;
  }
  .reason {
    min-width: 160px;
    overflow-wrap: anywhere;
  }
  .row-actions .button {
    vertical-align: middle;
  }
  progress {
    display: block;
    accent-color: var(--accent);
  }
</style>
