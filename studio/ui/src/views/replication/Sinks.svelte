<!-- Lists the sinks that are connected to a hub. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { formatCount, pluralize, formatTime } from "../../lib/format";
  import { currentRoute } from "../../lib/router.svelte";
  import NodeBadge from "../cluster/NodeBadge.svelte";
  import Card from "../subscriptions/Card.svelte";
  import { parseMode, MODES, watchSinks } from "./replication";

  let { hubId }: { hubId: number } = $props();

  const polled = watchSinks(currentRoute.database, () => hubId);
</script>

<Card title="Connected sinks">
  {#if polled.failure}<ErrorMessage error={polled.failure} />{/if}
  {#if polled.value?.OngoingTasks.length}
    <HorizontalScroll>
      <table class="data-table">
        <thead>
          <tr><th>Database</th><th>Access</th><th>Address</th><th>Direction</th><th>Connected at</th><th>Lag</th><th>Served by</th></tr>
        </thead>
        <tbody>
          {#each polled.value.OngoingTasks as sink, i (i)}
            <tr>
              <td>{sink.DestinationDatabase}</td>
              <td>{sink.AccessName}</td><td>{sink.DestinationUrl}</td><td>{MODES[parseMode(sink.Mode).name]}</td><td>
                {formatTime(sink.Since)}
              </td><td>
                {formatCount(sink.Lag)}{#if sink.HeldTombstones}<div class="muted small">
                    Holds back {pluralize(sink.HeldTombstones, "tombstone")}
                  </div>{/if}
              </td>
              <td>
                {#if sink.ResponsibleNode.NodeTag}<NodeBadge tag={sink.ResponsibleNode.NodeTag} />{/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </HorizontalScroll>
  {:else if polled.value}<p class="muted">No sink is connected.</p>{/if}
</Card>
