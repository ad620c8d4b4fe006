<!-- Lists the sinks that are connected to a hub. -->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import Sideways from "../../components/Sideways.svelte";
  import { count, many, time } from "../../lib/format";
  import { place } from "../../lib/router.svelte";
  import Letter from "../cluster/Letter.svelte";
  import Card from "../subscriptions/Card.svelte";
  import { modeOf, MODES, watchSinks } from "./replication";

  let { hub }: { hub: number } = $props();

  const list = watchSinks(place.database, () => hub);
</script>

<Card title="Connected sinks">
  {#if list.failure}<Problem error={list.failure} />{/if}
  {#if list.value?.OngoingTasks.length}
    <Sideways>
      <table class="plain">
        <thead>
          <tr><th>Database</th><th>Access</th><th>Address</th><th>Direction</th><th>Connected at</th><th>Lag</th><th>Served by</th></tr>
        </thead>
        <tbody>
          {#each list.value.OngoingTasks as sink, i (i)}
            <tr>
              <td>{sink.DestinationDatabase}</td>
              <td>{sink.AccessName}</td><td>{sink.DestinationUrl}</td><td>{MODES[modeOf(sink.Mode).name]}</td><td>
                {time(sink.Since)}
              </td><td>
                {count(sink.Lag)}{#if sink.HeldTombstones}<div class="soft small">
                    Holds back {many(sink.HeldTombstones, "tombstone")}
                  </div>{/if}
              </td>
              <td>
                {#if sink.ResponsibleNode.NodeTag}<Letter tag={sink.ResponsibleNode.NodeTag} />{/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </Sideways>
  {:else if list.value}<p class="soft">No sink is connected.</p>{/if}
</Card>
