// Summarizes the state of a database's replicas for operators.

import { pluralize } from "../../lib/format";
import { joinWithAnd, toSentence, type CatchUpStatus, type Database, type ClusterStatus, type HealthSummary } from "./cluster";

// STATUS_TEXTS maps each value of CatchUpStatus.Status to a sentence.
const STATUS_TEXTS: Record<string, string> = {
  NotResponding: "The node does not respond.",
  Faulted: "The database has failed there.",
  ChangeVectorNotMerged: "It is receiving data.",
  IndexNotUpToDate: "Its indexes are catching up.",
  WaitingForResponse: "It hasn't reported yet.",
};

// catchUpReason explains why a replica is not a member of its database group, and what it is
// waiting for. The text for NotResponding is omitted if the server has given a reason of its own.
export function catchUpReason(c: CatchUpStatus): string {
  const cause = c.Replaces ? `Replaces ${c.Replaces}.` : c.Reason ? toSentence(c.Reason) : c.Role === "Promotable" ? "New replica." : "";
  return `${cause} ${c.Reason && c.Status === "NotResponding" ? "" : (STATUS_TEXTS[c.Status] ?? "")}`.trim();
}

// summarizeReplicas returns how many replicas of a database can serve clients, and what will happen
// to the others. Only the members of its group serve clients.
export function summarizeReplicas(database: Database, { Nodes, Leader, ObserverSuspended }: ClusterStatus): HealthSummary {
  const responding = database.Members.filter((tag) => Nodes.find((n) => n.Tag === tag)?.Responds);
  if (database.Disabled)
    return { good: false, title: `${database.Name} is disabled`, text: "Its replicas keep their data, and answer no requests." };
  if (responding.length === 0)
    return { good: false, bad: true, title: "No member responds", text: "The database can't be used until one is back." };
  if (responding.length === database.Members.length && database.CatchingUp.length === 0) {
    if (responding.length === 1)
      return {
        good: Nodes.length === 1,
        title: `${database.Name} has one replica`,
        text: `It is unavailable whenever node ${responding[0]} is down.`,
      };
    return {
      good: true,
      title: responding.length === 2 ? "Both replicas are members" : `All ${responding.length} replicas are members`,
      text: `Clients prefer ${responding[0]}, and fail over in the order below.`,
    };
  }
  const outlook = !Leader
    ? "The group can't change until the cluster has a leader."
    : ObserverSuspended
      ? "The observer is suspended, so no replica is promoted or replaced."
      : database.Rehabs.length && !database.DynamicNodesDistribution
        ? "A replica in rehab serves clients again when it has caught up. It isn't replaced: dynamic distribution is off."
        : "The others serve clients once they are up to date.";
  return {
    good: false,
    title: `${responding.length} of ${pluralize(database.ReplicationFactor, "replica")} ${responding.length === 1 ? "is" : "are"} available`,
    text: `Clients use ${joinWithAnd(responding)}. ${outlook}`,
  };
}
