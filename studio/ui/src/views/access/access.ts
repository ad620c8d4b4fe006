// The credential types of the API, and helpers that describe their expiration.

import { parseTimestamp, pluralize } from "../../lib/format";
import type { Grant } from "../../lib/session.svelte";

export interface Certificate extends Grant {
  Name: string;
  Thumbprint: string;
  NotBefore: string;
  NotAfter: string;
}

export interface ApiKey extends Grant {
  Id: string;
  Account: string;
  Name: string;
  CreatedAt: string;
  NotAfter: string | null; // the expiration time; null means never
  LastUsed: string | null;
}

export interface JoinToken {
  Id: string;
  Name: string;
  Role: "Member" | "Watcher"; // the role of the joining node; a watcher does not vote
  CreatedBy: string;
  NotAfter: string;
  MaxUses: number; // 0 means unlimited
  Uses: number;
}

export const DAY_MS = 86_400_000;
export const EXPIRY_WARNING_DAYS = 30; // enough time to issue and deploy a replacement
export const VISIBLE_MAX = 100; // rows per list; a cluster may have thousands

// msUntil returns the milliseconds until a server timestamp. A timestamp of null means never, and
// gives Infinity.
export const msUntil = (notAfter: string | null) => (notAfter === null ? Infinity : parseTimestamp(notAfter) - Date.now());

// expiresSoon reports whether a credential expires within EXPIRY_WARNING_DAYS, or has already
// expired.
export const expiresSoon = (notAfter: string | null) => msUntil(notAfter) < EXPIRY_WARNING_DAYS * DAY_MS;

// formatTimeLeft returns text such as "in 59 min" or "in 9 days".
export function formatTimeLeft(ms: number): string {
  const minutes = Math.max(1, Math.round(ms / 60_000));
  if (minutes < 120) return `in ${minutes} min`;
  return ms < 2 * DAY_MS ? `in ${Math.round(minutes / 60)} h` : `in ${Math.round(ms / DAY_MS)} days`;
}

// expiryAfterDays returns the NotAfter value of a new credential. Zero days means that it never
// expires.
export const expiryAfterDays = (days: number) => (days ? new Date(Date.now() + days * DAY_MS).toISOString() : undefined);

// toGrant copies the clearance and the permissions out of a credential or a form, for editing or
// for a request. Only the clearance ValidUser has per-database permissions. Without an argument, it
// returns a grant with access to no database.
export const toGrant = (grant?: Grant): Grant => ({
  SecurityClearance: grant?.SecurityClearance ?? "ValidUser",
  Permissions: grant?.SecurityClearance === "ValidUser" ? { ...grant.Permissions } : {},
});

// findReplaced returns the certificates for which a newer, valid certificate with the same name
// exists.
export function findReplaced(list: Certificate[]): Set<Certificate> {
  const newest = new Map<string, string>();
  for (const c of list) if (msUntil(c.NotAfter) > 0 && c.NotBefore > (newest.get(c.Name) ?? "")) newest.set(c.Name, c.NotBefore);
  return new Set(list.filter((c) => c.NotBefore < (newest.get(c.Name) ?? "")));
}

// summarizeExpirations returns the props of a StatusSummary about expired and soon-to-expire
// credentials. It ignores credentials that have a successor: replaced certificates, and the keys of
// a "covered" account, which has a key that does not expire soon.
export function summarizeExpirations(certificates: Certificate[], keys: ApiKey[]): { good: boolean; title: string; text: string } {
  const replaced = findReplaced(certificates);
  const coveredAccounts = new Set(keys.filter((k) => !expiresSoon(k.NotAfter)).map((k) => k.Account));
  const expiring = [
    ...certificates.filter((c) => !replaced.has(c)).map((c) => ({ name: c.Name, ms: msUntil(c.NotAfter) })),
    ...keys.filter((k) => !coveredAccounts.has(k.Account)).map((k) => ({ name: `${k.Account} / ${k.Name}`, ms: msUntil(k.NotAfter) })),
  ]
    .filter(({ ms }) => ms < EXPIRY_WARNING_DAYS * DAY_MS)
    .sort((a, b) => a.ms - b.ms);
  if (expiring.length === 0) {
    const text = `The cluster accepts ${pluralize(certificates.filter((c) => msUntil(c.NotAfter) > 0).length, "certificate")} and ${pluralize(keys.filter((k) => msUntil(k.NotAfter) > 0).length, "API key")}.`;
    return { good: true, title: `No one's access expires in the next ${EXPIRY_WARNING_DAYS} days`, text };
  }
  const expired = expiring.filter(({ ms }) => ms <= 0).length;
  const soon = expiring.slice(expired);
  const when = soon.length === 1 ? `expires ${formatTimeLeft(soon[0]!.ms)}` : `expire within ${EXPIRY_WARNING_DAYS} days`;
  const title = !expired
    ? `${pluralize(soon.length, "credential")} ${when}`
    : `${pluralize(expired, "credential has", "credentials have")} expired${soon.length ? `, and ${soon.length} ${when}` : ""}`;
  const names = expiring.slice(0, 3).map(({ name }) => `“${name}”`);
  return {
    good: false,
    title,
    text: `Replace or revoke ${names.join(", ")}${expiring.length > 3 ? ` and ${expiring.length - 3} more` : ""}.`,
  };
}
