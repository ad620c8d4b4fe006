<!--
  The backups of a database: whether its data can be restored, to which points in time, and which
  restore drills prove it.
-->
<script lang="ts">
  import Archive from "@lucide/svelte/icons/archive";
  import Plus from "@lucide/svelte/icons/plus";

  import Form from "../../components/Form.svelte";
  import Headlines, { type Headline } from "../../components/Headlines.svelte";
  import Problem from "../../components/Problem.svelte";
  import Verdict from "../../components/Verdict.svelte";
  import { of } from "../../lib/api";
  import { done, problem } from "../../lib/notices.svelte";
  import { Polled } from "../../lib/polled.svelte";
  import { link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { refresh } from "../../lib/state.svelte";
  import Live from "../cluster/Live.svelte";
  import { earliest, ended, judge, lastBackup, start, unprotected, WORK, type Schedule, type Status, type Work } from "./backups";
  import Drills from "./Drills.svelte";
  import OwnPoints from "./OwnPoints.svelte";
  import Running from "./Running.svelte";
  import Summary from "./Summary.svelte";
  import { KINDS, TARGETS } from "./targets";
  import Targets from "./Targets.svelte";
  import TasksOff from "./TasksOff.svelte";
  import { length, msOf, since } from "./times";

  const database = place.database;
  const polled = new Polled<Status>(of(database, "admin/backups"), undefined, 1000);

  // the choices in the "Back up now" dialog
  let asking = $state<{ id: number; work: Work } | null>(null);

  const status = $derived(polled.value);
  const now = $derived(status ? msOf(status.Now) : 0);
  const schedules = $derived(status?.Tasks ?? []);
  const enabled = $derived(schedules.filter((s) => !s.Disabled));
  const verdict = $derived(status && judge(database, status));

  const figures = $derived.by((): Headline[] => {
    const [behind] = schedules.flatMap((s) => s.Targets.flatMap((t) => unprotected(s, t, now) ?? [])).sort((a, b) => a - b);
    const last = lastBackup(schedules);
    const next = earliest(enabled.flatMap((s) => [s.NextFull, s.NextIncremental]));
    const [drill] = schedules.flatMap((s) => s.Drills).sort((a, b) => msOf(b.At) - msOf(a.At));
    return [
      { name: "Unprotected for", value: behind === undefined ? "–" : length(behind) },
      { name: "Last backup", value: last ? since(last, now) : "Never" },
      {
        name: "Last restore drill",
        value: drill ? since(msOf(drill.At), now) : "Never",
        note: drill && (drill.Ok ? "passed" : "failed"),
        warn: !drill?.Ok,
      },
      { name: "Next backup", value: !next ? "–" : next > now ? `in ${length(next - now)}` : "Due now" },
    ];
  });

  // startWork resolves once the server has accepted the action. A notification reports the outcome,
  // even if the user has left the view by then.
  async function begin(s: Schedule, work: Work) {
    const id = await start(database, s, work);
    const what = `${WORK[work]} of ${database}`;
    ended(database, id).then(
      ({ Status, Result }) => {
        if (Status === "Faulted") problem(Result?.Message ?? "", `${what} failed`);
        else done(`${what} ${Status === "Canceled" ? "canceled" : work === "Drill" || work === "Verify" ? "passed" : "completed"}.`);
      },
      (e) => problem(e, `Couldn't follow the ${WORK[work].toLowerCase()} of ${database}`),
    );
    await polled.refresh();
  }

  const run = (s: Schedule) => (work: Work) => begin(s, work).catch((e) => problem(e, `Couldn't start the ${WORK[work].toLowerCase()}`));

  async function changed() {
    void refresh(); // update the warning in the status bar
    await polled.refresh();
  }

  async function backUp() {
    await begin(
      schedules.find((s) => s.TaskId === asking!.id)!,
      asking!.work,
    );
    asking = null;
  }
</script>

{#if status && verdict}
  <div class="view">
    <div class="bar">
      {#if schedules.length}
        <button
          class="button main"
          disabled={enabled.length === 0}
          title={enabled.length ? undefined : "Enable a schedule first"}
          onclick={() => (asking = { id: enabled[0]!.TaskId, work: "Full" })}
        >
          <Archive size={15} /> Back up now
        </button>
      {/if}
      <a class="button" class:main={schedules.length === 0} href={link("backup-schedule")}><Plus size={15} /> New schedule</a>
      {#if may("operator")}<a class="button" href={link("restore", {}, "")}>Restore from another target</a>{/if}
      <span class="push"><Live of={polled} /></span>
    </div>
    <div class="body">
      <TasksOff {database} />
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
        <Verdict {...verdict} />
        {#each status.Warnings.slice(1).filter((w) => w.Text !== verdict.text) as w}<p class="more warn">{w.Text}</p>{/each}
        <Headlines {figures} />
        {#each schedules as s (s.TaskId)}
          {#if s.Running}<Running {database} name={s.Name} running={s.Running} {now} />{/if}
        {/each}
        {#if may("operator")}<OwnPoints {database} {schedules} {now} />
        {:else}<p class="soft">Restoring requires the clearance Operator.</p>{/if}
        {#each schedules as s (s.TaskId)}
          <section class="schedule" aria-label={s.Name}>
            <h2>
              {s.Name}
              {#if s.Disabled}<span class="tag">Disabled</span>{/if}
            </h2>
            <div class="stack">
              <Targets schedule={s} {now} run={run(s)} />
              <Drills schedule={s} {now} run={run(s)} />
            </div>
            <Summary {database} schedule={s} {now} {changed} />
          </section>
        {/each}
      {/if}
    </div>
  </div>
{:else if polled.failure}<Problem error={polled.failure} />{/if}

{#if asking}
  <Form title="Back up {database} now" act="Start backup" send={backUp} close={() => (asking = null)}>
    {#if enabled.length > 1}
      <label class="field">
        <span>Schedule</span>
        <select class="input" bind:value={asking.id}>
          {#each enabled as s (s.TaskId)}<option value={s.TaskId}>{s.Name}</option>{/each}
        </select>
      </label>
    {/if}
    <label class="check">
      <input type="radio" name="work" value="Full" bind:group={asking.work} /> Full <span class="soft">All data</span>
    </label>
    <label class="check">
      <input type="radio" name="work" value="Incremental" bind:group={asking.work} /> Incremental
      <span class="soft">What has changed since the last backup</span>
    </label>
  </Form>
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
