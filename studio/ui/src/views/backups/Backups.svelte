<!--
  The backups of a database: whether its data can be restored, to which points in time, and which
  restore drills prove it.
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
  import { Polled } from "../../lib/polled.svelte";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { refreshState } from "../../lib/state.svelte";
  import LiveIndicator from "../cluster/LiveIndicator.svelte";
  import {
    earliest,
    waitForBackupOperation,
    summarizeBackups,
    lastBackup,
    startAction,
    unprotectedDuration,
    ACTION_TITLES,
    type Schedule,
    type Status,
    type BackupAction,
  } from "./backups";
  import Drills from "./Drills.svelte";
  import DatabaseRestorePoints from "./DatabaseRestorePoints.svelte";
  import RunningBackup from "./RunningBackup.svelte";
  import ScheduleSummary from "./ScheduleSummary.svelte";
  import { KINDS, TARGETS } from "./targets";
  import TargetStatus from "./TargetStatus.svelte";
  import TasksOffNotice from "./TasksOffNotice.svelte";
  import { formatLongDuration, parseTime, formatSince } from "./times";

  const database = currentRoute.database;
  const polled = new Polled<Status>(databasePath(database, "admin/backups"), undefined, 1000);

  // the choices in the "Back up now" dialog
  let dialog = $state<{ id: number; work: BackupAction } | null>(null);

  const status = $derived(polled.value);
  const now = $derived(status ? parseTime(status.Now) : 0);
  const schedules = $derived(status?.Tasks ?? []);
  const enabled = $derived(schedules.filter((s) => !s.Disabled));
  const summary = $derived(status && summarizeBackups(database, status));

  const stats = $derived.by((): KeyMetric[] => {
    const [unprotectedMs] = schedules.flatMap((s) => s.Targets.flatMap((t) => unprotectedDuration(s, t, now) ?? [])).sort((a, b) => a - b);
    const last = lastBackup(schedules);
    const next = earliest(enabled.flatMap((s) => [s.NextFull, s.NextIncremental]));
    const [drill] = schedules.flatMap((s) => s.Drills).sort((a, b) => parseTime(b.At) - parseTime(a.At));
    return [
      { name: "Unprotected for", value: unprotectedMs === undefined ? "–" : formatLongDuration(unprotectedMs) },
      { name: "Last backup", value: last ? formatSince(last, now) : "Never" },
      {
        name: "Last restore drill",
        value: drill ? formatSince(parseTime(drill.At), now) : "Never",
        note: drill && (drill.Ok ? "passed" : "failed"),
        warn: !drill?.Ok,
      },
      { name: "Next backup", value: !next ? "–" : next > now ? `in ${formatLongDuration(next - now)}` : "Due now" },
    ];
  });

  // startWork resolves once the server has accepted the action. A notification reports the outcome,
  // even if the user has left the view by then.
  async function startWork(s: Schedule, work: BackupAction) {
    const id = await startAction(database, s, work);
    const label = `${ACTION_TITLES[work]} of ${database}`;
    waitForBackupOperation(database, id).then(
      ({ Status, Result }) => {
        if (Status === "Faulted") notifyError(Result?.Message ?? "", `${label} failed`);
        else
          notifySuccess(`${label} ${Status === "Canceled" ? "canceled" : work === "Drill" || work === "Verify" ? "passed" : "completed"}.`);
      },
      (e) => notifyError(e, `Couldn't follow the ${ACTION_TITLES[work].toLowerCase()} of ${database}`),
    );
    await polled.refresh();
  }

  const run = (s: Schedule) => (work: BackupAction) =>
    startWork(s, work).catch((e) => notifyError(e, `Couldn't start the ${ACTION_TITLES[work].toLowerCase()}`));

  async function changed() {
    void refreshState(); // update the warning in the status bar
    await polled.refresh();
  }

  async function backUp() {
    await startWork(
      schedules.find((s) => s.TaskId === dialog!.id)!,
      dialog!.work,
    );
    dialog = null;
  }
</script>

{#if status && summary}
  <div class="view">
    <div class="bar">
      {#if schedules.length}
        <button
          class="button main"
          disabled={enabled.length === 0}
          title={enabled.length ? undefined : "Enable a schedule first"}
          onclick={() => (dialog = { id: enabled[0]!.TaskId, work: "Full" })}
        >
          <Archive size={15} /> Back up now
        </button>
      {/if}
      <a class="button" class:main={schedules.length === 0} href={link("backup-schedule")}><Plus size={15} /> New schedule</a>
      {#if may("operator")}<a class="button" href={link("restore", {}, "")}>Restore from another target</a>{/if}
      <span class="push"><LiveIndicator {polled} /></span>
    </div>
    <div class="body">
      <TasksOffNotice {database} />
      {#if schedules.length === 0}
        <section class="first">
          <h2>{database} has no backup schedule</h2>
          <p class="soft">
            Replicas protect against lost machines, but not against a wrong delete. Choose a target, and the first backup starts when you
            save. After it, a restore drill proves that it can be restored.
          </p>
          <p class="kinds">
            {#each KINDS as target (target)}<a class="button" href={link("backup-schedule", { target })}>{TARGETS[target].title}</a>{/each}
          </p>
        </section>
      {:else}
        <StatusSummary {...summary} />
        {#each status.Warnings.slice(1).filter((w) => w.Text !== summary.text) as w}<p class="more warn">{w.Text}</p>{/each}
        <KeyMetrics metrics={stats} />
        {#each schedules as s (s.TaskId)}
          {#if s.Running}<RunningBackup {database} name={s.Name} running={s.Running} {now} />{/if}
        {/each}
        {#if may("operator")}<DatabaseRestorePoints {database} {schedules} {now} />
        {:else}<p class="soft">Restoring requires the clearance Operator.</p>{/if}
        {#each schedules as s (s.TaskId)}
          <section class="schedule" aria-label={s.Name}>
            <h2>
              {s.Name}
              {#if s.Disabled}<span class="tag">Disabled</span>{/if}
            </h2>
            <div class="stack">
              <TargetStatus schedule={s} {now} run={run(s)} />
              <Drills schedule={s} {now} run={run(s)} />
            </div>
            <ScheduleSummary {database} schedule={s} {now} onChange={changed} />
          </section>
        {/each}
      {/if}
    </div>
  </div>
{:else if polled.failure}<ErrorMessage error={polled.failure} />{/if}

{#if dialog}
  <FormDialog title="Back up {database} now" submitLabel="Start backup" onSubmit={backUp} close={() => (dialog = null)}>
    {#if enabled.length > 1}
      <label class="field">
        <span>Schedule</span>
        <select class="input" bind:value={dialog.id}>
          {#each enabled as s (s.TaskId)}<option value={s.TaskId}>{s.Name}</option>{/each}
        </select>
      </label>
    {/if}
    <label class="check">
      <input type="radio" name="work" value="Full" bind:group={dialog.work} /> Full <span class="soft">All data</span>
    </label>
    <label class="check">
      <input type="radio" name="work" value="Incremental" bind:group={dialog.work} /> Incremental
      <span class="soft">What has changed since the last backup</span>
    </label>
  </FormDialog>
{/if}

<style>
  .first {
    display: grid;
    gap: 10px;
    max-width: 640px;
  }
  .kinds {
    display: flex;
    flex-wrap: wrap;
    gap: 8px;
  }
  .kinds a {
    text-decoration: none;
  }
  .more {
    margin: -8px 0 14px 32px;
  }
  h2,
  .more {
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
