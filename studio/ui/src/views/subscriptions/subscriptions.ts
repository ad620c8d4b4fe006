// The subscription types of the API, and their summaries for operators.

import { ApiError, databasePath } from "../../lib/api";
import { formatCount, formatDuration, pluralize } from "../../lib/format";
import { PolledResource } from "../../lib/polled.svelte";
import { currentRoute } from "../../lib/router.svelte";
import { may } from "../../lib/session.svelte";
import { toSentence, type Tone, type HealthSummary } from "../cluster/cluster";

export interface Webhook {
  Url: string;
  SecretName?: string | null;
  PreviousSecretName?: string | null;
  MaxDocs?: number;
  Timeout?: string | null;
}

// Definition is the saved subscription, including its position. Durations are time spans such as
// "00:00:30".
export interface Definition {
  SubscriptionId: number;
  SubscriptionName: string;
  Query: string;
  ChangeVectorForNextBatchStartingPoint: string | null; // the position; null at the beginning
  MentorNode: string | null; // the tag of the node that should preferably run the subscription
  PinToMentorNode?: boolean; // no other node takes over while that node is unavailable
  Disabled: boolean;
  LastBatchAckTime: string | null;
  Deletes?: boolean; // deletions are sent too
  OrderBy?: string | null; // documents with the same value in this field are processed in order
  // A batch that is not acknowledged within this time is sent again.
  VisibilityTimeout?: string | null;
  // The failed deliveries after which a document becomes a dead letter; 0 means no limit.
  Retries?: number;
  RetryAfter?: string | null; // the delay before the first retry; it doubles up to RetryAfterMax
  RetryAfterMax?: string | null;
  Delayed?: boolean; // each document is held back until its @refresh time
  Webhook?: Webhook | null;
}

export interface Worker {
  Id: string;
  Strategy: string; // how the worker shares the subscription with others, such as "Concurrent"
  Protocol: string;
  Address: string;
  ConnectedAt: string;
  InFlight: number;
  Delivered: number;
  Waiting: boolean; // the worker is waiting for another one to disconnect
}

// Subscription is a Definition together with its live status.
export interface Subscription extends Definition {
  Owner: string | null; // the tag of the node that runs the subscription
  OwnerReason: string; // why that node was chosen, such as "by hash"
  State: "Running" | "Idle" | "NoWorker" | "Retrying" | "Disabled" | "Stopped";
  Reason: string | null; // explains State, unless it is obvious
  // The documents still to process, and how long the oldest has waited; null if unknown. AtLeast
  // means that the server stopped counting, so Documents is a lower bound.
  Lag: { Documents: number; AtLeast: boolean; Seconds: number } | null;
  Delivered: number;
  InFlight: number;
  Retrying: number; // the number of failed documents that are waiting for a retry
  DeadLetters: number; // the number of documents that have failed their last try
  Workers: Worker[];
  Errors: { At: string; Node: string; Id: string | null; Message: string }[];
}

export const STATES: Record<Subscription["State"], { label: string; tone: Tone }> = {
  Running: { label: "Running", tone: "success" },
  Idle: { label: "Idle", tone: "" },
  NoWorker: { label: "No worker", tone: "" },
  Retrying: { label: "Retrying", tone: "warning" },
  Disabled: { label: "Disabled", tone: "" },
  Stopped: { label: "Stopped", tone: "error" },
};

export const subscriptionsPath = (rest = "") => databasePath(currentRoute.database, rest ? `subscriptions/${rest}` : "subscriptions");

// watchSubscriptions polls the status of all subscriptions. The server measures the lag of each one
// for every response, so a long list is polled less often.
export const watchSubscriptions = () =>
  new PolledResource<{ Results: Subscription[] }>(subscriptionsPath("status"), undefined, (last) =>
    Math.min(1000 + 1.5 * (last?.Results.length ?? 0), 2500),
  );

export const watchSubscription = (name: string) =>
  new PolledResource<{ Results: Subscription[] }>(subscriptionsPath("status"), () => ({ name }), 1000);

export const isNotFound = (e: unknown) => e instanceof ApiError && e.type === "SubscriptionDoesNotExistException";

// mayChange reports whether the user may create, edit, disable or delete a subscription. A webhook
// requires admin access, because it makes the server send documents elsewhere.
export const mayChange = (d?: Definition) => may(d?.Webhook ? "admin" : "write");

// isHalted reports whether a subscription is not running although no user has disabled it. A
// subscription that is disabled with a Reason was disabled by the server.
const isHalted = (s: Subscription) => s.State === "Stopped" || (s.State === "Disabled" && Boolean(s.Reason));

// urgency is above 0 if a subscription needs attention. Higher is worse.
export const urgency = (s: Subscription) => (isHalted(s) ? 3 : s.DeadLetters > 0 ? 2 : s.State === "Retrying" ? 1 : 0);

export const formatLagDocuments = ({ Documents, AtLeast }: NonNullable<Subscription["Lag"]>) =>
  AtLeast ? `${formatCount(Documents)}+ documents` : pluralize(Documents, "document");

export function formatSeconds(s: number): string {
  if (s >= 2 * 86_400) return `${Math.floor(s / 86_400)} days`;
  return s < 60 ? `${Number(s.toFixed(s < 1 ? 2 : 1))} s` : formatDuration(s * 1000);
}

export const formatRate = (perSecond: number) =>
  perSecond < 10 ? String(Number(perSecond.toFixed(1))) : formatCount(Math.round(perSecond));

export function summarizeSubscriptions(list: Subscription[]): HealthSummary {
  const countText = (predicate: (s: Subscription) => boolean, label: string) => {
    const n = list.filter(predicate).length;
    return n ? [`${formatCount(n)} ${label}`] : [];
  };
  const deadLetters = list.reduce((sum, s) => sum + s.DeadLetters, 0);
  const text =
    toSentence(
      [
        ...countText((s) => s.State === "Stopped", "stopped"),
        ...countText((s) => s.State === "Retrying", "retrying"),
        ...countText((s) => s.State === "Running", "running"),
        ...countText((s) => s.State === "Idle", "idle"),
        ...countText((s) => s.State === "NoWorker", "without a worker"),
        ...countText((s) => s.State === "Disabled", "disabled"),
      ].join(", "),
    ) + (deadLetters ? ` ${pluralize(deadLetters, "dead letter")}.` : "");
  const n = list.filter(urgency).length;
  if (n === 0) return { good: true, title: "No subscription is failing", text };
  return {
    good: false,
    title: `${formatCount(n)} of ${pluralize(list.length, "subscription")} ${n === 1 ? "needs" : "need"} attention`,
    text,
  };
}

export function summarizeSubscription(s: Subscription): HealthSummary {
  const reasonOr = (fallback: string) => (s.Reason ? toSentence(s.Reason) : fallback);
  if (s.State === "Stopped")
    return { good: false, bad: true, title: "This subscription is stopped", text: reasonOr("No node can run it.") };
  if (s.State === "Disabled")
    return {
      good: false,
      title: "This subscription is disabled",
      text: reasonOr("Workers are refused. It keeps its position until you enable it."),
    };
  if (s.State === "Retrying")
    return { good: false, title: "Deliveries are failing", text: reasonOr("Documents that failed are sent again after a delay.") };
  if (s.DeadLetters > 0)
    return {
      good: false,
      title: `${pluralize(s.DeadLetters, "document")} couldn't be processed`,
      text: "Dead letters don't hold up other documents. Fix the cause, then retry them.",
    };
  if (s.State === "NoWorker")
    return {
      good: !s.Lag?.Documents,
      title: "No worker is connected",
      text: "The subscription keeps its position: the next worker continues from there.",
    };
  if (s.State === "Idle") return { good: true, title: "Workers are up to date", text: "They get each matching document as it changes." };
  return {
    good: true,
    title: "Workers are processing documents",
    text: "If the lag keeps growing, add workers with the Concurrent strategy.",
  };
}
