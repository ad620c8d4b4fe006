<!--
  A matrix of the replication lag between each pair of replicas, with the reasons. A replica that is
  still catching up gets its data from one member, its mentor. The connections from the other
  replicas to it therefore show the mentor's name instead of a lag.
-->
<script lang="ts">
  import { formatBytes, formatCount, formatDuration } from "../../lib/format";
  import { replicaNodes, laggingLinks, type Database, type ClusterNode } from "./cluster";
  import NodeBadge from "./NodeBadge.svelte";

  let { database, nodes }: { database: Database; nodes: ClusterNode[] } = $props();

  const SLOW_MS = 5000; // a lag of at least this much is highlighted

  const tags = $derived(replicaNodes(database).sort());
  const responds = (tag: string) => nodes.find((n) => n.Tag === tag)?.Responds;
  const findMentor = (tag: string) => database.CatchingUp.find((c) => c.Node === tag)?.Mentor;
  // The lagging links whose reasons are listed below the matrix. Their source must respond and, if
  // their destination has a mentor, must be that mentor.
  const linksWithReason = $derived(
    laggingLinks(database.Links, nodes).filter(
      (link) => link.Reason && responds(link.From) && (findMentor(link.To) ?? link.From) === link.From,
    ),
  );
</script>

<table style:max-width="{84 + 220 * tags.length}px">
  <thead>
    <tr>
      <th class="muted small corner">from ↓ to →</th>
      {#each tags as tag (tag)}<th><NodeBadge {tag} {nodes} /></th>{/each}
    </tr>
  </thead>
  <tbody>
    {#each tags as from (from)}
      <tr>
        <th scope="row"><NodeBadge tag={from} {nodes} /></th>
        {#each tags as to (to)}
          {const link = $derived(database.Links.find((link) => link.From === from && link.To === to))}
          {#if from === to}<td class="diagonal"></td>
          {:else if !link || !responds(from)}<td class="muted">Unknown</td>
          {:else if link.Connected && (findMentor(to) ?? from) !== from}<td class="muted">{findMentor(to)} feeds {to}</td>
          {:else}
            <td class={{ lagging: !link.Connected || link.LagInMs >= SLOW_MS }}>
              <b>{!link.Connected ? "No connection" : link.LagInMs ? formatDuration(link.LagInMs) : "0 s"}</b>
              <div class="muted small">
                {link.Pending ? `${formatCount(link.Pending)} pending, ${formatBytes(link.PendingBytes)}` : "Nothing pending"}
              </div>
            </td>
          {/if}
        {/each}
      </tr>
    {/each}
  </tbody>
</table>
{#each linksWithReason as link (link.From + " " + link.To)}<p>
    <b>{link.From} → {link.To}</b> <span class="muted">{link.Reason}</span>
  </p>{/each}

<style>
  table {
    width: 100%;
    margin-bottom: 6px;
    border-spacing: 4px;
    table-layout: fixed;
  }
  .corner {
    width: 84px;
    font-weight: 400;
  }
  td {
    height: 52px;
    border-radius: var(--radius);
    background: var(--page-bg);
    text-align: center;
    font-variant-numeric: tabular-nums;
  }
  td.diagonal {
    background: none;
  }
  td.lagging {
    background: var(--warning-bg);
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
