// The subscription types of the API, and their summaries for operators.

import { ApiError, of } from "../../lib/api";
import { count, duration, many } from "../../lib/format";
import { Polled } from "../../lib/polled.svelte";
import { place } from "../../lib/router.svelte";
import { may } from "../../lib/session.svelte";
import { sentence, type Tone, type Verdict } from "../cluster/cluster";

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
  ChangeVectorForNextBatchStartingPoint: string | null;
  MentorNode: string | null;
  PinToMentorNode?: boolean;
  Disabled: boolean;
  LastBatchAckTime: string | null;
  Deletes?: boolean;
  OrderBy?: string | null;
  VisibilityTimeout?: string | null;
  Retries?: number;
  RetryAfter?: string | null;
  RetryAfterMax?: string | null;
  Delayed?: boolean;
  Webhook?: Webhook | null;
}

export interface Worker {
  Id: string;
  Strategy: string;
  Protocol: string;
  Address: string;
  ConnectedAt: string;
  InFlight: number;
  Delivered: number;
  Waiting: boolean; // the worker is waiting for another one to disconnect
}

export interface Subscription extends Definition {
  Owner: string | null;
  OwnerReason: string;
  State: "Running" | "Idle" | "NoWorker" | "Retrying" | "Disabled" | "Stopped";
  Reason: string | null;
  Lag: { Documents: number; AtLeast: boolean; Seconds: number } | null;
  Delivered: number;
  InFlight: number;
  Retrying: number;
  DeadLetters: number;
  Workers: Worker[];
  Errors: { At: string; Node: string; Id: string | null; Message: string }[];
}

export const STATES: Record<Subscription["State"], { label: string; tone: Tone }> = {
  Running: { label: "Running", tone: "good" },
  Idle: { label: "Idle", tone: "" },
  NoWorker: { label: "No worker", tone: "" },
  Retrying: { label: "Retrying", tone: "warn" },
  Disabled: { label: "Disabled", tone: "" },
  Stopped: { label: "Stopped", tone: "bad" },
};

export const route = (rest = "") => of(place.database, rest ? `subscriptions/${rest}` : "subscriptions");

// watchAll polls the status of all subscriptions. The server measures the lag of each one for every
// response, so a long list is polled less often.
export const watchAll = () =>
  new Polled<{ Results: Subscription[] }>(route("status"), undefined, (last) => Math.min(1000 + 1.5 * (last?.Results.length ?? 0), 2500));

export const watchOne = (name: string) => new Polled<{ Results: Subscription[] }>(route("status"), () => ({ name }), 1000);

export const isMissing = (e: unknown) => e instanceof ApiError && e.type === "SubscriptionDoesNotExistException";

// mayChange reports whether the user may create, edit, disable or delete a subscription. A webhook
// requires admin access, because it makes the server send documents elsewhere.
export const mayChange = (d?: Definition) => may(d?.Webhook ? "admin" : "write");

// A subscription that is disabled with a reason was disabled by the server, not by a user.
const isHalted = (s: Subscription) => s.State === "Stopped" || (s.State === "Disabled" && Boolean(s.Reason));

// urgency is above 0 if a subscription needs attention. Higher is worse.
export const urgency = (s: Subscription) => (isHalted(s) ? 3 : s.DeadLetters > 0 ? 2 : s.State === "Retrying" ? 1 : 0);

export const lagDocuments = ({ Documents, AtLeast }: NonNullable<Subscription["Lag"]>) =>
  AtLeast ? `${count(Documents)}+ documents` : many(Documents, "document");

export function seconds(s: number): string {
  if (s >= 2 * 86_400) return `${Math.floor(s / 86_400)} days`;
  return s < 60 ? `${Number(s.toFixed(s < 1 ? 2 : 1))} s` : duration(s * 1000);
}

export const rateText = (perSecond: number) => (perSecond < 10 ? String(Number(perSecond.toFixed(1))) : count(Math.round(perSecond)));

export function judgeAll(list: Subscription[]): Verdict {
  const having = (is: (s: Subscription) => boolean, what: string) => {
    const n = list.filter(is).length;
    return n ? [`${count(n)} ${what}`] : [];
  };
  const dead = list.reduce((sum, s) => sum + s.DeadLetters, 0);
  const text =
    sentence(
      [
        ...having((s) => s.State === "Stopped", "stopped"),
        ...having((s) => s.State === "Retrying", "retrying"),
        ...having((s) => s.State === "Running", "running"),
        ...having((s) => s.State === "Idle", "idle"),
        ...having((s) => s.State === "NoWorker", "without a worker"),
        ...having((s) => s.State === "Disabled", "disabled"),
      ].join(", "),
    ) + (dead ? ` ${many(dead, "dead letter")}.` : "");
  const n = list.filter(urgency).length;
  if (n === 0) return { good: true, title: "No subscription is failing", text };
  return { good: false, title: `${count(n)} of ${many(list.length, "subscription")} ${n === 1 ? "needs" : "need"} attention`, text };
}

export function judgeOne(s: Subscription): Verdict {
  const why = (otherwise: string) => (s.Reason ? sentence(s.Reason) : otherwise);
  if (s.State === "Stopped") return { good: false, bad: true, title: "This subscription is stopped", text: why("No node can run it.") };
  if (s.State === "Disabled")
    return {
      good: false,
      title: "This subscription is disabled",
      text: why("Workers are refused. It keeps its position until you enable it."),
    };
  if (s.State === "Retrying")
    return { good: false, title: "Deliveries are failing", text: why("Documents that failed are sent again after a delay.") };
  if (s.DeadLetters > 0)
    return {
      good: false,
      title: `${many(s.DeadLetters, "document")} couldn't be processed`,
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
