<!--
  The backups of a database: whether its data can be restored, to which points in time, and which
  restore drills (test restores) prove it. A schedule makes backups, and writes them to one or more
  targets, such as a folder or an S3 bucket.
-->
<script lang="ts">
  import Archive from "@lucide/svelte/icons/archive";
  import Plus from "@lucide/svelte/icons/plus";

  import FormDialog from "../../components/FormDialog.svelte";
  import KeyMetrics, { type KeyMetric } from "../../components/KeyMetrics.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";
  import { databasePath } from "../../lib/api";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { refreshState } from "../../lib/state.svelte";
  import LiveIndicator from "../cluster/LiveIndicator.svelte";
  import {
    earliestTime,
    waitForBackupOperation,
    summarizeBackups,
    lastBackupTime,
    startAction,
    unprotectedDuration,
    ACTION_TITLES,
    type Schedule,
    type BackupStatus,
    type BackupAction,
  } from "./backups";
  import Drills from "./Drills.svelte";
  import DatabaseRestorePoints from "./DatabaseRestorePoints.svelte";
  import RunningBackup from "./RunningBackup.svelte";
  import ScheduleSummary from "./ScheduleSummary.svelte";
  import { TARGET_KINDS, TARGETS } from "./targets";
  import TargetStatus from "./TargetStatus.svelte";
  import TasksOffNotice from "./TasksOffNotice.svelte";
  import { formatLongDuration, parseTime, formatSince } from "./times";

  const database = currentRoute.database;
  const polled = new PolledResource<BackupStatus>(databasePath(database, "admin/backups"), undefined, 1000);

  // The choices in the "Back up now" dialog, or null while it is closed. id is the TaskId of the
  // chosen schedule.
  let dialog = $state<{ id: number; action: BackupAction } | null>(null);

  const status = $derived(polled.value);
  const now = $derived(status ? parseTime(status.Now) : 0); // server time, in Unix milliseconds
  const schedules = $derived(status?.Tasks ?? []);
  const enabledSchedules = $derived(schedules.filter((schedule) => !schedule.Disabled));
  const summary = $derived(status && summarizeBackups(database, status));

  const metrics = $derived.by((): KeyMetric[] => {
    // unprotectedMs is the age of the oldest write that may not be backed up yet. A write is
    // protected once any target has it, so the most up-to-date target counts.
    const [unprotectedMs] = schedules
      .flatMap((schedule) => schedule.Targets.flatMap((t) => unprotectedDuration(schedule, t, now) ?? []))
      .sort((a, b) => a - b);
    const last = lastBackupTime(schedules);
    const next = earliestTime(enabledSchedules.flatMap((schedule) => [schedule.NextFull, schedule.NextIncremental]));
    const [lastDrill] = schedules.flatMap((schedule) => schedule.Drills).sort((a, b) => parseTime(b.At) - parseTime(a.At));
    return [
      { name: "Unprotected for", value: unprotectedMs === undefined ? "–" : formatLongDuration(unprotectedMs) },
      { name: "Last backup", value: last ? formatSince(last, now) : "Never" },
      {
        name: "Last restore drill",
        value: lastDrill ? formatSince(parseTime(lastDrill.At), now) : "Never",
        note: lastDrill && (lastDrill.Ok ? "passed" : "failed"),
        warn: !lastDrill?.Ok,
      },
      { name: "Next backup", value: !next ? "–" : next > now ? `in ${formatLongDuration(next - now)}` : "Due now" },
    ];
  });

  // startAndNotify resolves once the server has accepted the action. A notification reports the
  // outcome, even if the user has left the view by then.
  async function startAndNotify(schedule: Schedule, action: BackupAction) {
    const id = await startAction(database, schedule, action);
    const label = `${ACTION_TITLES[action]} of ${database}`;
    waitForBackupOperation(database, id).then(
      ({ Status, Result }) => {
        if (Status === "Faulted") notifyError(Result?.Message ?? "", `${label} failed`);
        else
          notifySuccess(
            `${label} ${Status === "Canceled" ? "canceled" : action === "Drill" || action === "Verify" ? "passed" : "completed"}.`,
          );
      },
      (e) => notifyError(e, `Couldn't follow the ${ACTION_TITLES[action].toLowerCase()} of ${database}`),
    );
    await polled.refresh();
  }

  // actionRunner returns the `run` prop for the cards of a schedule. That function starts an
  // action, and reports a failure to start it as a notification.
  const actionRunner = (schedule: Schedule) => (action: BackupAction) =>
    startAndNotify(schedule, action).catch((e) => notifyError(e, `Couldn't start the ${ACTION_TITLES[action].toLowerCase()}`));

  async function refresh() {
    void refreshState(); // update the warning in the status bar
    await polled.refresh();
  }

  async function backUp() {
    await startAndNotify(
      schedules.find((schedule) => schedule.TaskId === dialog!.id)!,
      dialog!.action,
    );
    dialog = null;
  }
</script>

{#if status && summary}
  <div class="view">
    <div class="toolbar">
      {#if schedules.length}
        <button
          class="button primary"
          disabled={enabledSchedules.length === 0}
          title={enabledSchedules.length ? undefined : "Enable a schedule first"}
          onclick={() => (dialog = { id: enabledSchedules[0]!.TaskId, action: "Full" })}
        >
          <Archive size={15} /> Back up now
        </button>
      {/if}
      <a class={["button", { primary: schedules.length === 0 }]} href={link("backup-schedule")}><Plus size={15} /> New schedule</a>
      {#if may("operator")}<a class="button" href={link("restore", {}, "")}>Restore from another target</a>{/if}
      <span class="ml-auto"><LiveIndicator {polled} /></span>
    </div>
    <div class="body">
      <TasksOffNotice {database} />
      {#if schedules.length === 0}
        <section class="empty-state">
          <h2>{database} has no backup schedule</h2>
          <p class="muted">
            Replicas protect against lost machines, but not against a wrong delete. Choose a target, and the first backup starts when you
            save. After it, a restore drill proves that it can be restored.
          </p>
          <p class="target-types">
            {#each TARGET_KINDS as target (target)}<a class="button" href={link("backup-schedule", { target })}>
                {TARGETS[target].title}
              </a>{/each}
          </p>
        </section>
      {:else}
        <StatusSummary {...summary} />
        {#each status.Warnings.slice(1).filter((w) => w.Text !== summary.text) as w}<p class="extra-warning warning">{w.Text}</p>{/each}
        <KeyMetrics {metrics} />
        {#each schedules as schedule (schedule.TaskId)}
          {#if schedule.Running}<RunningBackup {database} name={schedule.Name} running={schedule.Running} {now} />{/if}
        {/each}
        {#if may("operator")}<DatabaseRestorePoints {database} {schedules} {now} />
        {:else}<p class="muted">Restoring requires the clearance Operator.</p>{/if}
        {#each schedules as schedule (schedule.TaskId)}
          <section class="schedule" aria-label={schedule.Name}>
            <h2>
              {schedule.Name}
              {#if schedule.Disabled}<span class="tag">Disabled</span>{/if}
            </h2>
            <div class="stack">
              <TargetStatus {schedule} {now} run={actionRunner(schedule)} />
              <Drills {schedule} {now} run={actionRunner(schedule)} />
            </div>
            <ScheduleSummary {database} {schedule} {now} onChange={refresh} />
          </section>
        {/each}
      {/if}
    </div>
  </div>
{:else if polled.failure}<ErrorMessage error={polled.failure} />{/if}

{#if dialog}
  <FormDialog title="Back up {database} now" submitLabel="Start backup" onSubmit={backUp} close={() => (dialog = null)}>
    {#if enabledSchedules.length > 1}
      <label class="field">
        <span>Schedule</span>
        <select class="input" bind:value={dialog.id}>
          {#each enabledSchedules as schedule (schedule.TaskId)}<option value={schedule.TaskId}>{schedule.Name}</option>{/each}
        </select>
      </label>
    {/if}
    <label class="checkbox-label">
      <input type="radio" name="work" value="Full" bind:group={dialog.action} /> Full <span class="muted">All data</span>
    </label>
    <label class="checkbox-label">
      <input type="radio" name="work" value="Incremental" bind:group={dialog.action} /> Incremental
      <span class="muted">What has changed since the last backup</span>
    </label>
  </FormDialog>
{/if}

<style>
  .empty-state {
    display: grid;
    gap: 10px;
    max-width: 640px;
  }
  .target-types {
    display: flex;
    flex-wrap: wrap;
    gap: 8px;
  }
  .target-types a {
    text-decoration: none;
  }
  .extra-warning {
    margin: -8px 0 14px 32px;
  }
  h2,
  .extra-warning {
    overflow-wrap: anywhere;
  }
  .schedule {
    display: grid;
    grid-template-columns: minmax(0, 1fr) 400px;
    align-items: start;
    gap: 8px 12px;
    margin-top: 18px;
  }
  .schedule > h2 {
    grid-column: 1 / -1;
  }
  .tag {
    font-weight: 400;
  }
  .stack {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  @media (max-width: 1180px) {
    .schedule {
      grid-template-columns: minmax(0, 1fr);
      gap: 12px;
    }
  }
</style>
