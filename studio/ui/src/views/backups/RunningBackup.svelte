<!--
  The progress of a schedule's running operation, with a Cancel button. The operation can be a full
  or incremental backup, a restore drill or a verification.
-->
<script lang="ts">
  import { databasePath, post } from "../../lib/api";
  import { formatBytes } from "../../lib/format";
  import { notifyError } from "../../lib/notifications.svelte";
  import NoticeCard from "../cluster/NoticeCard.svelte";
  import { ACTION_TITLES, type RunningBackup } from "./backups";
  import { formatLongDuration, parseTime } from "./times";

  // name is the name of the schedule, and `now` is the server's time in Unix milliseconds.
  let { database, name, running, now }: { database: string; name: string; running: RunningBackup; now: number } = $props();

  let cancelingId = $state(0); // the ID of the operation that is being canceled

  const title = $derived(`${ACTION_TITLES[running.Kind]} of “${name}”`);
  const {
    Phase = "",
    DoneBytes = 0,
    TotalBytes = 0,
  } = $derived(running.Progress ?? ({} as Partial<NonNullable<RunningBackup["Progress"]>>));

  async function cancel() {
    try {
      await post(databasePath(database, "operations/kill"), { query: { id: (cancelingId = running.OperationId) } });
    } catch (e) {
      cancelingId = 0;
      notifyError(e, "Couldn't cancel the operation");
    }
  }
</script>

<NoticeCard {title}>
  {#if TotalBytes}<progress value={DoneBytes} max={TotalBytes} aria-label="Progress of {title}"></progress>
  {:else}<progress aria-label="Progress of {title}"></progress>{/if}
  <p class="muted small">
    {[Phase, TotalBytes ? `${formatBytes(DoneBytes)} of ${formatBytes(TotalBytes)}` : DoneBytes && formatBytes(DoneBytes)]
      .filter(Boolean)
      .join(": ") || "Starting"}. Running on node
    {running.Node} for {formatLongDuration(now - parseTime(running.Started))}.
  </p>
  {#snippet action()}
    {#if running.OperationId}
      {const isCanceled = $derived(cancelingId === running.OperationId)}
      <button class="button" disabled={isCanceled} onclick={cancel}>{isCanceled ? "Canceling…" : "Cancel"}</button>
    {/if}
  {/snippet}
</NoticeCard>

<style>
  progress {
    display: block;
    width: 100%;
    accent-color: var(--accent);
  }
</style>
