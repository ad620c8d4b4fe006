// Converts the revisions configuration between the server's format and the form.

// RevisionsConfig is the server's format of the rules for one collection, or of the default rules.
export interface RevisionsConfig {
  Disabled?: boolean;
  PurgeOnDelete?: boolean;
  MinimumRevisionsToKeep?: number | null;
  MinimumRevisionAgeToKeep?: string | null; // a time span, such as "14.00:00:00"
  [property: string]: unknown;
}

// Configuration is the server's format of the revisions configuration of a whole database.
export interface Configuration {
  Default?: RevisionsConfig | null;
  Collections?: Record<string, RevisionsConfig> | null;
}

// Policy is a RevisionsConfig as one row of the form.
export interface Policy {
  collection: string; // empty for the default policy of collections without their own
  enabled: boolean;
  // How many of the newest revisions to keep; if count and days are null, all are kept.
  count: number | null;
  days: number | null; // revisions younger than this many days are kept
  purge: boolean; // revisions are deleted along with their document
  original: RevisionsConfig; // preserves the properties that the form does not show
}

// spanToDays converts a time span to days: "14.12:00:00" is 14.5.
export function spanToDays(span: string | null | undefined): number | null {
  const [, days = "0", hours, minutes, seconds] = /^(?:(\d+)\.)?(\d+):(\d+):([\d.]+)$/.exec(span ?? "") ?? [];
  return hours === undefined ? null : Number(days) + Number(hours) / 24 + Number(minutes) / 1440 + Number(seconds) / 86_400;
}

// daysToSpan is the inverse of spanToDays. It rounds to whole seconds, and returns at least one.
export function daysToSpan(days: number): string {
  const seconds = Math.max(1, Math.round(days * 86_400));
  const twoDigits = (n: number) => String(Math.floor(n)).padStart(2, "0");
  return `${Math.floor(seconds / 86_400)}.${twoDigits((seconds / 3600) % 24)}:${twoDigits((seconds / 60) % 60)}:${twoDigits(seconds % 60)}`;
}

const toPolicy = (collection: string, config: RevisionsConfig): Policy => ({
  collection,
  enabled: !config.Disabled,
  count: config.MinimumRevisionsToKeep ?? null,
  days: spanToDays(config.MinimumRevisionAgeToKeep),
  purge: config.PurgeOnDelete ?? false,
  original: config,
});

// toPolicies returns the default policy first. It is disabled if the server has none.
export const toPolicies = (c: Configuration | null): Policy[] => [
  toPolicy("", c?.Default ?? { Disabled: true }),
  ...Object.entries(c?.Collections ?? {}).map(([name, config]) => toPolicy(name, config)),
];

// toConfiguration is the inverse of toPolicies. The first policy of list must be the default
// policy.
export function toConfiguration(list: Policy[]): Configuration {
  const toConfig = (p: Policy): RevisionsConfig => ({
    ...p.original,
    Disabled: !p.enabled,
    PurgeOnDelete: p.purge,
    MinimumRevisionsToKeep: p.count,
    MinimumRevisionAgeToKeep: p.days ? daysToSpan(p.days) : null,
  });
  const [defaultPolicy, ...perCollection] = list;
  return { Default: toConfig(defaultPolicy!), Collections: Object.fromEntries(perCollection.map((p) => [p.collection, toConfig(p)])) };
}
