<!--
  Shows the status and the delivery guarantee of a task, or of one transform of an ETL task. A
  transform is one of the scripts of the task, and has its own status.
-->
<script lang="ts">
  import { formatAgo, formatCount, formatTime } from "../../lib/format";
  import CollapsibleError from "../subscriptions/CollapsibleError.svelte";
  import Lag from "./Lag.svelte";
  import { GUARANTEES, type TaskStatusDetails, type Task } from "./tasks";

  // now is in Unix milliseconds.
  let { status, now }: { status: Partial<TaskStatusDetails> & Pick<Task, "Lag" | "Processed" | "LastError">; now: number } = $props();

  const guarantee = $derived(GUARANTEES[status.Guarantee ?? ""]);
</script>

<dl>
  {#if status.Reason}<dt>Reason</dt>
    <dd><CollapsibleError text={status.Reason} /></dd>{/if}
  {#if status.NextTry}<dt>Next try</dt>
    <dd>{formatTime(status.NextTry)}</dd>{/if}
  <dt>Lag</dt>
  <dd><Lag lag={status.Lag} {now} /></dd>
  <dt>Processed</dt>
  <dd>{formatCount(status.Processed)}</dd>
  {#if status.DeadLetters != null}<dt>Dead letters</dt>
    <dd>{formatCount(status.DeadLetters)}</dd>{/if}
  {#if status.HeldTombstones != null}<dt>Retained tombstones</dt>
    <dd>{formatCount(status.HeldTombstones)}</dd>{/if}
  {#if guarantee}<dt>Guarantee</dt>
    <dd>{guarantee.title}. <span class="muted">{guarantee.text}</span></dd>{/if}
  {#if status.Note}<dt>Note</dt>
    <dd>{status.Note}</dd>{/if}
  {#if status.LastError}<dt>Last error, {formatAgo(status.LastError.At, now)}</dt>
    <dd><CollapsibleError text={status.LastError.Message} /></dd>{/if}
</dl>

<style>
  dl {
    display: grid;
    grid-template-columns: minmax(90px, max-content) minmax(50%, 1fr);
    gap: 4px 20px;
    margin: 0;
  }
  dt {
    color: var(--muted);
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
    font-variant-numeric: tabular-nums;
  }
</style>
