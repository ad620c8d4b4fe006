<!-- A readable summary of a backup schedule, with the buttons that change it. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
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

  let {
    database,
    schedule: s,
    now,
    onChange,
  }: { database: string; schedule: Schedule; now: number; onChange: () => Promise<void> } = $props();

  let deleting = $state(false);

  const d = $derived(s.Definition);

  async function toggle() {
    const { Name, TaskId, Disabled } = s;
    try {
      await post(databasePath(database, "admin/tasks/state"), { query: { key: TaskId, type: "Backup", disable: !Disabled } });
      notifySuccess(`${Name} ${Disabled ? "enabled" : "disabled"}.`);
      await onChange();
    } catch (e) {
      notifyError(e, `Couldn't ${Disabled ? "enable" : "disable"} ${Name}`);
    }
  }

  async function remove() {
    await del(databasePath(database, "admin/tasks"), { query: { id: s.TaskId, type: "Backup" } });
    notifySuccess(`${s.Name} deleted.`);
    await onChange();
  }
</script>

{#snippet when(cron: string | null | undefined, next: string | null)}
  {#if cron}
    {describeCron(cron)} <span class="soft">({d.TimeZone || "UTC"})</span>
    {#if next}<div class="soft" title={formatLocal(parseTime(next))}>
        {parseTime(next) > now ? `Next in ${formatLongDuration(parseTime(next) - now)}` : "Due now"}
      </div>{/if}
  {:else}<span class="soft">Not scheduled</span>{/if}
{/snippet}

<Card title="Schedule">
  {#snippet tools()}
    {#if s.ServerWide}
      {#if may("operator")}<a class="button" href={link("backup-schedule", { id: s.TaskId }, "")}>Edit for all databases</a>{/if}
    {:else}
      <a class="button" href={link("backup-schedule", { id: s.TaskId })}>Edit</a>
      <button class="button" onclick={toggle}>{s.Disabled ? "Enable" : "Disable"}</button>
      <button class="button danger" onclick={() => (deleting = true)}>Delete</button>
    {/if}
  {/snippet}
  <dl>
    <dt>Kind</dt>
    <dd>{kindText(d)}</dd>
    <dt>Full</dt>
    <dd>{@render when(d.FullBackupFrequency, s.NextFull)}</dd>
    <dt>Incremental</dt>
    <dd>{@render when(d.IncrementalBackupFrequency, s.NextIncremental)}</dd>
    <dt>Retention</dt>
    <dd>{retentionText(d)}</dd>
    <dt>Drills</dt>
    <dd>{d.SkipDrill ? "Only on request" : "After each full backup"}</dd>
    <dt>Encryption</dt>
    <dd>{encryptionText(d, findDatabase(database)?.IsEncrypted ?? false)}</dd>
    <dt>Owner</dt>
    <dd>
      {#if s.Owner}<NodeBadge tag={s.Owner} />{/if}<span class="soft">{s.Why}</span>
      {#if !s.Live && s.Owner && !s.Disabled}<div class="warn">It doesn't respond. This is the last state that it saved.</div>{/if}
    </dd>
    {#if s.DelayUntil}<dt>Delayed</dt>
      <dd>Until {formatLocal(parseTime(s.DelayUntil))}</dd>{/if}
    {#if s.LastError}
      <dt>Last error</dt>
      <dd class="bad">
        {s.Targets.some((t) => t.Error && s.LastError!.Message.includes(t.Error)) ? "A target failed." : s.LastError.Message}
        <div class="soft">
          On node {s.LastError.Node}, {formatSince(parseTime(s.LastError.At), now)}.
          {#if s.RetryAt && parseTime(s.RetryAt) > now}Next try in {formatLongDuration(parseTime(s.RetryAt) - now)}.{/if}
        </div>
      </dd>
    {/if}
  </dl>
</Card>

{#if deleting}
  <Confirm title="Delete the schedule {s.Name}?" confirmLabel="Delete schedule" onConfirm={remove} close={() => (deleting = false)}>
    <DeleteScheduleNote definition={d} />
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
    color: var(--soft);
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }
</style>
