<!--
  Lists the decisions of the cluster observer, each with its reason. The observer runs on the
  leader, watches the nodes, and promotes and replaces replicas.
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { formatTime } from "../../lib/format";
  import { PolledResource } from "../../lib/polled.svelte";
  import { toSentence, type Tone } from "./cluster";
  import NodeBadge from "./NodeBadge.svelte";
  import LiveIndicator from "./LiveIndicator.svelte";
  import ObserverToggle from "./ObserverToggle.svelte";

  interface Decisions {
    LeaderNode: string | null;
    Suspended: boolean;
    ObserverLog: { Date: string; Action: string; Database: string | null; Node: string | null; Reason: string; Message: string }[];
  }

  // ACTIONS holds the label and the color for each Action in the observer's log. Away and Back mean
  // that the leader lost or regained contact with a node. Rotate moves the member that clients
  // prefer to the end of the list. Rehab takes a failed or lagging replica out of the members until
  // it has caught up.
  const ACTIONS: Record<string, [string, Tone]> = {
    Away: ["Away", "error"],
    Back: ["Back", "success"],
    Rotate: ["No longer preferred", ""],
    Rehab: ["Moved to rehab", "warning"],
    Replace: ["Added as replacement", "warning"],
    Promote: ["Promoted", "success"],
    Remove: ["Removed", ""],
    Suspend: ["Observer suspended", ""],
    Resume: ["Observer resumed", ""],
  };

  const decisions = new PolledResource<Decisions>("admin/cluster/observer/decisions", undefined, 1000);

  function summarizeStatus({ LeaderNode, Suspended }: Decisions) {
    if (Suspended)
      return {
        good: false,
        title: "The observer is suspended",
        text: "No replica is promoted, moved to rehab or replaced until it is resumed. Tasks still leave nodes that are away.",
      };
    if (!LeaderNode)
      return { good: false, bad: true, title: "The observer isn't running", text: "It runs on the leader, and the cluster has none." };
    return {
      good: true,
      title: `The observer runs on node ${LeaderNode}`,
      text: "It watches all nodes, moves replicas that are away to rehab, and promotes those that have caught up.",
    };
  }
</script>

<div class="view">
  {#if decisions.value}
    <div class="toolbar">
      <ObserverToggle suspended={decisions.value.Suspended} />
      <span class="ml-auto"><LiveIndicator polled={decisions} /></span>
    </div>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
    <div class="body" tabindex="0">
      <StatusSummary {...summarizeStatus(decisions.value)} />
      {#if decisions.value.ObserverLog.length}
        <section class="card">
          <HorizontalScroll>
            <table class="data-table">
              <thead><tr><th>Time</th><th>Database</th><th>Node</th><th>Decision</th><th>Reason</th></tr></thead>
              <tbody>
                {#each decisions.value.ObserverLog as d, i (i)}
                  {const [label, tone] = $derived(ACTIONS[d.Action] ?? [d.Action, ""])}
                  <tr>
                    <td class="muted timestamp">{formatTime(d.Date)}</td>
                    <td>{d.Database}</td>
                    <td>
                      {#if d.Node}<NodeBadge tag={d.Node} />{/if}
                    </td>
                    <td><span class="tag {tone}" title={d.Message}>{label}</span></td>
                    <td class="reason">{d.Reason && toSentence(d.Reason)}</td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </HorizontalScroll>
        </section>
      {:else}<p class="muted">No decisions yet. They appear here when a node fails or a replica catches up.</p>{/if}
    </div>
  {:else if decisions.failure}<ErrorMessage error={decisions.failure} />{/if}
</div>

<style>
  .timestamp {
    width: 1%;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }
  .reason {
    overflow-wrap: anywhere;
  }
</style>
