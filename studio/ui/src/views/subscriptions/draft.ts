// A subscription while it is edited, and the request that saves it.

import type { Definition } from "./subscriptions";

export interface Draft {
  Name: string;
  Query: string;
  start: "keep" | "beginning" | "now" | "time" | "vector";
  time: string; // local, as its field has it
  vector: string;
  MentorNode: string;
  PinToMentorNode: boolean;
  Deletes: boolean;
  Delayed: boolean;
  OrderBy: string;
  Retries: number | null; // null while its field is empty, as all numbers
  VisibilityTimeout: number | null; // milliseconds, as all durations
  RetryAfter: number | null;
  RetryAfterMax: number | null;
  hasWebhook: boolean;
  Webhook: { Url: string; SecretName: string; PreviousSecretName: string; MaxDocs: number | null; Timeout: number | null };
}

// millisecondsOf reads a time span, "1.02:03:04.5". It returns null for none, and for zero.
export function millisecondsOf(span?: string | null): number | null {
  const [, days = 0, hours, minutes, seconds] = /^(?:(\d+)\.)?(\d+):(\d+):([\d.]+)$/.exec(span ?? "") ?? [];
  return Math.round(((+days * 24 + Number(hours)) * 3600 + Number(minutes) * 60 + Number(seconds)) * 1000) || null;
}

export function timeSpan(milliseconds: number | null): string {
  const ms = Math.round(milliseconds ?? 0);
  const days = Math.floor(ms / 86_400_000);
  return (days ? `${days}.` : "") + new Date(ms % 86_400_000).toISOString().slice(11, ms % 1000 ? 23 : 19);
}

// exampleCollection is the largest of the user's collections.
export const exampleCollection = (collections: Record<string, number>) =>
  Object.entries(collections)
    .filter(([name]) => !name.startsWith("@"))
    .sort((a, b) => b[1] - a[1])[0]?.[0] ?? "Orders";

// draftOf returns what the editor begins with: a saved subscription, or a new one.
export const draftOf = (d?: Definition): Draft => ({
  Name: d?.SubscriptionName ?? "",
  Query: d?.Query.replace(/\r\n?/g, "\n") ?? "", // as the editor will, which would look like a change
  start: d ? "keep" : "beginning",
  time: "",
  vector: "",
  MentorNode: d?.MentorNode ?? "",
  PinToMentorNode: d?.PinToMentorNode ?? false,
  Deletes: d?.Deletes ?? false,
  Delayed: d?.Delayed ?? false,
  OrderBy: d?.OrderBy ?? "",
  Retries: d?.Retries || null,
  VisibilityTimeout: millisecondsOf(d?.VisibilityTimeout),
  RetryAfter: millisecondsOf(d?.RetryAfter),
  RetryAfterMax: millisecondsOf(d?.RetryAfterMax),
  hasWebhook: Boolean(d?.Webhook?.Url),
  Webhook: {
    Url: d?.Webhook?.Url ?? "",
    SecretName: d?.Webhook?.SecretName ?? "",
    PreviousSecretName: d?.Webhook?.PreviousSecretName ?? "",
    MaxDocs: d?.Webhook?.MaxDocs || null,
    Timeout: millisecondsOf(d?.Webhook?.Timeout),
  },
});

// startOf is the start point as the server takes it; undefined keeps the position.
export function startOf({ start, time, vector }: Draft): string | undefined {
  if (start === "time") return new Date(time).toJSON() ?? "";
  return { keep: undefined, beginning: "BeginningOfTime", now: "LastDocument", vector: vector.trim() }[start];
}

function requestOf(d: Draft): Record<string, unknown> {
  const { Name, Query, MentorNode, Deletes, Delayed, Webhook: w } = d;
  return {
    ...{ Name, Query, MentorNode, Deletes, Delayed },
    ChangeVector: startOf(d),
    PinToMentorNode: MentorNode !== "" && d.PinToMentorNode,
    OrderBy: d.OrderBy.trim(),
    Retries: d.Retries ?? 0,
    VisibilityTimeout: timeSpan(d.VisibilityTimeout),
    RetryAfter: timeSpan(d.RetryAfter),
    RetryAfterMax: timeSpan(d.RetryAfterMax),
    Webhook: d.hasWebhook ? { ...w, Url: w.Url.trim(), MaxDocs: w.MaxDocs ?? 0, Timeout: timeSpan(w.Timeout) } : {},
  };
}

// changesOf returns the properties in which draft differs from before. Sending only those keeps what others have changed meanwhile.
export function changesOf(draft: Draft, before: Draft): Record<string, unknown> {
  const old = requestOf(before);
  return Object.fromEntries(Object.entries(requestOf(draft)).filter(([key, value]) => JSON.stringify(value) !== JSON.stringify(old[key])));
}
