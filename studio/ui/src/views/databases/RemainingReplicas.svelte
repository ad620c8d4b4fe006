<!--
  Shown before a database or a replica is deleted: which replicas will be deleted, and which replicas
  and backups remain.
-->
<script lang="ts">
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { errorMessage } from "../../lib/api";
  import { formatAgo, formatTime } from "../../lib/format";
  import { findDatabase } from "../../lib/state.svelte";
  import { replicaNodes, joinWithAnd, getNodeState, watchCluster } from "../cluster/cluster";
  import NodeBadge from "../cluster/NodeBadge.svelte";

  // node is the tag of the node whose replica is about to be deleted. If it is empty, the whole
  // database is deleted, with all replicas.
  let { database, node = "" }: { database: string; node?: string } = $props();

  const cluster = watchCluster();

  const nodes = $derived(cluster.value?.Nodes ?? []);
  const group = $derived(cluster.value?.Databases.find((d) => d.Name.toLowerCase() === database.toLowerCase()));
  const backup = $derived(findDatabase(database)?.Backup);
  const replicas = $derived(
    (group ? replicaNodes(group) : []).map((tag) => {
      const n = nodes.find((n) => n.Tag === tag);
      const role = group!.CatchingUp.find((c) => c.Node === tag)?.Role ?? "Member";
      const hasFailed = n?.Problems.some((p) => p.Kind === "DatabaseFailed" && p.Database?.toLowerCase() === database.toLowerCase());
      return {
        tag,
        role,
        state: n && getNodeState(n),
        remains: node !== "" && tag !== node,
        healthy: role === "Member" && n?.Responds && !hasFailed,
      };
    }),
  );
  // The nodes on which the database stays available: their replicas remain and are healthy.
  const remainingNodes = $derived(replicas.filter((r) => r.remains && r.healthy).map((r) => r.tag));
</script>

{#if group}
  <HorizontalScroll>
    <table class="data-table" aria-label="Replicas of {database}">
      <thead><tr><th>Node</th><th>Role</th><th>State</th><th>Replica</th></tr></thead>
      <tbody>
        {#each replicas as r (r.tag)}
          <tr>
            <td><NodeBadge tag={r.tag} {nodes} /></td>
            <td>{r.role}</td>
            <td>{r.state?.label ?? "Unknown"}</td>
            <td class={{ error: !r.remains }}>{r.remains ? "Stays" : "Will be deleted"}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  </HorizontalScroll>
  {#if remainingNodes.length}<p>The database stays available on {joinWithAnd(remainingNodes)}.</p>
  {:else if node}
    {const isHealthy = $derived(replicas.some((r) => r.tag === node && r.healthy))}
    <p class="error">
      <b>{isHealthy ? "This is the last healthy copy." : "No healthy copy is left."}</b> No other member is available right now.
    </p>
  {:else}<p class="error">
      <b>{replicas.length === 1 ? "This is the last copy." : "These are the last copies."}</b> No replica will be left.
    </p>{/if}
{:else if cluster.failure}<p class="error">Couldn't check the replicas: {errorMessage(cluster.failure)}</p>
{:else if !cluster.value}<p class="muted">Checking the replicas…</p>{/if}
{#if backup?.LastProven}
  <p>
    Last proven backup: {formatTime(backup.LastProven)} ({formatAgo(backup.LastProven)}).{node
      ? ""
      : " Backups stay in their targets. If they are encrypted, you need their key."}
  </p>
{:else}<p class={remainingNodes.length ? "muted" : "error"}>{database} has no proven backup.</p>{/if}

<style>
  table.data-table :is(th, td) {
    padding: 3px 12px 3px 0;
  }
</style>
