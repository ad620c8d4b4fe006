<!-- The restore points created by the backup schedules of a database. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { errorMessage } from "../../lib/api";
  import { lastBackup, type Schedule, type Target } from "./backups";
  import { listRestorePoints, newestPointTime, formatLaneSize, type Backup, type Lane, type Listing } from "./points";
  import RestorePointPicker from "./RestorePointPicker.svelte";
  import TargetProblems from "./TargetProblems.svelte";
  import { parseTime } from "./times";

  let { database, schedules, now }: { database: string; schedules: Schedule[]; now: number } = $props();

  // Listing a target takes requests that may cost money. If only the log has grown, the target is
  // listed at most once per POLL_MS, and a slow target less often.
  const POLL_MS = 5000;
  const BACKOFF_FACTOR = 50;

  // until is where the log ended before the listing
  let listings = $state.raw<Record<string, Listing & { until?: string | null }>>({});
  let idleUntil = $state<Record<string, number>>({});
  let loading = false;
  let lastListing = { backups: "", log: "", at: 0, took: 0, failed: false };

  const targets = $derived(schedules.flatMap((s) => s.Targets.map((t) => ({ s, t, key: `${s.TaskId}/${t.Target}/${t.Location}` }))));
  const backups = $derived(JSON.stringify(targets.map(({ s, t, key }) => [key, lastBackup([t]), t.Gaps, s.Verification?.At])));
  const log = $derived(JSON.stringify(targets.map(({ t }) => t.RestorableUntil)));

  $effect(() => {
    const isDue = now - lastListing.at > Math.max(POLL_MS, lastListing.took * BACKOFF_FACTOR);
    if (backups !== lastListing.backups || (isDue && (log !== lastListing.log || lastListing.failed))) void untrack(load);
  });

  // The backup files cannot show that nothing was written after them, but the node that owns the
  // schedule knows it.
  $effect(() => {
    for (const { s, t, key } of targets) {
      if (t.UnprotectedSec === 0 && s.Live && !s.Disabled && listings[key]?.until === t.RestorableUntil) idleUntil[key] = now;
    }
  });

  async function load() {
    if (loading) return;
    loading = true;
    const began = performance.now();
    lastListing = { backups, log, at: now, took: 0, failed: false };
    await Promise.all(
      targets.map(async ({ s, t, key }) => {
        const listing = await listRestorePoints({ FromTask: { Database: database, TaskId: s.TaskId, Target: t.Target } }).then(
          (found) => ({ ...found, until: t.RestorableUntil }),
          (e) => {
            lastListing.failed = true;
            return {
              lanes: listings[key]?.lanes ?? [],
              problems: [`Couldn't list ${t.Location}${t.Error ? "." : `: ${errorMessage(e)}`}`],
            };
          },
        );
        listings = { ...listings, [key]: listing };
      }),
    );
    lastListing.took = performance.now() - began;
    loading = false;
  }

  // Marks backups as proven or damaged. A drill restores the chain that is the newest when the
  // drill starts. The file names of a backup start with its timestamp.
  function annotateBackups(all: Backup[], s: Schedule, t: Target): Backup[] {
    const proven = s.Drills.filter((d) => d.Ok && d.Target === t.Target).map((d) =>
      all.findLast((b) => b.full && b.task === s.TaskId && b.at <= parseTime(d.At)),
    );
    return all.map((b) => ({
      ...b,
      proven: proven.includes(b),
      problem: b.problem ?? s.Verification?.Damaged.find((name) => name.includes(`${b.chain}/${b.file.split(".")[0]}.`)),
    }));
  }

  // A folder may also contain other databases, and earlier databases with the same name.
  const lanes = $derived(
    targets.flatMap(({ s, t, key }) =>
      (listings[key]?.lanes ?? [])
        .filter((lane) => lane.database.toLowerCase() === database.toLowerCase())
        .sort((a, b) => newestPointTime(b) - newestPointTime(a))
        .map((lane, i): Lane => ({
          ...lane,
          key: `${key}/${lane.key}`,
          name: t.Location,
          note: i ? "An earlier database of this name" : `${s.Name}, ${formatLaneSize(lane)}`,
          idleUntil: i ? undefined : idleUntil[key],
          backups: i ? lane.backups : annotateBackups(lane.backups, s, t),
        })),
    ),
  );
  const problems = $derived([...new Set(targets.flatMap(({ key }) => listings[key]?.problems ?? []))]);
  const isListed = $derived(targets.every(({ key }) => listings[key]));
</script>

<RestorePointPicker
  {lanes}
  {now}
  empty={!isListed ? "Reading the targets…" : problems.length ? "" : "No restore points yet. The first full backup creates one."}
>
  <TargetProblems {problems} />
</RestorePointPicker>
