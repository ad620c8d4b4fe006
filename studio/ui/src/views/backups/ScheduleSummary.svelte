<!--
  A readable summary of a backup schedule, with the buttons that change it. If the last error only
  repeats the error of a target, the summary says just that a target failed, because TargetStatus
  shows the message.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { formatOwnerReason } from "../../lib/format";
  import { del, databasePath, post } from "../../lib/api";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { link } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { findDatabase } from "../../lib/state.svelte";
  import NodeBadge from "../cluster/NodeBadge.svelte";
  import Card from "../subscriptions/Card.svelte";
  import type { Schedule } from "./backups";
  import { describeCron } from "./cron";
  import { encryptionText, kindText, retentionText } from "./definition";
  import DeleteScheduleNote from "./DeleteScheduleNote.svelte";
  import { formatLongDuration, formatLocal, parseTime, formatSince } from "./times";

  // `now` is the current time in Unix milliseconds. onChange is called after the schedule was
  // enabled, disabled or deleted.
  let { database, schedule, now, onChange }: { database: string; schedule: Schedule; now: number; onChange: () => Promise<void> } =
    $props();

  let deleting = $state(false); // the dialog that confirms the deletion is open

  const definition = $derived(schedule.Definition);

  async function toggleDisabled() {
    const { Name, TaskId, Disabled } = schedule;
    try {
      await post(databasePath(database, "admin/tasks/state"), { query: { key: TaskId, type: "Backup", disable: !Disabled } });
      notifySuccess(`${Name} ${Disabled ? "enabled" : "disabled"}.`);
      await onChange();
    } catch (e) {
      notifyError(e, `Couldn't ${Disabled ? "enable" : "disable"} ${Name}`);
    }
  }

  async function remove() {
    await del(databasePath(database, "admin/tasks"), { query: { id: schedule.TaskId, type: "Backup" } });
    notifySuccess(`${schedule.Name} deleted.`);
    await onChange();
  }
</script>

{#snippet frequency(cron: string | null | undefined, next: string | null)}
  {#if cron}
    {describeCron(cron)} <span class="muted">({definition.TimeZone || "UTC"})</span>
    {#if next}<div class="muted" title={formatLocal(parseTime(next))}>
        {parseTime(next) > now ? `Next in ${formatLongDuration(parseTime(next) - now)}` : "Due now"}
      </div>{/if}
  {:else}<span class="muted">Not scheduled</span>{/if}
{/snippet}

<Card title="Schedule">
  {#snippet tools()}
    {#if schedule.ServerWide}
      {#if may("operator")}<a class="button" href={link("backup-schedule", { id: schedule.TaskId }, "")}>Edit for all databases</a>{/if}
    {:else}
      <a class="button" href={link("backup-schedule", { id: schedule.TaskId })}>Edit</a>
      <button class="button" onclick={toggleDisabled}>{schedule.Disabled ? "Enable" : "Disable"}</button>
      <button class="button danger" onclick={() => (deleting = true)}>Delete</button>
    {/if}
  {/snippet}
  <dl>
    <dt>Kind</dt>
    <dd>{kindText(definition)}</dd>
    <dt>Full</dt>
    <dd>{@render frequency(definition.FullBackupFrequency, schedule.NextFull)}</dd>
    <dt>Incremental</dt>
    <dd>{@render frequency(definition.IncrementalBackupFrequency, schedule.NextIncremental)}</dd>
    <dt>Retention</dt>
    <dd>{retentionText(definition)}</dd>
    <dt>Drills</dt>
    <dd>{definition.SkipDrill ? "Only on request" : "After each full backup"}</dd>
    <dt>Encryption</dt>
    <dd>{encryptionText(definition, findDatabase(database)?.IsEncrypted ?? false)}</dd>
    <dt>Owner</dt>
    <dd>
      {#if schedule.Owner}<NodeBadge tag={schedule.Owner} />{/if}<span class="muted">{formatOwnerReason(schedule.Why)}</span>
      {#if !schedule.Live && schedule.Owner && !schedule.Disabled}<div class="warning">
          It doesn't respond. This is the last state that it saved.
        </div>{/if}
    </dd>
    {#if schedule.DelayUntil}<dt>Delayed</dt>
      <dd>Until {formatLocal(parseTime(schedule.DelayUntil))}</dd>{/if}
    {#if schedule.LastError}
      <dt>Last error</dt>
      <dd class="error">
        {schedule.Targets.some((t) => t.Error && schedule.LastError!.Message.includes(t.Error))
          ? "A target failed."
          : schedule.LastError.Message}
        <div class="muted">
          On node {schedule.LastError.Node}, {formatSince(parseTime(schedule.LastError.At), now)}.
          {#if schedule.RetryAt && parseTime(schedule.RetryAt) > now}Next try in {formatLongDuration(
              parseTime(schedule.RetryAt) - now,
            )}.{/if}
        </div>
      </dd>
    {/if}
  </dl>
</Card>

{#if deleting}
  <Confirm title="Delete the schedule {schedule.Name}?" confirmLabel="Delete schedule" onConfirm={remove} close={() => (deleting = false)}>
    <DeleteScheduleNote {definition} />
  </Confirm>
{/if}

<style>
  dl {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    align-items: baseline;
    gap: 7px 14px;
    margin: 6px 0 0;
  }
  dt {
    color: var(--muted);
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }
</style>
