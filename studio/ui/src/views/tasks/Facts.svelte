<!-- The status of a task or one of its transforms, and its delivery guarantee. -->
<script lang="ts">
  import { ago, count, time } from "../../lib/format";
  import Message from "../subscriptions/Message.svelte";
  import Lag from "./Lag.svelte";
  import { GUARANTEES, type Details, type Task } from "./tasks";

  let { of, now }: { of: Partial<Details> & Pick<Task, "Lag" | "Processed" | "LastError">; now: number } = $props();

  const guarantee = $derived(GUARANTEES[of.Guarantee ?? ""]);
</script>

<dl>
  {#if of.Reason}<dt>Reason</dt>
    <dd><Message text={of.Reason} /></dd>{/if}
  {#if of.NextTry}<dt>Next try</dt>
    <dd>{time(of.NextTry)}</dd>{/if}
  <dt>Lag</dt>
  <dd><Lag lag={of.Lag} {now} /></dd>
  <dt>Processed</dt>
  <dd>{count(of.Processed)}</dd>
  {#if of.DeadLetters != null}<dt>Dead letters</dt>
    <dd>{count(of.DeadLetters)}</dd>{/if}
  {#if of.HeldTombstones != null}<dt>Tombstones held back</dt>
    <dd>{count(of.HeldTombstones)}</dd>{/if}
  {#if guarantee}<dt>Guarantee</dt>
    <dd>{guarantee.title}. <span class="soft">{guarantee.text}</span></dd>{/if}
  {#if of.Note}<dt>Note</dt>
    <dd>{of.Note}</dd>{/if}
  {#if of.LastError}<dt>Last error, {ago(of.LastError.At, now)}</dt>
    <dd><Message text={of.LastError.Message} /></dd>{/if}
</dl>

<style>
  dl {
    display: grid;
    grid-template-columns: minmax(90px, max-content) minmax(50%, 1fr);
    gap: 4px 20px;
    margin: 0;
  }
  dt {
    color: var(--soft);
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
    font-variant-numeric: tabular-nums;
  }
</style>
