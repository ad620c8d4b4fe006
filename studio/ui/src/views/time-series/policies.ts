// Converts the time series configuration between the server's format and the form.

import { many } from "../../lib/format";
import { daysOf, spanOf } from "../keeping/policies";

interface TimeValue {
  Value: number;
  Unit: "None" | "Second" | "Month";
}

interface Policy {
  Name: string;
  RetentionTime: TimeValue;
  AggregationTime?: TimeValue;
}

export interface Stored {
  Collections?: Record<string, { Disabled?: boolean; RawPolicy?: Policy | null; Policies?: Policy[] | null }> | null;
  NamedValues?: Record<string, Record<string, string[] | null> | null> | null;
  PolicyCheckFrequency?: string | null; // a time span, such as "00:30:00"
}

// The units of the form, largest first. The server counts in seconds or months.
export const UNITS = {
  year: { Unit: "Month", Value: 12 },
  month: { Unit: "Month", Value: 1 },
  day: { Unit: "Second", Value: 86_400 },
  hour: { Unit: "Second", Value: 3600 },
  minute: { Unit: "Second", Value: 60 },
  second: { Unit: "Second", Value: 1 },
} as const;
export type Unit = keyof typeof UNITS;

export const VALUE_MAX = 2 ** 31 - 1; // in seconds or months
export const NAMES_MAX = 32; // the most values that an entry can have

export interface Length {
  count: number | null;
  unit: Unit | "forever";
}

export interface Rollup {
  name: string;
  every: Length;
  keep: Length;
}

export interface Collection {
  name: string;
  on: boolean;
  keep: Length; // the retention of raw entries
  rollups: Rollup[];
}

export interface Named {
  collection: string;
  series: string;
  values: string[];
}

export interface Draft {
  collections: Collection[];
  named: Named[];
  minutes: number | null; // the interval between policy runs; null means the default
}

export const forever = (): Length => ({ count: null, unit: "forever" });

function lengthOf(v: TimeValue | undefined): Length {
  const unit = (Object.keys(UNITS) as Unit[]).find((u) => UNITS[u].Unit === v?.Unit && v.Value % UNITS[u].Value === 0);
  return unit ? { count: v!.Value / UNITS[unit].Value, unit } : forever();
}

const timeOf = ({ count, unit }: Length): TimeValue =>
  unit === "forever" ? { Value: VALUE_MAX, Unit: "None" } : { Value: (count ?? 0) * UNITS[unit].Value, Unit: UNITS[unit].Unit };

export function draftOf(stored: Stored | null): Draft {
  const days = daysOf(stored?.PolicyCheckFrequency);
  return {
    collections: Object.entries(stored?.Collections ?? {}).map(([name, c]) => ({
      name,
      on: !c.Disabled,
      keep: lengthOf(c.RawPolicy?.RetentionTime),
      rollups: (c.Policies ?? []).map((p) => ({ name: p.Name, every: lengthOf(p.AggregationTime), keep: lengthOf(p.RetentionTime) })),
    })),
    named: Object.entries(stored?.NamedValues ?? {}).flatMap(([collection, all]) =>
      Object.entries(all ?? {}).map(([series, values]) => ({ collection, series, values: [...(values ?? [])] })),
    ),
    minutes: days && Number((days * 1440).toFixed(3)),
  };
}

export function storedOf(draft: Draft): Stored {
  // Collection names are case-insensitive on the server, so merge the names for "Users" and
  // "users".
  const named = new Map<string, [collection: string, series: [string, string[]][]]>();
  for (const n of draft.named) {
    const key = n.collection.trim().toLowerCase();
    if (!named.has(key)) named.set(key, [n.collection.trim(), []]);
    named.get(key)![1].push([n.series.trim(), n.values.map((v) => v.trim())]);
  }
  return {
    Collections: Object.fromEntries(
      draft.collections.map((c) => [
        c.name,
        {
          Disabled: !c.on,
          RawPolicy: { Name: "rawpolicy", RetentionTime: timeOf(c.keep) },
          Policies: c.rollups.map((r) => ({ Name: r.name.trim(), AggregationTime: timeOf(r.every), RetentionTime: timeOf(r.keep) })),
        },
      ]),
    ),
    NamedValues: Object.fromEntries([...named.values()].map(([collection, series]) => [collection, Object.fromEntries(series)])),
    PolicyCheckFrequency: draft.minutes ? spanOf(draft.minutes / 1440) : null,
  };
}

const same = (a: string, b: string) => a.trim().toLowerCase() === b.trim().toLowerCase();

// validateNames returns the error in row i, or "". Duplicate rows are an error, because the server
// would keep only one row per time series.
export function mistakeOf(named: Named[], i: number): string {
  const { collection, series, values } = named[i]!;
  if (series && named.slice(0, i).some((n) => same(n.collection, collection) && same(n.series, series)))
    return `${series} in ${collection} already has names. Remove one of the two.`;
  const twice = values.find((v, k) => v && values.slice(0, k).some((before) => same(before, v)));
  return twice ? `Two values are called ${twice}. Give each its own name.` : "";
}

const secondsOf = (length: Length) => {
  const { Value, Unit } = timeOf(length);
  return Unit === "None" ? Infinity : Unit === "Month" ? Value * 30.5 * 86_400 : Value;
};

// describeDeletions lists the entries that the old configuration kept and the new one deletes.
export function losses(before: Draft, after: Draft): string[] {
  return after.collections
    .filter((c) => c.on)
    .flatMap((c) => {
      const was = before.collections.find((b) => b.on && same(b.name, c.name));
      return [
        { what: "Raw entries", keep: c.keep, kept: was?.keep },
        ...c.rollups.map((r) => ({ what: `${r.name} rollups`, keep: r.keep, kept: was?.rollups.find((b) => same(b.name, r.name))?.keep })),
      ]
        .filter(({ keep, kept }) => secondsOf(keep) < secondsOf(kept ?? forever()))
        .map(({ what, keep }) => `${what} in ${c.name} older than ${many(keep.count!, keep.unit)}`);
    });
}

// nextRollup suggests a rollup that is coarser than the collection's existing ones.
export function nextRollup({ rollups }: Collection): Rollup {
  const coarsest = Math.max(0, ...rollups.map((r) => secondsOf(r.every)));
  const unit = (["hour", "day", "month", "year"] as const).find((unit) => secondsOf({ count: 1, unit }) > coarsest);
  return {
    name: unit ? `By${unit[0]!.toUpperCase()}${unit.slice(1)}` : "",
    every: { count: unit ? 1 : null, unit: unit ?? "year" },
    keep: forever(),
  };
}
