// The draft of a subscription in the editor, and the request that saves it.

import type { Definition } from "./subscriptions";

// Draft holds the values of the form. Its capitalized fields have the names of the request
// properties, and mean the same as in Definition; the others exist only in the form.
export interface Draft {
  Name: string;
  Query: string;
  // Where delivery starts; "keep" leaves the position of a saved subscription unchanged.
  start: "keep" | "beginning" | "now" | "time" | "vector";
  time: string; // for the start "time": local time, in the format of a datetime-local input
  vector: string; // for the start "vector": a change vector
  MentorNode: string;
  PinToMentorNode: boolean;
  Deletes: boolean;
  Delayed: boolean;
  OrderBy: string;
  Retries: number | null; // null while the input is empty, like all numbers here
  VisibilityTimeout: number | null; // in milliseconds, like all durations here
  RetryAfter: number | null;
  RetryAfterMax: number | null;
  hasWebhook: boolean;
  Webhook: { Url: string; SecretName: string; PreviousSecretName: string; MaxDocs: number | null; Timeout: number | null };
}

// parseTimeSpan converts a time span such as "1.02:03:04.5" to milliseconds. It returns null for a
// missing or zero span.
export function parseTimeSpan(span?: string | null): number | null {
  const [, days = 0, hours, minutes, seconds] = /^(?:(\d+)\.)?(\d+):(\d+):([\d.]+)$/.exec(span ?? "") ?? [];
  return Math.round(((+days * 24 + Number(hours)) * 3600 + Number(minutes) * 60 + Number(seconds)) * 1000) || null;
}

// formatTimeSpan is the inverse of parseTimeSpan. It formats null as the zero span, "00:00:00".
export function formatTimeSpan(milliseconds: number | null): string {
  const ms = Math.round(milliseconds ?? 0);
  const days = Math.floor(ms / 86_400_000);
  return (days ? `${days}.` : "") + new Date(ms % 86_400_000).toISOString().slice(11, ms % 1000 ? 23 : 19);
}

// exampleCollection returns the largest collection that is not a system collection, or "Orders" if
// there is none.
export const exampleCollection = (collections: Record<string, number>) =>
  Object.entries(collections)
    .filter(([name]) => !name.startsWith("@"))
    .sort((a, b) => b[1] - a[1])[0]?.[0] ?? "Orders";

// toDraft returns the editor's initial state, for a saved subscription or a new one.
export const toDraft = (d?: Definition): Draft => ({
  Name: d?.SubscriptionName ?? "",
  // the editor normalizes line endings, which would otherwise look like a change
  Query: d?.Query.replace(/\r\n?/g, "\n") ?? "",
  start: d ? "keep" : "beginning",
  time: "",
  vector: "",
  MentorNode: d?.MentorNode ?? "",
  PinToMentorNode: d?.PinToMentorNode ?? false,
  Deletes: d?.Deletes ?? false,
  Delayed: d?.Delayed ?? false,
  OrderBy: d?.OrderBy ?? "",
  Retries: d?.Retries || null,
  VisibilityTimeout: parseTimeSpan(d?.VisibilityTimeout),
  RetryAfter: parseTimeSpan(d?.RetryAfter),
  RetryAfterMax: parseTimeSpan(d?.RetryAfterMax),
  hasWebhook: Boolean(d?.Webhook?.Url),
  Webhook: {
    Url: d?.Webhook?.Url ?? "",
    SecretName: d?.Webhook?.SecretName ?? "",
    PreviousSecretName: d?.Webhook?.PreviousSecretName ?? "",
    MaxDocs: d?.Webhook?.MaxDocs || null,
    Timeout: parseTimeSpan(d?.Webhook?.Timeout),
  },
});

// startPoint returns the start point in the server's format, or undefined to keep the current
// position.
export function startPoint({ start, time, vector }: Draft): string | undefined {
  if (start === "time") return new Date(time).toJSON() ?? "";
  return { keep: undefined, beginning: "BeginningOfTime", now: "LastDocument", vector: vector.trim() }[start];
}

// toRequest returns all properties of the request that saves d. An option that is not set is sent
// as zero or empty, so that it clears a saved value.
function toRequest(d: Draft): Record<string, unknown> {
  const { Name, Query, MentorNode, Deletes, Delayed, Webhook: webhook } = d;
  return {
    ...{ Name, Query, MentorNode, Deletes, Delayed },
    ChangeVector: startPoint(d),
    PinToMentorNode: MentorNode !== "" && d.PinToMentorNode,
    OrderBy: d.OrderBy.trim(),
    Retries: d.Retries ?? 0,
    VisibilityTimeout: formatTimeSpan(d.VisibilityTimeout),
    RetryAfter: formatTimeSpan(d.RetryAfter),
    RetryAfterMax: formatTimeSpan(d.RetryAfterMax),
    Webhook: d.hasWebhook
      ? { ...webhook, Url: webhook.Url.trim(), MaxDocs: webhook.MaxDocs ?? 0, Timeout: formatTimeSpan(webhook.Timeout) }
      : {},
  };
}

// changedProperties returns the request properties in which draft differs from original. Sending
// only these preserves concurrent changes by other users.
export function changedProperties(draft: Draft, original: Draft): Record<string, unknown> {
  const originalRequest = toRequest(original);
  return Object.fromEntries(
    Object.entries(toRequest(draft)).filter(([key, value]) => JSON.stringify(value) !== JSON.stringify(originalRequest[key])),
  );
}
