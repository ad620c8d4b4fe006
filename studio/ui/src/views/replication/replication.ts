// Types and helpers for replication between clusters: hubs, their accesses, and the connected
// sinks.

import { databasePath } from "../../lib/api";
import { PolledResource } from "../../lib/polled.svelte";

export interface ConnectedSink {
  AccessName: string | null;
  Mode: string;
  Since: string; // when the sink connected
  Lag: number; // the number of the hub's changes that the sink lacks
  HeldTombstones: number; // the number of tombstones that the hub retains for the sink
  DestinationDatabase: string; // the database of the sink
  DestinationUrl: string | null;
  ResponsibleNode: { NodeTag: string | null }; // the hub's node to which the sink is connected
}

// Access is a certificate with which a sink may connect to a hub. Its allowed paths are the
// document IDs, and the ID prefixes followed by "*", that may replicate in each direction.
export interface Access {
  Name: string;
  Thumbprint: string;
  Certificate: string; // in Base64, without the private key
  NotAfter: string;
  AllowedHubToSinkPaths: string[] | null;
  AllowedSinkToHubPaths: string[] | null;
}

export const MODES = { HubToSink: "From hub to sink", SinkToHub: "From sink to hub", "HubToSink,SinkToHub": "Both ways" };

// parseMode returns the directions in which a hub or a sink replicates, and the matching key of
// MODES. Client libraries spell the mode in several ways, and a missing mode means "HubToSink".
export function parseMode(mode: string | null | undefined) {
  const toHub = /SinkToHub/i.test(mode ?? "");
  const toSink = !toHub || /HubToSink/i.test(mode!);
  const name: keyof typeof MODES = !toHub ? "HubToSink" : toSink ? "HubToSink,SinkToHub" : "SinkToHub";
  return { toSink, toHub, name };
}

// watchSinks polls the sinks connected to a hub. hub() returns its task ID.
export const watchSinks = (database: string, hub: () => number) =>
  new PolledResource<{ OngoingTasks: ConnectedSink[] }>(databasePath(database, "tasks/pull-replication/hub"), () => ({ key: hub() }), 2000);

export const decodeBase64 = (base64: string) => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));

const FILE_BYTES_MAX = 256 * 1024;

// readBase64 returns the content of a certificate file in Base64.
export async function readBase64(file: File): Promise<string> {
  if (file.size > FILE_BYTES_MAX) throw new Error(`${file.name} is too large for a certificate.`);
  return btoa(Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join(""));
}

// stripPrivateKey returns only the first certificate of a PEM file, without any key. It throws if
// the file has no certificate. Other formats are returned unchanged.
export function stripPrivateKey(base64: string): string {
  const text = atob(base64);
  if (!text.includes("-----BEGIN ")) return base64;
  const certificate = /-----BEGIN CERTIFICATE-----([^-]+)-----END/.exec(text)?.[1];
  if (!certificate) throw new Error("The file contains no certificate. Choose the file with the certificate, not its key.");
  return certificate.replace(/\s/g, "");
}
