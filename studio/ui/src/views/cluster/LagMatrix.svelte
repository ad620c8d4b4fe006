<!-- A matrix of the replication lag between each pair of replicas, with the reasons. -->
<script lang="ts">
  import { formatBytes, formatCount, formatDuration } from "../../lib/format";
  import { replicaNodes, laggingLinks, type Database, type Node } from "./cluster";
  import NodeBadge from "./NodeBadge.svelte";

  let { database: d, nodes }: { database: Database; nodes: Node[] } = $props();

  const SLOW_MS = 5000;

  const tags = $derived(replicaNodes(d).sort());
  const responds = (tag: string) => nodes.find((n) => n.Tag === tag)?.Responds;
  const mentorOf = (tag: string) => d.CatchingUp.find((c) => c.Node === tag)?.Mentor;
  const explained = $derived(
    laggingLinks(d.Links, nodes).filter((l) => l.Reason && responds(l.From) && (mentorOf(l.To) ?? l.From) === l.From),
  );
</script>

<table style:max-width="{84 + 220 * tags.length}px">
  <thead>
    <tr>
      <th class="soft small corner">from ↓ to →</th>
      {#each tags as tag (tag)}<th><NodeBadge {tag} {nodes} /></th>{/each}
    </tr>
  </thead>
  <tbody>
    {#each tags as from (from)}
      <tr>
        <th scope="row"><NodeBadge tag={from} {nodes} /></th>
        {#each tags as to (to)}
          {@const l = d.Links.find((l) => l.From === from && l.To === to)}
          {#if from === to}<td class="self"></td>
          {:else if !l || !responds(from)}<td class="soft">Unknown</td>
          {:else if l.Connected && (mentorOf(to) ?? from) !== from}<td class="soft">{mentorOf(to)} feeds {to}</td>
          {:else}
            <td class:late={!l.Connected || l.LagInMs >= SLOW_MS}>
              <b>{!l.Connected ? "No connection" : l.LagInMs ? formatDuration(l.LagInMs) : "0 s"}</b>
              <div class="soft small">
                {l.Pending ? `${formatCount(l.Pending)} pending, ${formatBytes(l.PendingBytes)}` : "Nothing pending"}
              </div>
            </td>
          {/if}
        {/each}
      </tr>
    {/each}
  </tbody>
</table>
{#each explained as l (l.From + " " + l.To)}<p><b>{l.From} → {l.To}</b> <span class="soft">{l.Reason}</span></p>{/each}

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
    background: var(--page);
    text-align: center;
    font-variant-numeric: tabular-nums;
  }
  td.self {
    background: none;
  }
  td.late {
    background: var(--warn-back);
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
