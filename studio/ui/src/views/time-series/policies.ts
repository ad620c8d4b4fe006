// Converts the time series configuration between the server's format and the form.

import { pluralize } from "../../lib/format";
import { spanToDays, daysToSpan } from "../revisions-expiration/policies";

// TimeValue is a period in the format of the server. The unit "None" means forever.
interface TimeValue {
  Value: number;
  Unit: "None" | "Second" | "Month";
}

interface Policy {
  Name: string;
  RetentionTime: TimeValue;
  AggregationTime?: TimeValue;
}

// TimeSeriesConfig is the configuration in the format of the server. RawPolicy sets the retention
// of the raw entries, and Policies are the rollups. NamedValues holds the names of the values by
// collection, and then by time series.
export interface TimeSeriesConfig {
  Collections?: Record<string, { Disabled?: boolean; RawPolicy?: Policy | null; Policies?: Policy[] | null }> | null;
  NamedValues?: Record<string, Record<string, string[] | null> | null> | null;
  PolicyCheckFrequency?: string | null; // a time span, such as "00:30:00"
}

// UNITS are the units of the form, largest first, each with its length in one of the server's two
// units, seconds and months.
export const UNITS = {
  year: { Unit: "Month", Value: 12 },
  month: { Unit: "Month", Value: 1 },
  day: { Unit: "Second", Value: 86_400 },
  hour: { Unit: "Second", Value: 3600 },
  minute: { Unit: "Second", Value: 60 },
  second: { Unit: "Second", Value: 1 },
} as const;
export type Unit = keyof typeof UNITS;

export const VALUE_MAX = 2 ** 31 - 1; // the largest TimeValue.Value, in seconds or months
export const NAMES_MAX = 32; // one name for each value that a time series entry can have

export interface Period {
  count: number | null; // null if the unit is "forever" or the input is empty
  unit: Unit | "forever";
}

// A Rollup aggregates the entries of each interval into one entry of another time series.
export interface Rollup {
  name: string;
  interval: Period;
  retention: Period;
}

// Collection holds the policies for the time series of one collection.
export interface Collection {
  name: string;
  enabled: boolean;
  retention: Period; // the retention of raw entries
  rollups: Rollup[];
}

export interface NamedValues {
  collection: string;
  series: string;
  values: string[]; // the names of an entry's values, in order
}

// Draft is the configuration as the form edits it.
export interface Draft {
  collections: Collection[];
  namedValues: NamedValues[];
  checkMinutes: number | null; // the interval between policy runs; null means the default
}

export const forever = (): Period => ({ count: null, unit: "forever" });

// toPeriod expresses v in the largest unit that divides it. A missing v means forever.
function toPeriod(v: TimeValue | undefined): Period {
  const unit = (Object.keys(UNITS) as Unit[]).find((u) => UNITS[u].Unit === v?.Unit && v.Value % UNITS[u].Value === 0);
  return unit ? { count: v!.Value / UNITS[unit].Value, unit } : forever();
}

const toTimeValue = ({ count, unit }: Period): TimeValue =>
  unit === "forever" ? { Value: VALUE_MAX, Unit: "None" } : { Value: (count ?? 0) * UNITS[unit].Value, Unit: UNITS[unit].Unit };

// toDraft converts the configuration for the form. The check interval is converted through days, of
// 1440 minutes each, here and in toStored.
export function toDraft(stored: TimeSeriesConfig | null): Draft {
  const days = spanToDays(stored?.PolicyCheckFrequency);
  return {
    collections: Object.entries(stored?.Collections ?? {}).map(([name, c]) => ({
      name,
      enabled: !c.Disabled,
      retention: toPeriod(c.RawPolicy?.RetentionTime),
      rollups: (c.Policies ?? []).map((p) => ({
        name: p.Name,
        interval: toPeriod(p.AggregationTime),
        retention: toPeriod(p.RetentionTime),
      })),
    })),
    namedValues: Object.entries(stored?.NamedValues ?? {}).flatMap(([collection, all]) =>
      Object.entries(all ?? {}).map(([series, values]) => ({ collection, series, values: [...(values ?? [])] })),
    ),
    checkMinutes: days && Number((days * 1440).toFixed(3)),
  };
}

export function toStored(draft: Draft): TimeSeriesConfig {
  // Collection names are case-insensitive on the server, so rows for "Users" and "users" are merged
  // under the first spelling.
  const named = new Map<string, [collection: string, series: [string, string[]][]]>();
  for (const n of draft.namedValues) {
    const key = n.collection.trim().toLowerCase();
    if (!named.has(key)) named.set(key, [n.collection.trim(), []]);
    named.get(key)![1].push([n.series.trim(), n.values.map((v) => v.trim())]);
  }
  return {
    Collections: Object.fromEntries(
      draft.collections.map((c) => [
        c.name,
        {
          Disabled: !c.enabled,
          RawPolicy: { Name: "rawpolicy", RetentionTime: toTimeValue(c.retention) },
          Policies: c.rollups.map((r) => ({
            Name: r.name.trim(),
            AggregationTime: toTimeValue(r.interval),
            RetentionTime: toTimeValue(r.retention),
          })),
        },
      ]),
    ),
    NamedValues: Object.fromEntries([...named.values()].map(([collection, series]) => [collection, Object.fromEntries(series)])),
    PolicyCheckFrequency: draft.checkMinutes ? daysToSpan(draft.checkMinutes / 1440) : null,
  };
}

const sameName = (a: string, b: string) => a.trim().toLowerCase() === b.trim().toLowerCase();

// validateNames returns the error in named[i], or "". Two rows for the same time series are an
// error, because the server would keep only one of them. So are two values with the same name.
export function validateNames(named: NamedValues[], i: number): string {
  const { collection, series, values } = named[i]!;
  if (series && named.slice(0, i).some((n) => sameName(n.collection, collection) && sameName(n.series, series)))
    return `${series} in ${collection} already has names. Remove one of the two.`;
  const duplicate = values.find((v, k) => v && values.slice(0, k).some((before) => sameName(before, v)));
  return duplicate ? `Two values are called ${duplicate}. Give each its own name.` : "";
}

// toSeconds returns the approximate length of a period, for comparisons. A month counts as 30.5
// days.
const toSeconds = (period: Period) => {
  const { Value, Unit } = toTimeValue(period);
  return Unit === "None" ? Infinity : Unit === "Month" ? Value * 30.5 * 86_400 : Value;
};

// describeDeletions returns a description of each retention period that was shortened, such as "Raw
// entries in Users older than 3 days". A policy that is missing or disabled in `before` counts as
// keeping its entries forever.
export function describeDeletions(before: Draft, after: Draft): string[] {
  return after.collections
    .filter((c) => c.enabled)
    .flatMap((c) => {
      const previousPolicy = before.collections.find((b) => b.enabled && sameName(b.name, c.name));
      return [
        { label: "Raw entries", retention: c.retention, previous: previousPolicy?.retention },
        ...c.rollups.map((r) => ({
          label: `${r.name} rollups`,
          retention: r.retention,
          previous: previousPolicy?.rollups.find((b) => sameName(b.name, r.name))?.retention,
        })),
      ]
        .filter(({ retention, previous }) => toSeconds(retention) < toSeconds(previous ?? forever()))
        .map(({ label, retention }) => `${label} in ${c.name} older than ${pluralize(retention.count!, retention.unit)}`);
    });
}

// nextRollup suggests a rollup with a longer interval than all of the collection's rollups. If one
// of them already spans a year or more, the name and the count are left empty.
export function nextRollup({ rollups }: Collection): Rollup {
  const coarsest = Math.max(0, ...rollups.map((r) => toSeconds(r.interval)));
  const unit = (["hour", "day", "month", "year"] as const).find((unit) => toSeconds({ count: 1, unit }) > coarsest);
  return {
    name: unit ? `By${unit[0]!.toUpperCase()}${unit.slice(1)}` : "",
    interval: { count: unit ? 1 : null, unit: unit ?? "year" },
    retention: forever(),
  };
}
