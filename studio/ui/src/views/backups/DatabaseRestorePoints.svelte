<!--
  The restore points created by the backup schedules of a database. They are found by listing the
  files in each target of each schedule, and are shown as lanes (see Lane in points.ts). "The log"
  is the continuous log of transactions that a schedule can write between its backups.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import { errorMessage } from "../../lib/api";
  import { lastBackupTime, type Schedule, type Target } from "./backups";
  import { listRestorePoints, newestPointTime, formatLaneSize, type Backup, type Lane, type RestorePointList } from "./points";
  import RestorePointPicker from "./RestorePointPicker.svelte";
  import TargetProblems from "./TargetProblems.svelte";
  import { parseTime } from "./times";

  // now is the server's time, in Unix milliseconds. It advances with each poll of the parent.
  let { database, schedules, now }: { database: string; schedules: Schedule[]; now: number } = $props();

  // Listing a target takes requests that may cost money. The targets are listed at once if their
  // backups have changed. If only the log has grown, or the last listing failed, they are listed at
  // most once per POLL_MS, and less often if listing them is slow.
  const POLL_MS = 5000;
  const BACKOFF_FACTOR = 50; // the minimum interval, as a multiple of the last listing's duration

  // listings holds the listing of each target, by its key in `targets`. The property `until` is the
  // target's RestorableUntil, the end of its log, as reported just before the listing was made. As
  // long as the target still reports that value, the listing is up to date.
  let listings = $state.raw<Record<string, RestorePointList & { until?: string | null }>>({});
  // idleUntil holds, for each target, a time up to which nothing was written after its newest
  // restore point.
  let idleUntil = $state<Record<string, number>>({});
  let loading = false;
  // lastListing describes the latest call of load. `backups` and `log` are the signatures at its
  // start.
  let lastListing = { backups: "", log: "", at: 0, durationMs: 0, failed: false };

  const targets = $derived(
    schedules.flatMap((schedule) =>
      schedule.Targets.map((target) => ({ schedule, target, key: `${schedule.TaskId}/${target.Target}/${target.Location}` })),
    ),
  );
  // The signatures are strings that change when the server's status shows that a listing is
  // outdated: backupsSignature after a backup, a gap, a verification or a change of targets, and
  // logSignature when a log has grown.
  const backupsSignature = $derived(
    JSON.stringify(targets.map(({ schedule, target, key }) => [key, lastBackupTime([target]), target.Gaps, schedule.Verification?.At])),
  );
  const logSignature = $derived(JSON.stringify(targets.map(({ target }) => target.RestorableUntil)));

  $effect(() => {
    const isDue = now - lastListing.at > Math.max(POLL_MS, lastListing.durationMs * BACKOFF_FACTOR);
    if (backupsSignature !== lastListing.backups || (isDue && (logSignature !== lastListing.log || lastListing.failed))) void untrack(load);
  });

  // The backup files cannot show that nothing was written after them. Only the node that owns the
  // schedule knows that, so idleUntil comes from its status. The time advances only while that node
  // responds (Live) and reports that the target has every write (UnprotectedSec is 0), and the
  // listing is up to date.
  $effect(() => {
    for (const { schedule, target, key } of targets) {
      if (target.UnprotectedSec === 0 && schedule.Live && !schedule.Disabled && listings[key]?.until === target.RestorableUntil)
        idleUntil[key] = now;
    }
  });

  async function load() {
    if (loading) return;
    loading = true;
    const startedAt = performance.now();
    lastListing = { backups: backupsSignature, log: logSignature, at: now, durationMs: 0, failed: false };
    await Promise.all(
      targets.map(async ({ schedule, target, key }) => {
        const listing = await listRestorePoints({ FromTask: { Database: database, TaskId: schedule.TaskId, Target: target.Target } }).then(
          (result) => ({ ...result, until: target.RestorableUntil }),
          (e) => {
            lastListing.failed = true;
            return {
              lanes: listings[key]?.lanes ?? [],
              problems: [`Couldn't list ${target.Location}${target.Error ? "." : `: ${errorMessage(e)}`}`],
            };
          },
        );
        listings = { ...listings, [key]: listing };
      }),
    );
    lastListing.durationMs = performance.now() - startedAt;
    loading = false;
  }

  // annotateBackups marks backups as proven or damaged. A chain is a full backup with its
  // incremental backups. A restore drill restores the newest chain as of its start, so a successful
  // drill proves the last full backup before it.
  //
  // A backup is damaged if the last verification names one of its files. All file names of a backup
  // start with its timestamp, which is the part of b.file before the first dot.
  function annotateBackups(backups: Backup[], schedule: Schedule, target: Target): Backup[] {
    const proven = schedule.Drills.filter((d) => d.Ok && d.Target === target.Target).map((d) =>
      backups.findLast((b) => b.full && b.task === schedule.TaskId && b.at <= parseTime(d.At)),
    );
    return backups.map((b) => ({
      ...b,
      proven: proven.includes(b),
      problem: b.problem ?? schedule.Verification?.Damaged.find((name) => name.includes(`${b.chain}/${b.file.split(".")[0]}.`)),
    }));
  }

  // A target may also contain the backups of other databases, which are omitted, and of earlier
  // databases with the same name. The lane with the newest restore point (i is 0) is taken to be
  // the current database, and only that lane gets idleUntil and annotations.
  const lanes = $derived(
    targets.flatMap(({ schedule, target, key }) =>
      (listings[key]?.lanes ?? [])
        .filter((lane) => lane.database.toLowerCase() === database.toLowerCase())
        .sort((a, b) => newestPointTime(b) - newestPointTime(a))
        .map((lane, i): Lane => ({
          ...lane,
          key: `${key}/${lane.key}`,
          name: target.Location,
          note: i ? "An earlier database of this name" : `${schedule.Name}, ${formatLaneSize(lane)}`,
          idleUntil: i ? undefined : idleUntil[key],
          backups: i ? lane.backups : annotateBackups(lane.backups, schedule, target),
        })),
    ),
  );
  const problems = $derived([...new Set(targets.flatMap(({ key }) => listings[key]?.problems ?? []))]);
  const isListed = $derived(targets.every(({ key }) => listings[key]));
</script>

<RestorePointPicker
  {lanes}
  {now}
  emptyText={!isListed ? "Reading the targets…" : problems.length ? "" : "No restore points yet. The first full backup creates one."}
>
  <TargetProblems {problems} />
</RestorePointPicker>
