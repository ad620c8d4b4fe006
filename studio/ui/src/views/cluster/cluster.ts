// The cluster status that any node reports, and its summary for operators.

import { formatBytes, formatCount, formatDuration } from "../../lib/format";
import { LIVE_POLL_MS, PolledResource } from "../../lib/polled.svelte";

export interface ClusterStatus {
  NodeTag: string; // the node that responded
  Leader: string | null;
  Term: number; // the Raft term
  ObserverSuspended: boolean; // replicas are not promoted or replaced automatically
  Upgrade?: { State: "Done" | "Ready" | "Waiting"; Text: string };
  Nodes: ClusterNode[];
  Databases: Database[];
  Events: ClusterEvent[];
}

export interface ClusterEvent {
  Number: number;
  At: string;
  Kind: string;
  Severity: "Info" | "Good" | "Warning";
  Count?: number; // the number of repetitions that this event represents
  Text: string;
}

export interface ClusterNode {
  Tag: string;
  Url: string;
  // The leader and the members vote. A promotable node becomes a member once it has caught up. A
  // watcher never votes.
  Role: "Leader" | "Member" | "Promotable" | "Watcher";
  Responds: boolean; // a recent report of this node has arrived
  AwaySince: string | null; // when the leader declared the node out of contact
  Draining: boolean; // the node is giving up its work, so that it can be stopped
  LastHeard: string | null; // when the node's last report arrived
  Error: string | null; // why an unresponsive node cannot be reached, if known
  Version: string;
  Unreached: string[]; // the nodes that this node cannot connect to
  Problems: { Kind: string; Database?: string; Text: string }[];
  // Cpu is the fraction of the machine's CPU capacity that the server uses. Memory is in bytes.
  Load: { Cpu: number | null; Memory: number; RequestsPerSecond: number; PendingWrites: number };
}

// ReplicationLink is the replication of one database from the node From to the node To.
export interface ReplicationLink {
  From: string;
  To: string;
  Connected: boolean;
  Pending: number; // the number of changes that To has not received
  PendingBytes: number;
  LagInMs: number; // how long To has lacked the oldest pending change
  Reason: string | null;
}

// CatchUpStatus describes a replica that is not a member of its database group, because it lacks
// data. Its Role is Promotable if it is new, and Rehab if it has failed or fallen behind.
export interface CatchUpStatus {
  Node: string;
  Role: "Promotable" | "Rehab";
  Mentor: string | null; // the member that brings the replica up to date
  Replaces: string | null; // the node whose lost replica this one is to replace
  Status: string; // what the replica is waiting for; see STATUS_TEXTS in replicas.ts
  Reason: string | null;
}

// Database describes a database group: the nodes that hold replicas of a database, by their tags.
export interface Database {
  Name: string;
  Disabled: boolean;
  Members: string[]; // the up-to-date replicas, in the order in which clients try them
  Promotables: string[];
  Rehabs: string[];
  Leaving: string[]; // the replicas that are being deleted
  ReplicationFactor: number;
  DynamicNodesDistribution: boolean; // lost replicas are replaced automatically
  SurvivesNodeLoss: boolean; // there is more than one member
  CatchingUp: CatchUpStatus[]; // the details of Promotables and Rehabs
  Replicas: { Node: string; Documents: number }[];
  Links: ReplicationLink[];
}

export const watchCluster = () => new PolledResource<ClusterStatus>("admin/cluster/status", undefined, LIVE_POLL_MS);

export const replicaNodes = (d: Database) => [...d.Members, ...d.Promotables, ...d.Rehabs];

// joinWithAnd joins names as in a sentence: "A, B and C".
export const joinWithAnd = (names: string[]) =>
  names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;

// toSentence capitalizes a reason from the server, and ends it with a period.
export const toSentence = (text: string) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.…]$/.test(text) ? "" : ".");

const formatNodes = (nodes: ClusterNode[]) => (nodes.length === 1 ? "Node " : "Nodes ") + joinWithAnd(nodes.map((n) => n.Tag));

export const problemText = (p: ClusterNode["Problems"][number]) => (p.Database ? `${p.Database}: ${p.Text}` : p.Text);

export type Tone = "success" | "warning" | "error" | "";

const PROBLEM_LABELS: Record<string, string> = {
  DiskFull: "Disk full",
  SlowDisk: "Slow disk",
  LowMemory: "Low memory",
  Excluded: "Refused by the cluster",
  LogFailed: "Raft log failed",
  DatabaseFailed: "Database failed",
  Incomplete: "Replica lacks writes",
};

// getNodeState returns the most severe known state of a node. An unresponsive node is "suspect"
// until the leader declares it "away", that is, out of contact. An "unhealthy" node reports a
// problem such as a full disk. "settings-mismatch" means that its only problem is a setting that
// differs between nodes.
export function getNodeState(n: ClusterNode): {
  name: "away" | "suspect" | "unhealthy" | "draining" | "settings-mismatch" | "up";
  label: string;
  tone: Tone;
} {
  if (n.AwaySince) return { name: "away", label: "Away", tone: "error" };
  if (!n.Responds) return { name: "suspect", label: "No response", tone: "warning" };
  const unhealthy = n.Problems.find((p) => p.Kind !== "SettingDiffers");
  if (unhealthy) return { name: "unhealthy", label: PROBLEM_LABELS[unhealthy.Kind] ?? "Needs attention", tone: "warning" };
  if (n.Draining) return { name: "draining", label: "Draining", tone: "" };
  if (n.Problems.length) return { name: "settings-mismatch", label: "Settings differ", tone: "warning" };
  return { name: "up", label: "Up", tone: "success" };
}

// isUnreachable reports whether one node cannot connect to another although both are up.
export const isUnreachable = (from: ClusterNode, to: ClusterNode) => from.Responds && to.Responds && from.Unreached.includes(to.Tag);

// laggingLinks returns the replication links that have pending changes, or that are disconnected
// although both nodes respond.
export function laggingLinks(links: ReplicationLink[], nodes: ClusterNode[]): ReplicationLink[] {
  const isUp = (tag: string) => nodes.find((n) => n.Tag === tag)?.Responds ?? false;
  return links.filter((l) => l.Pending > 0 || (!l.Connected && isUp(l.From) && isUp(l.To)));
}

// lagText describes how far the destination of a link is behind its source. l must be a result of
// laggingLinks, so a link without pending changes is one that is disconnected.
export function lagText(l: ReplicationLink): string {
  if (l.Pending === 0) return "no connection";
  return `${formatCount(l.Pending)} pending, ${formatBytes(l.PendingBytes)}${l.LagInMs ? `, ${formatDuration(l.LagInMs)} behind` : ""}`;
}

// HealthSummary holds the props of a StatusSummary. It is shown as a success if `good` is set, as
// an error if `bad` is set, and as a warning otherwise.
export interface HealthSummary {
  good: boolean;
  bad?: boolean;
  title: string;
  text: string;
}

// summarizeCluster returns a title with the health of the cluster, and a text with the
// consequences.
export function summarizeCluster(status: ClusterStatus): HealthSummary {
  const { Nodes: nodes, Leader } = status;
  const warn = (title: string, text: string) => ({ good: false, title, text });
  const withVerb = (list: ClusterNode[], singular: string, plural: string) =>
    `${formatNodes(list)} ${list.length === 1 ? singular : plural}`;
  if (!Leader)
    return {
      good: false,
      bad: true,
      title: "The cluster has no leader",
      text: "You can still read and write documents. Tasks and changes to databases, indexes and members wait for a majority.",
    };
  const down = nodes.filter((n) => !n.Responds);
  if (down.length) return { good: false, title: `${withVerb(down, "does", "do")} not respond`, ...describeOutage(status, down) };
  const unhealthy = nodes.filter((n) => getNodeState(n).name === "unhealthy");
  if (unhealthy.length) return warn(`${withVerb(unhealthy, "needs", "need")} attention`, problemText(unhealthy[0]!.Problems[0]!));
  const brokenLinks = nodes.flatMap((a) => nodes.filter((b) => isUnreachable(a, b)).map((b) => `${a.Tag} can't connect to ${b.Tag}`));
  if (brokenLinks.length)
    return warn("Some nodes can't reach each other", `${joinWithAnd(brokenLinks.slice(0, 6))}. Check the network between them.`);
  const away = nodes.filter((n) => n.AwaySince);
  if (away.length)
    return warn(`${withVerb(away, "is", "are")} away`, "The connection to the leader is unstable. Tasks run on the other nodes.");
  // No node is unhealthy at this point, so the remaining problems are all settings that differ.
  const settingProblems = nodes.flatMap((n) => n.Problems);
  if (settingProblems.length)
    return warn(
      "Settings differ between nodes",
      `${settingProblems[0]!.Text} Set the same value everywhere, and restart the nodes that you change.`,
    );
  const draining = nodes.filter((n) => n.Draining);
  if (draining.length) return warn(withVerb(draining, "is draining", "are draining"), "Tasks and clients move to the other nodes.");
  const voters = nodes.filter((n) => n.Role === "Leader" || n.Role === "Member");
  // how many voters can fail while a majority remains
  const tolerableFailures = Math.ceil(voters.length / 2) - 1;
  return {
    good: true,
    title: nodes.length === 2 ? "Both nodes are up" : `All ${nodes.length} nodes are up`,
    text: tolerableFailures
      ? `${tolerableFailures === 1 ? "One member" : `${tolerableFailures} members`} can fail, and the others still have a majority of the ${voters.length} votes.`
      : `If a member fails, databases, indexes and members can't be changed until it is back. A cluster of three members tolerates one failure.`,
  };
}

// describeOutage explains the consequences of some nodes being down.
function describeOutage({ Databases }: ClusterStatus, down: ClusterNode[]): { bad: boolean; text: string } {
  const isDown = (tag: string | null) => down.some((n) => n.Tag === tag);
  const unavailable = Databases.filter((d) => d.Members.every(isDown)).map((d) => d.Name);
  if (unavailable.length)
    return {
      bad: true,
      text: `${joinWithAnd(unavailable)} ${unavailable.length === 1 ? "has" : "have"} no other up-to-date replica, and can't be used until a node with an up-to-date replica is back.`,
    };
  const replaced = Databases.filter((d) => d.CatchingUp.some((c) => isDown(c.Replaces))).map((d) => d.Name);
  const outlook = replaced.length
    ? `Other nodes get new replicas of ${joinWithAnd(replaced)}.`
    : "The other nodes continue, and send the changes when the connection is back.";
  return {
    bad: false,
    text: `${outlook} Writes that reached only ${joinWithAnd(down.map((n) => n.Tag))} are missing until the connection is back.`,
  };
}
