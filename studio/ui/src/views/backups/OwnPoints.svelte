<!-- The restore points created by the backup schedules of a database. -->
<script lang="ts">
  import { untrack } from "svelte";

  import { messageOf } from "../../lib/api";
  import { lastBackup, type Schedule, type Target } from "./backups";
  import { list, newest, sizeOf, type Backup, type Lane, type Listing } from "./points";
  import Points from "./Points.svelte";
  import Problems from "./Problems.svelte";
  import { msOf } from "./times";

  let { database, schedules, now }: { database: string; schedules: Schedule[]; now: number } = $props();

  // Listing a target takes requests that may cost money. If only the log has grown, the target is
  // listed at most once per POLL_MS, and a slow target less often.
  const PAUSE_MS = 5000;
  const IDLE_SHARE = 50;

  // until is where the log ended before the listing
  let listings = $state.raw<Record<string, Listing & { until?: string | null }>>({});
  let quiet = $state<Record<string, number>>({});
  let looking = false;
  let listed = { backups: "", log: "", at: 0, took: 0, failed: false };

  const targets = $derived(schedules.flatMap((s) => s.Targets.map((t) => ({ s, t, key: `${s.TaskId}/${t.Target}/${t.Location}` }))));
  const backups = $derived(JSON.stringify(targets.map(({ s, t, key }) => [key, lastBackup([t]), t.Gaps, s.Verification?.At])));
  const log = $derived(JSON.stringify(targets.map(({ t }) => t.RestorableUntil)));

  $effect(() => {
    const isDue = now - listed.at > Math.max(PAUSE_MS, listed.took * IDLE_SHARE);
    if (backups !== listed.backups || (isDue && (log !== listed.log || listed.failed))) void untrack(look);
  });

  // The backup files cannot show that nothing was written after them, but the node that owns the
  // schedule knows it.
  $effect(() => {
    for (const { s, t, key } of targets) {
      if (t.UnprotectedSec === 0 && s.Live && !s.Disabled && listings[key]?.until === t.RestorableUntil) quiet[key] = now;
    }
  });

  async function look() {
    if (looking) return;
    looking = true;
    const began = performance.now();
    listed = { backups, log, at: now, took: 0, failed: false };
    await Promise.all(
      targets.map(async ({ s, t, key }) => {
        const listing = await list({ FromTask: { Database: database, TaskId: s.TaskId, Target: t.Target } }).then(
          (found) => ({ ...found, until: t.RestorableUntil }),
          (e) => {
            listed.failed = true;
            return { lanes: listings[key]?.lanes ?? [], problems: [`Couldn't list ${t.Location}${t.Error ? "." : `: ${messageOf(e)}`}`] };
          },
        );
        listings = { ...listings, [key]: listing };
      }),
    );
    listed.took = performance.now() - began;
    looking = false;
  }

  // Marks backups as proven or damaged. A drill restores the chain that is the newest when the
  // drill starts. The file names of a backup start with its timestamp.
  function marked(all: Backup[], s: Schedule, t: Target): Backup[] {
    const proven = s.Drills.filter((d) => d.Ok && d.Target === t.Target).map((d) =>
      all.findLast((b) => b.full && b.task === s.TaskId && b.at <= msOf(d.At)),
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
        .sort((a, b) => newest(b) - newest(a))
        .map((lane, i): Lane => ({
          ...lane,
          key: `${key}/${lane.key}`,
          name: t.Location,
          note: i ? "An earlier database of this name" : `${s.Name}, ${sizeOf(lane)}`,
          quiet: i ? undefined : quiet[key],
          backups: i ? lane.backups : marked(lane.backups, s, t),
        })),
    ),
  );
  const problems = $derived([...new Set(targets.flatMap(({ key }) => listings[key]?.problems ?? []))]);
  const isListed = $derived(targets.every(({ key }) => listings[key]));
</script>

<Points
  {lanes}
  {now}
  empty={!isListed ? "Reading the targets…" : problems.length ? "" : "No restore points yet. The first full backup creates one."}
>
  <Problems {problems} />
</Points>
