<!--
  Explains the state of a task and its consequences: the next retry, dead letters, retained
  tombstones and the last error.
-->
<script lang="ts">
  import { ago, instant, many } from "../../lib/format";
  import Message from "../subscriptions/Message.svelte";
  import { seconds } from "../subscriptions/subscriptions";
  import { kindOf, pageOf } from "./kinds";
  import type { Row } from "./tasks";

  let { row, now }: { row: Row; now: number } = $props();

  const { Details: details, LastError: error } = $derived(row.task);
  const wait = $derived(details?.NextTry ? Math.ceil((instant(details.NextTry) - now) / 1000) : null);
  const reason = $derived(row.reason || (row.urgency === 2 ? (error?.Message ?? "") : ""));
</script>

{#if reason}<Message text={reason} />{/if}
{#if wait !== null && !row.task.Paused}
  <div class="soft small">Next {row.urgency === 2 ? "try" : "run"} {wait > 0 ? `in ${seconds(wait)}` : "now"}</div>
{/if}
{#if row.deadLetters}<div><a href={pageOf(row.task, "dead-letters")}>{many(row.deadLetters, "dead letter")}</a></div>{/if}
{#if details?.HeldTombstones}<div class="soft small">Holds back {many(details.HeldTombstones, "tombstone")}</div>{/if}
{#if details?.Note && kindOf(row.task).group === "Replication"}<div class="soft small">{details.Note}</div>{/if}
{#if error && row.urgency < 2}
  <div class="soft small"><Message text="Last error, {ago(error.At, now)} on node {error.Node}: {error.Message}" /></div>
{/if}

<style>
  a {
    display: inline-block;
    min-height: 24px;
  }
</style>
