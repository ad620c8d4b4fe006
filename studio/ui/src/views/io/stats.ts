// Statistics of the I/O events in the visible range.

import type { TimeRange } from "../../lib/timeline.svelte";
import { visibleEvents, laneAt } from "./draw";
import { isComposite, trackOf, type Environment, type Event } from "./recording";

const SLOWEST_COUNT = 10;

export const COUNTED = { JournalWrite: "Journal writes", DataWrite: "Data writes", Sync: "Syncs" } as const;
type Counted = keyof typeof COUNTED;

export interface Sum {
  count: number;
  failed: number;
  size: number;
  time: number; // in milliseconds
  longest: number;
}

export interface IoStats {
  sums: { env: Environment; byType: Record<Counted, Sum> }[];
  longest: { env: Environment; e: Event }[];
}

const emptySum = (): Sum => ({ count: 0, failed: 0, size: 0, time: 0, longest: 0 });

function add(sum: Sum, e: Event) {
  sum.count++;
  sum.failed += Number(e.failed);
  sum.size += e.size;
  sum.time += e.duration;
  sum.longest = Math.max(sum.longest, e.duration);
}

// computeStats returns the totals of each environment, and the slowest individual operations.
export function computeStats(list: Environment[], span: TimeRange): IoStats {
  const longest: IoStats["longest"] = [];
  const sums = list.map((env) => {
    const byType = { JournalWrite: emptySum(), DataWrite: emptySum(), Sync: emptySum() };
    for (const e of visibleEvents(env, span)) {
      if (e.type in byType) add(byType[e.type as Counted], e);
      if (isComposite(e.type) || (longest.length === SLOWEST_COUNT && e.duration <= longest.at(-1)!.e.duration)) continue;
      longest.push({ env, e });
      longest.sort((a, b) => b.e.duration - a.e.duration).splice(SLOWEST_COUNT);
    }
    return { env, byType };
  });
  return { sums, longest };
}

// eventsAt returns the events of env within span, in the lane at offset y of its row, newest first.
export function eventsAt(env: Environment, y: number, span: TimeRange): Event[] {
  const track = laneAt(env, y);
  return [...visibleEvents(env, span)].filter((e) => trackOf(e.type) === track);
}
