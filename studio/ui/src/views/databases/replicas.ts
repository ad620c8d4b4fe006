// The default number of replicas for a new database.

import { get } from "../../lib/api";

const REPLICAS_DEFAULT = 3;

// countNodes returns the number of nodes in the cluster.
export async function countNodes(): Promise<number> {
  const { Topology } = await get<{ Topology: { AllNodes: Record<string, string> } }>("cluster/topology");
  return Object.keys(Topology.AllNodes).length;
}

export const defaultReplicas = (nodes: number) => Math.min(REPLICAS_DEFAULT, nodes);
