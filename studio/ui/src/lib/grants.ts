// Display names of clearances, access levels and permissions, which session.svelte.ts defines.

import type { Clearance, AccessLevel, Permission } from "./session.svelte";

export const CLEARANCE_LABELS: Record<Clearance, string> = {
  ValidUser: "User",
  Operator: "Operator",
  ClusterAdmin: "Cluster administrator",
  ClusterNode: "Cluster node",
};

export const LEVEL_LABELS: Record<AccessLevel, string> = { Read: "Read", ReadWrite: "Read-write", Admin: "Admin" };

// describePermission returns the access that a permission requires, such as "read-write access to
// Shop". If database is empty, a database permission applies to the whole server, and so requires
// an operator.
export function describePermission(permission: Permission, database: string): string {
  if (permission === "cluster admin") return "the clearance Cluster administrator";
  if (permission === "operator" || !database) return "the clearance Operator";
  return `${permission === "write" ? "read-write" : permission} access to ${database}`;
}
