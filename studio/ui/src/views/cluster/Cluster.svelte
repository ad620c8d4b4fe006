<!--
  The cluster view: the nodes, the connections between them, and the replicas of each database. Each
  replica is shown with its lag behind the other replicas. For a replica that is still catching up,
  only the lag behind its mentor counts. The mentor is the member that brings it up to date.
-->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { post } from "../../lib/api";
  import { formatCount, formatTime } from "../../lib/format";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { link } from "../../lib/router.svelte";
  import { may, session } from "../../lib/session.svelte";
  import NewToken from "../access/NewToken.svelte";
  import SingleReplicaTag from "../databases/SingleReplicaTag.svelte";
  import { replicaNodes, summarizeCluster, laggingLinks, lagText, watchCluster, type Database } from "./cluster";
  import DrainStatus from "./DrainStatus.svelte";
  import ClusterDiagram from "./ClusterDiagram.svelte";
  import EventText from "./EventText.svelte";
  import NodeBadge from "./NodeBadge.svelte";
  import LiveIndicator from "./LiveIndicator.svelte";
  import NewNode from "./NewNode.svelte";
  import Nodes from "./Nodes.svelte";
  import NoticeCard from "./NoticeCard.svelte";
  import ObserverToggle from "./ObserverToggle.svelte";
  import type { TaskList } from "../tasks/tasks";

  const DIAGRAM_NODES_MAX = 7; // with more nodes, the diagram has too many lines to be useful
  const EVENTS_MAX = 30;

  const cluster = watchCluster();
  const taskList = new PolledResource<TaskList>("admin/cluster/tasks", undefined, 1000);

  let adding = $state(false); // the dialog that adds a node is open
  let upgrading = $state(false); // the dialog that confirms finishing the upgrade is open

  const status = $derived(cluster.value);
  const nodes = $derived(status?.Nodes ?? []);
  const tasks = $derived(taskList.value?.Tasks ?? []);

  async function transferLeadership() {
    try {
      await post("admin/cluster/reelect");
    } catch (e) {
      notifyError(e, "Couldn't hand over the leadership");
    }
  }

  async function upgrade() {
    await post("admin/cluster/upgrade");
    notifySuccess("Upgrade finished.");
  }

  // replicasLink returns the URL of a database's Replicas view, which must be opened on a node that
  // holds a replica. If this node holds none, the URL points to the Studio of a member that
  // responds.
  function replicasLink(database: Database) {
    const hostNode = replicaNodes(database).includes(status!.NodeTag)
      ? undefined
      : nodes.find((n) => n.Responds && database.Members.includes(n.Tag));
    return (hostNode ? `${hostNode.Url}/studio/` : "") + link("replicas", {}, database.Name);
  }
</script>

<div class="view">
  {#if status}
    <div class="toolbar">
      {#if may("cluster admin")}<button class="button primary" onclick={() => (adding = true)}><Plus size={15} /> Add node</button>{/if}
      {#if may("cluster admin") && status.Leader && nodes.length > 1}
        <button class="button" onclick={transferLeadership}>Hand over leadership</button>
      {/if}
      {#if nodes.length > 1 && !status.ObserverSuspended}<ObserverToggle suspended={false} />{/if}
      <span class="ml-auto muted">Seen from node {status.NodeTag}, term {formatCount(status.Term)}</span>
      <LiveIndicator polled={cluster} />
    </div>
    <div class="body">
      {#if nodes.length === 1}
        <section class="single-node">
          <h2>This server runs alone</h2>
          {#if session.me?.Secured}
            <p class="muted">
              Add two nodes, and the cluster survives the loss of any one. {may("cluster admin")
                ? "“Add node” gives you the command to run on each new machine."
                : "Ask a cluster administrator for a join token."}
            </p>
          {:else}
            <p class="muted">Add two nodes, and the cluster survives the loss of any one. On each new machine, run:</p>
            <pre>rookery serve --join {nodes[0]!.Url}</pre>
          {/if}
        </section>
      {:else}<StatusSummary {...summarizeCluster(status)} />{/if}
      {#if nodes.length > 1 && status.Upgrade && status.Upgrade.State !== "Done"}
        <NoticeCard title={status.Upgrade.State === "Ready" ? "The upgrade is ready to finish" : "An upgrade is under way"}>
          <p class="muted">{status.Upgrade.Text}</p>
          {#snippet action()}
            {#if status.Upgrade?.State === "Ready" && may("cluster admin")}
              <button class="button" onclick={() => (upgrading = true)}>Finish upgrade</button>
            {/if}
          {/snippet}
        </NoticeCard>
      {/if}
      {#if status.ObserverSuspended}
        <NoticeCard title="The observer is suspended">
          <p class="muted">No replica is promoted, moved to rehab or replaced until it is resumed.</p>
          {#snippet action()}<ObserverToggle suspended />{/snippet}
        </NoticeCard>
      {/if}
      {#each nodes.filter((n) => n.Draining) as n (n.Tag)}<DrainStatus tag={n.Tag} />{/each}
      {#if nodes.length > 1}
        <div class={["columns", { "two-columns": nodes.length <= DIAGRAM_NODES_MAX }]}>
          {#if nodes.length <= DIAGRAM_NODES_MAX}<section class="card diagram-card"><ClusterDiagram {status} {tasks} /></section>{/if}
          <section class="card events">
            <header>
              <h2>Events</h2>
              <a href={link("events")}>All events</a>
            </header>
            <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
            <ol tabindex="0" aria-label="Latest events">
              {#each status.Events.slice(0, EVENTS_MAX) as e (e.Number + e.At)}
                <li><time class="muted small" title={formatTime(e.At)}>{formatTime(e.At).slice(11)}</time><EventText event={e} /></li>
              {/each}
            </ol>
          </section>
        </div>
      {/if}
      <section class="card">
        <h2>Nodes</h2>
        <Nodes {status} {tasks} />
      </section>
      {#if status.Databases.length}
        <section class="card">
          <h2>Databases</h2>
          <div class="scroll-x">
            <table class="data-table">
              <thead><tr><th>Database</th><th class="number">Documents</th><th>Replicas</th></tr></thead>
              <tbody>
                {#each status.Databases as database (database.Name)}
                  <tr>
                    <td>
                      <div class="database">
                        <a href={replicasLink(database)}>{database.Name}</a>
                        {#if !database.SurvivesNodeLoss}<SingleReplicaTag members={database.Members} />{/if}
                      </div>
                    </td>
                    <td class="number">
                      {database.Replicas.length ? formatCount(Math.max(...database.Replicas.map((r) => r.Documents))) : "–"}
                    </td>
                    <td>
                      {#each replicaNodes(database) as tag (tag)}
                        {const isUp = $derived(nodes.find((n) => n.Tag === tag)?.Responds)}
                        {const catchingUp = $derived(database.CatchingUp.find((c) => c.Node === tag))}
                        {const incoming = $derived(
                          database.Links.filter((l) => l.To === tag && (!catchingUp || l.From === catchingUp.Mentor)),
                        )}
                        {const lagging = $derived(laggingLinks(incoming, nodes))}
                        <div class={["replica", { lagging: lagging.length > 0 }]}>
                          <NodeBadge {tag} {nodes} />
                          <div>
                            {#if catchingUp}
                              <span class="tag warning">{catchingUp.Role}</span>
                              {#if catchingUp.Replaces}<span class="muted">replaces {catchingUp.Replaces}</span>{/if}
                            {/if}
                            {#each lagging as l (l.From)}
                              <div>
                                {lagText(l)} <span class="muted">from {l.From}{l.Reason ? `: ${l.Reason}` : ""}</span>
                              </div>
                            {:else}
                              {#if database.Disabled}<span class="muted">Disabled</span>
                              {:else if !isUp}<span class="muted">Unavailable</span>
                              {:else if incoming.length > 0 && !catchingUp}<span class="muted">Up to date</span>{/if}
                            {/each}
                          </div>
                        </div>
                      {/each}
                    </td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </div>
        </section>
      {/if}
    </div>
  {:else if cluster.failure}<ErrorMessage error={cluster.failure} />{/if}
</div>

{#if adding && session.me?.Secured}
  <NewToken title="Add node" close={() => (adding = false)} />
{:else if adding}
  <NewNode close={() => (adding = false)} />
{/if}
{#if upgrading}
  <Confirm title="Finish the upgrade?" confirmLabel="Finish upgrade" onConfirm={upgrade} close={() => (upgrading = false)}>
    <p>This turns on the new features. You can't undo it: afterward, no node can go back to an older version of Rookery.</p>
  </Confirm>
{/if}

<style>
  .database {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 2px 6px;
  }
  .single-node {
    padding-bottom: 14px;
  }
  pre {
    margin: 8px 0 0;
  }
  section.card {
    margin-bottom: 14px;
  }
  .columns {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 0 14px;
  }
  .diagram-card {
    align-content: center;
    padding: 8px;
  }
  .events {
    display: flex;
    flex-direction: column;
    min-height: 240px;
    padding: 12px 4px 4px 14px;
  }
  @media (min-width: 1200px) {
    .columns.two-columns {
      grid-template-columns: minmax(0, 3fr) minmax(0, 2fr);
    }
  }
  header {
    display: flex;
    align-items: baseline;
    justify-content: space-between;
    padding: 0 10px 6px 0;
  }
  ol {
    flex: 1 1 0; /* as tall as the diagram next to it */
    margin: 0;
    padding: 0 10px 0 0;
    overflow: hidden auto;
    list-style: none;
  }
  li {
    display: flex;
    align-items: baseline;
    gap: 8px;
    padding: 4px 0;
    animation: arrive 0.4s ease-out;
  }
  time {
    font-variant-numeric: tabular-nums;
    line-height: 20px;
    align-self: start;
  }
  @keyframes arrive {
    from {
      translate: 24px 0;
    }
  }
  .replica {
    display: inline-flex;
    margin-right: 18px;
    align-items: baseline;
  }
  .replica.lagging {
    display: flex;
  }
</style>
