<!--
  The status of each transform (script) of an ETL task, with its recent batches.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { send } from "../../lib/api";
  import { formatBytes, formatCount, formatDuration, pluralize, formatTime } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { may } from "../../lib/session.svelte";
  import Card from "../subscriptions/Card.svelte";
  import { apiPath } from "../tasks/draft.svelte";
  import TaskDetails from "../tasks/TaskDetails.svelte";
  import CardStack from "../tasks/CardStack.svelte";
  import { STATE_TONES, type TaskStatusDetails, type Task } from "../tasks/tasks";

  // name is the name of the task. unit is the noun for what its scripts produce, such as "row".
  let { name, unit }: { name: string; unit: string } = $props();

  interface Transform extends TaskStatusDetails, Pick<Task, "Lag" | "Processed" | "LastError"> {
    Name: string;
    // The most documents that the next batch reads. Only the node that owns the task reports
    // BatchSize and Batches.
    BatchSize: number | null;
    Batches:
      { Start: string; Documents: number; Rows: number; Bytes: number; Failed: number; TransformMs: number; LoadMs: number }[] | null;
  }

  const BATCHES_MAX = 10;

  const stats = new PolledResource<{ Results: { Owner: string | null; Transforms: Transform[] }[] }>(
    apiPath("etl/stats"),
    () => ({ name }),
    1000,
  );

  let resetting = $state<string | null>(null); // the transform to reset, once the user confirms

  const task = $derived(stats.value?.Results[0]);
  const recentBatches = (transform: Transform) =>
    (transform.Batches ?? []).toSorted((a, b) => Date.parse(b.Start) - Date.parse(a.Start)).slice(0, BATCHES_MAX);

  async function reset(transformationName: string) {
    await send("RESET", apiPath("admin/etl"), { query: { configurationName: name, transformationName }, body: {} });
    notifySuccess(`${transformationName} starts from the beginning.`);
    await stats.refresh();
  }
</script>

{#if stats.failure}<ErrorMessage error={stats.failure} />{/if}
<CardStack>
  {#each task?.Transforms ?? [] as transform (transform.Name)}
    <Card title={transform.Name}>
      {#snippet tools()}
        <span class="tag {STATE_TONES[transform.Status ?? '']}">{transform.Status}</span>
        {#if may("admin")}<button class="button" aria-label="Reset {transform.Name}" onclick={() => (resetting = transform.Name)}>
            Reset
          </button>{/if}
      {/snippet}
      <TaskDetails status={transform} now={stats.receivedAt} />
      <h3>
        Recent batches {#if transform.BatchSize}<span class="muted small">
            up to {pluralize(transform.BatchSize, "document")} in the next one
          </span>{/if}
      </h3>
      {#if transform.Batches?.length}
        <HorizontalScroll>
          <table class="data-table">
            <thead>
              <tr>
                <th>Start</th>
                {#each ["Read", `${unit}s made`, "Failed", "Size", "Script", "Load"] as title (title)}<th class="number">{title}</th>{/each}
              </tr>
            </thead>
            <tbody>
              {#each recentBatches(transform) as batch, i (i)}
                <tr>
                  <td class="start">{formatTime(batch.Start)}</td>
                  <td class="number">{formatCount(batch.Documents)}</td>
                  <td class="number">{formatCount(batch.Rows)}</td>
                  <td class={["number", { error: batch.Failed }]}>{formatCount(batch.Failed)}</td>
                  <td class="number">{formatBytes(batch.Bytes)}</td>
                  <td class="number">{formatDuration(batch.TransformMs)}</td>
                  <td class="number">{formatDuration(batch.LoadMs)}</td>
                </tr>
              {/each}
            </tbody>
          </table>
        </HorizontalScroll>
      {:else if !transform.BatchSize && task?.Owner}<p class="muted">
          Only the owner, node {task.Owner}, knows them while the transform runs.
        </p>
      {:else}<p class="muted">None since the transform started.</p>{/if}
    </Card>
  {/each}
</CardStack>

{#if resetting !== null}
  <Confirm title="Reset {resetting}?" confirmLabel="Reset transform" onConfirm={() => reset(resetting!)} close={() => (resetting = null)}>
    <p>The transform forgets its position, and sends all its documents again. Nothing is removed from the target first.</p>
  </Confirm>
{/if}

<style>
  h3 {
    margin-top: 12px;
  }
  h3 span {
    font-weight: 400;
  }
  th::first-letter {
    text-transform: uppercase;
  }
  .start {
    white-space: nowrap;
  }
</style>
