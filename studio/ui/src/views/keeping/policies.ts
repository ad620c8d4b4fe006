// Converts the revisions configuration between the server's format and the form.

export interface Kept {
  Disabled?: boolean;
  PurgeOnDelete?: boolean;
  MinimumRevisionsToKeep?: number | null;
  MinimumRevisionAgeToKeep?: string | null; // a time span, such as "14.00:00:00"
  [more: string]: unknown;
}

export interface Configuration {
  Default?: Kept | null;
  Collections?: Record<string, Kept> | null;
}

export interface Policy {
  collection: string; // empty for the default policy of collections without their own
  on: boolean;
  count: number | null; // how many of the newest to keep; if count and days are null, all are kept
  days: number | null;
  purge: boolean; // revisions are deleted along with their document
  rest: Kept; // preserves the properties that the form does not show
}

// spanToDays converts a time span to days: "14.12:00:00" is 14.5.
export function daysOf(span: string | null | undefined): number | null {
  const [, days = "0", hours, minutes, seconds] = /^(?:(\d+)\.)?(\d+):(\d+):([\d.]+)$/.exec(span ?? "") ?? [];
  return hours === undefined ? null : Number(days) + Number(hours) / 24 + Number(minutes) / 1440 + Number(seconds) / 86_400;
}

export function spanOf(days: number): string {
  const seconds = Math.max(1, Math.round(days * 86_400));
  const two = (n: number) => String(Math.floor(n)).padStart(2, "0");
  return `${Math.floor(seconds / 86_400)}.${two((seconds / 3600) % 24)}:${two((seconds / 60) % 60)}:${two(seconds % 60)}`;
}

const policyOf = (collection: string, kept: Kept): Policy => ({
  collection,
  on: !kept.Disabled,
  count: kept.MinimumRevisionsToKeep ?? null,
  days: daysOf(kept.MinimumRevisionAgeToKeep),
  purge: kept.PurgeOnDelete ?? false,
  rest: kept,
});

// toPolicies returns the default policy first. It is disabled if the server has none.
export const policies = (c: Configuration | null): Policy[] => [
  policyOf("", c?.Default ?? { Disabled: true }),
  ...Object.entries(c?.Collections ?? {}).map(([name, kept]) => policyOf(name, kept)),
];

export function configuration(list: Policy[]): Configuration {
  const keptOf = (p: Policy): Kept => ({
    ...p.rest,
    Disabled: !p.on,
    PurgeOnDelete: p.purge,
    MinimumRevisionsToKeep: p.count,
    MinimumRevisionAgeToKeep: p.days ? spanOf(p.days) : null,
  });
  const [all, ...own] = list;
  return { Default: keptOf(all!), Collections: Object.fromEntries(own.map((p) => [p.collection, keptOf(p)])) };
}
