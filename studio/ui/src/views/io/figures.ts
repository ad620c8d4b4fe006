// Statistics of the I/O events in the visible range.

import type { Span } from "../../lib/timeline.svelte";
import { inSight, laneAt } from "./draw";
import { isWhole, trackOf, type Environment, type Event } from "./recording";

const LONGEST = 10;

export const COUNTED = { JournalWrite: "Journal writes", DataWrite: "Data writes", Sync: "Syncs" } as const;
type Counted = keyof typeof COUNTED;

export interface Sum {
  count: number;
  failed: number;
  size: number;
  time: number; // in milliseconds
  longest: number;
}

export interface Figures {
  sums: { env: Environment; of: Record<Counted, Sum> }[];
  longest: { env: Environment; e: Event }[];
}

const none = (): Sum => ({ count: 0, failed: 0, size: 0, time: 0, longest: 0 });

function add(sum: Sum, e: Event) {
  sum.count++;
  sum.failed += Number(e.failed);
  sum.size += e.size;
  sum.time += e.duration;
  sum.longest = Math.max(sum.longest, e.duration);
}

// computeStats returns the totals of each environment, and the slowest individual operations.
export function figures(list: Environment[], span: Span): Figures {
  const longest: Figures["longest"] = [];
  const sums = list.map((env) => {
    const of = { JournalWrite: none(), DataWrite: none(), Sync: none() };
    for (const e of inSight(env, span)) {
      if (e.type in of) add(of[e.type as Counted], e);
      if (isWhole(e.type) || (longest.length === LONGEST && e.duration <= longest.at(-1)!.e.duration)) continue;
      longest.push({ env, e });
      longest.sort((a, b) => b.e.duration - a.e.duration).splice(LONGEST);
    }
    return { env, of };
  });
  return { sums, longest };
}

// eventsAt returns the events of env within span, in the lane at offset y of its row, newest first.
export function under(env: Environment, y: number, span: Span): Event[] {
  const track = laneAt(env, y);
  return [...inSight(env, span)].filter((e) => trackOf(e.type) === track);
}
