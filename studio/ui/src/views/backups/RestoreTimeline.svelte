<!--
  A chart of restore points on a shared time axis. It has a lane for each database in each target,
  and each lane is a slider. A lane shows the backups, the spans in which the continuous log can
  restore any moment, and the gaps in that log. Times are in Unix milliseconds.
-->
<script lang="ts">
  import { pointAtBackup, pointAtTime, adjacentBackup, newestPointTime, type Lane, type RestorePoint } from "./points";
  import { formatLocal, SECOND, roundStep, axisTicks } from "./times";

  let {
    lanes,
    selected,
    from,
    to,
    cursor,
    onSelect,
  }: {
    lanes: Lane[];
    selected: Lane;
    from: number; // `from` and `to` bound the visible range
    to: number;
    cursor: number | undefined; // the time to mark in the selected lane
    onSelect: (lane: Lane, point: RestorePoint) => void; // the point {} means the latest restore point
  } = $props();

  const SNAP_DISTANCE = 8; // the pointer snaps to a backup within this many pixels
  const LABEL_WIDTH = 110; // pixels per axis label

  let width = $state(0);

  // fractionAt returns the position of a time in the visible range, clamped to between 0 and 1.
  const fractionAt = (at: number) => Math.min(1, Math.max(0, (at - from) / (to - from)));
  const leftPercent = (at: number) => `${fractionAt(at) * 100}%`;
  const widthPercent = (range: { from: number; to: number }) => `${(fractionAt(range.to) - fractionAt(range.from)) * 100}%`;
  const visibleRanges = <T extends { from: number; to: number }>(ranges: T[]) => ranges.filter((r) => r.to >= from && r.from <= to);

  // visibleBackups returns the backups to draw. A lane may have thousands of incremental backups,
  // so at most one of them is drawn per three pixels. Full and damaged backups are always drawn.
  function visibleBackups(lane: Lane) {
    const inRange = lane.backups.filter((backup) => backup.at >= from && backup.at <= to);
    const incrementals = new Map(
      inRange
        .filter((backup) => !backup.full && !backup.problem)
        .map((backup) => [Math.round((fractionAt(backup.at) * width) / 3), backup]),
    );
    return [...incrementals.values(), ...inRange.filter((backup) => backup.full || backup.problem)];
  }

  // onPointer selects the backup near the pointer, or else the time under the pointer, rounded to a
  // second. The last pixel selects the end of the visible range.
  function onPointer(lane: Lane, event: PointerEvent) {
    const box = (event.currentTarget as HTMLElement).getBoundingClientRect();
    const msPerPixel = (to - from) / box.width;
    const at = from + (event.clientX - box.left) * msPerPixel;
    const [nearest] = visibleBackups(lane).sort((a, b) => Math.abs(a.at - at) - Math.abs(b.at - at));
    if (nearest && Math.abs(nearest.at - at) <= SNAP_DISTANCE * msPerPixel) onSelect(lane, pointAtBackup(nearest));
    else if (at >= to - msPerPixel) onSelect(lane, pointAtTime(lane, to));
    else onSelect(lane, pointAtTime(lane, Math.round(Math.max(from, at) / SECOND) * SECOND));
  }

  function onKeydown(lane: Lane, event: KeyboardEvent) {
    const at = cursor ?? to;
    const step = event.shiftKey ? SECOND : roundStep((to - from) / 100);
    // jump returns the next or the previous backup. After the last backup comes the latest restore
    // point, and before the first there is nothing.
    const jump = (direction: 1 | -1) => {
      const next = adjacentBackup(lane, at, direction);
      return next ? pointAtBackup(next) : direction > 0 ? {} : undefined;
    };
    // move returns the point one step later or earlier. Without a continuous log, there are no
    // restore points between two backups, so it jumps instead.
    const move = (direction: 1 | -1) =>
      lane.idleUntil || lane.spans.some((s) => s.last > s.first)
        ? pointAtTime(lane, (direction > 0 ? Math.floor : Math.ceil)(at / SECOND) * SECOND + direction * step)
        : jump(direction);
    const keys: Record<string, () => RestorePoint | undefined> = {
      ArrowLeft: () => move(-1),
      ArrowDown: () => move(-1),
      ArrowRight: () => move(1),
      ArrowUp: () => move(1),
      PageDown: () => jump(-1),
      PageUp: () => jump(1),
      Home: () => lane.backups[0] && pointAtBackup(lane.backups[0]),
      End: () => ({}),
    };
    if (!keys[event.key] || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    const next = keys[event.key]!();
    if (next) onSelect(lane, next);
  }
</script>

<div class="lanes">
  {#each lanes as lane (lane.key)}
    <div class={["name", { muted: lane !== selected }]}>
      <div title={lane.name}>{lane.name}</div>
      <div class="small muted">{lane.note}</div>
    </div>
    <div
      class="track"
      role="slider"
      tabindex="0"
      aria-label="Restore point in {lane.name}"
      aria-describedby="lane-keys"
      aria-valuemin={0}
      aria-valuemax={100}
      aria-valuenow={Math.round(fractionAt(cursor ?? to) * 100)}
      aria-valuetext={formatLocal(cursor ?? to)}
      onpointerdown={(event) => {
        if (event.button !== 0) return;
        event.currentTarget.setPointerCapture(event.pointerId);
        onPointer(lane, event);
      }}
      onpointermove={(event) => event.currentTarget.hasPointerCapture(event.pointerId) && onPointer(lane, event)}
      onkeydown={(event) => onKeydown(lane, event)}
    >
      {#each visibleRanges( [...lane.spans, ...((lane.idleUntil ?? 0) > newestPointTime(lane) ? [{ from: newestPointTime(lane), to: lane.idleUntil! }] : [])] ) as span}<i
          class="mark log-range"
          style:left={leftPercent(span.from)}
          style:width={widthPercent(span)}
        ></i>{/each}
      {#each visibleRanges(lane.gaps) as gap}
        <i
          class="mark gap"
          style:left={leftPercent(gap.from)}
          style:width={widthPercent(gap)}
          title="No restore points from {formatLocal(gap.from)} to {formatLocal(gap.to)}"
        ></i>
      {/each}
      {#each visibleBackups(lane) as backup}
        <i
          class={[
            "mark",
            backup.problem ? "full damaged" : backup.full ? "full" : "incremental",
            { proven: backup.proven && !backup.problem },
          ]}
          style:left={leftPercent(backup.at)}
          title="{backup.full ? 'Full' : 'Incremental'} backup, {formatLocal(backup.at)}{backup.problem ? `: ${backup.problem}` : ''}"
        ></i>
      {/each}
      {#if lane === selected && cursor !== undefined}<i class="cursor" style:left={leftPercent(cursor)}></i>{/if}
    </div>
  {/each}
  <div class="axis muted small" aria-hidden="true" bind:clientWidth={width}>
    {#each axisTicks(from, to, Math.max(2, width / LABEL_WIDTH)) as { at, label } (at)}
      {#if (1 - fractionAt(at)) * width > LABEL_WIDTH / 2}<span style:left={leftPercent(at)}>{label}</span>{/if}
    {/each}
  </div>
</div>
<div class="legend muted small">
  <span><i class="mark full proven"></i> Full, proven</span>
  <span><i class="mark full"></i> Full</span>
  <span><i class="mark incremental"></i> Incremental</span>
  <span><i class="mark log-range"></i> Any moment</span>
  <span><i class="mark gap"></i> Gap</span>
  <span><i class="mark full damaged"></i> Damaged</span>
  <span id="lane-keys">Arrow keys move, with Shift by one second. Page Up and Page Down go to a backup.</span>
</div>

<style>
  .lanes {
    display: grid;
    grid-template-columns: 190px minmax(0, 1fr);
    align-items: center;
    gap: 8px 16px;
    margin: 6px 8px 0 0;
  }
  .name {
    line-height: 1.3;
  }
  .name > div {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .track {
    position: relative;
    height: 24px;
    border-radius: 4px;
    outline-offset: 3px;
    background: var(--hover-bg);
    cursor: ew-resize;
    touch-action: pan-y;
    user-select: none;
  }
  .track i {
    position: absolute;
  }
  .log-range {
    inset-block: 0;
    min-width: 2px;
    background: color-mix(in srgb, var(--accent) 32%, var(--surface));
  }
  .gap {
    inset-block: 0;
    min-width: 4px;
    background: repeating-linear-gradient(-45deg, var(--error) 0 2px, transparent 2px 5px);
  }
  .incremental {
    inset-block: 6px;
    width: 2px;
    margin-left: -1px;
    background: var(--accent);
  }
  .full {
    top: 5px;
    width: 14px;
    height: 14px;
    margin-left: -7px;
    border: 2px solid var(--accent);
    border-radius: 50%;
    background: var(--surface);
  }
  .full.proven {
    border-color: var(--success);
    background: var(--success);
  }
  .full.damaged {
    border-color: var(--error);
    border-radius: 2px; /* color must not be the only cue */
    background: var(--error-bg);
  }
  .cursor {
    inset-block: -5px;
    width: 2px;
    margin-left: -1px;
    background: var(--text);
  }
  .axis {
    position: relative;
    grid-column: -2;
    height: 18px;
    margin-top: -6px;
  }
  .axis span {
    position: absolute;
    padding-left: 4px;
    border-left: 1px solid var(--border);
    white-space: nowrap;
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    gap: 2px 14px;
    margin-top: 8px;
  }
  .legend span {
    display: inline-flex;
    align-items: center;
    gap: 5px;
  }
  .legend .mark {
    height: 10px;
    margin: 0;
  }
  .legend .mark:not(.incremental) {
    width: 10px;
  }
  #lane-keys {
    margin-left: auto;
    visibility: hidden;
  }
  .lanes:focus-within + .legend #lane-keys {
    visibility: visible;
  }
  @media (max-width: 760px) {
    .lanes {
      grid-template-columns: minmax(0, 1fr);
    }
    #lane-keys {
      display: none;
    }
  }
</style>
