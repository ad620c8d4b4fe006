<!--
  Explains the state of a task and its consequences: the next retry, the last error, dead letters
  (items that the task failed to process and has set aside), and tombstones that the database
  retains until the task has sent those deletes.
-->
<script lang="ts">
  import { formatAgo, parseTimestamp, pluralize } from "../../lib/format";
  import CollapsibleError from "../subscriptions/CollapsibleError.svelte";
  import { formatSeconds } from "../subscriptions/subscriptions";
  import { taskKind, taskLink } from "./kinds";
  import type { Row } from "./tasks";

  let { row, now }: { row: Row; now: number } = $props(); // now is in Unix milliseconds

  const RECENT_ERROR_MS = 60_000; // for how long a task that has recovered still shows its last error

  const { Details: details, LastError: error } = $derived(row.task);
  const waitSeconds = $derived(details?.NextTry ? Math.ceil((parseTimestamp(details.NextTry) - now) / 1000) : null);
  // An urgency of 2 means that the task is failing or halted (see TaskHealth). If such a task has
  // no reason of its own, its last error is shown as the reason. For any other task, the last error
  // is only a small note at the end.
  const reason = $derived(row.reason || (row.urgency === 2 ? (error?.Message ?? "") : ""));
</script>

{#if reason}<CollapsibleError text={reason} />{/if}
{#if waitSeconds !== null && !row.task.Paused}
  <div class="muted small">Next {row.urgency === 2 ? "try" : "run"} {waitSeconds > 0 ? `in ${formatSeconds(waitSeconds)}` : "now"}</div>
{/if}
{#if row.deadLetters}<div><a href={taskLink(row.task, "dead-letters")}>{pluralize(row.deadLetters, "dead letter")}</a></div>{/if}
{#if details?.HeldTombstones}<div class="muted small">Holds back {pluralize(details.HeldTombstones, "tombstone")}</div>{/if}
{#if details?.Note && taskKind(row.task).group === "Replication"}<div class="muted small">{details.Note}</div>{/if}
{#if error && row.urgency < 2 && now - parseTimestamp(error.At) < RECENT_ERROR_MS}
  <div class="muted small"><CollapsibleError text="Last error, {formatAgo(error.At, now)} on node {error.Node}: {error.Message}" /></div>
{/if}

<style>
  a {
    display: inline-block;
    min-height: 24px;
  }
</style>
