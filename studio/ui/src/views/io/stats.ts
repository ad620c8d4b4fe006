// Statistics of the I/O events in the visible range.

import type { TimeRange } from "../../lib/timeline.svelte";
import { visibleEvents, laneAt } from "./draw";
import { isComposite, eventTrack, type Environment, type IoEvent } from "./recording";

const SLOWEST_COUNT = 10;

// COUNTED_TYPES lists the event types for which totals are computed, each with its column title.
export const COUNTED_TYPES = { JournalWrite: "Journal writes", DataWrite: "Data writes", Sync: "Syncs" } as const;
type CountedType = keyof typeof COUNTED_TYPES;

// IoTotals holds the totals of the events of one type in one environment.
export interface IoTotals {
  count: number;
  failed: number; // how many of the events failed
  size: number; // in bytes
  time: number; // the total duration, in milliseconds
  longest: number; // the longest duration, in milliseconds
}

export interface IoStats {
  sums: { env: Environment; byType: Record<CountedType, IoTotals> }[];
  slowest: { env: Environment; event: IoEvent }[];
}

const emptySum = (): IoTotals => ({ count: 0, failed: 0, size: 0, time: 0, longest: 0 });

function addEvent(sum: IoTotals, event: IoEvent) {
  sum.count++;
  sum.failed += Number(event.failed);
  sum.size += event.size;
  sum.time += event.duration;
  sum.longest = Math.max(sum.longest, event.duration);
}

// computeStats returns the totals of each environment, and the slowest individual operations.
export function computeStats(environments: Environment[], span: TimeRange): IoStats {
  const slowest: IoStats["slowest"] = [];
  const sums = environments.map((env) => {
    const byType = { JournalWrite: emptySum(), DataWrite: emptySum(), Sync: emptySum() };
    for (const event of visibleEvents(env, span)) {
      if (event.type in byType) addEvent(byType[event.type as CountedType], event);
      if (isComposite(event.type) || (slowest.length === SLOWEST_COUNT && event.duration <= slowest.at(-1)!.event.duration)) continue;
      slowest.push({ env, event });
      slowest.sort((a, b) => b.event.duration - a.event.duration).splice(SLOWEST_COUNT);
    }
    return { env, byType };
  });
  return { sums, slowest };
}

// eventsAt returns the events of env within span, in the lane at offset y of its row, newest first.
export function eventsAt(env: Environment, y: number, span: TimeRange): IoEvent[] {
  const track = laneAt(env, y);
  return [...visibleEvents(env, span)].filter((event) => eventTrack(event.type) === track);
}
