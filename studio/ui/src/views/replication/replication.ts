// Replication between clusters: hubs, their accesses, and the sinks that are connected.

import { of } from "../../lib/api";
import { Polled } from "../../lib/polled.svelte";

export interface ConnectedSink {
  AccessName: string | null;
  Mode: string;
  Since: string;
  Lag: number;
  HeldTombstones: number;
  DestinationDatabase: string;
  DestinationUrl: string | null;
  ResponsibleNode: { NodeTag: string | null };
}

export interface Access {
  Name: string;
  Thumbprint: string;
  Certificate: string;
  NotAfter: string;
  AllowedHubToSinkPaths: string[] | null;
  AllowedSinkToHubPaths: string[] | null;
}

export const MODES = { HubToSink: "From hub to sink", SinkToHub: "From sink to hub", "HubToSink,SinkToHub": "Both ways" };

// modeOf reads in which directions a hub or a sink replicates. Clients write that in several ways.
export function modeOf(mode: string | null | undefined) {
  const toHub = /SinkToHub/i.test(mode ?? "");
  const toSink = !toHub || /HubToSink/i.test(mode!);
  const name: keyof typeof MODES = !toHub ? "HubToSink" : toSink ? "HubToSink,SinkToHub" : "SinkToHub";
  return { toSink, toHub, name };
}

export const watchSinks = (database: string, hub: () => number) =>
  new Polled<{ OngoingTasks: ConnectedSink[] }>(of(database, "tasks/pull-replication/hub"), () => ({ key: hub() }), 2000);

export const bytesOf = (base64: string) => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));

const FILE_BYTES = 256 * 1024;

// base64Of reads a certificate file.
export async function base64Of(file: File): Promise<string> {
  if (file.size > FILE_BYTES) throw new Error(`${file.name} is too large for a certificate.`);
  return btoa(Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join(""));
}

// publicPart returns the first certificate of a PEM file without any key beside it; another file as it is.
export const publicPart = (base64: string) =>
  /-----BEGIN CERTIFICATE-----([^-]+)-----END/.exec(atob(base64))?.[1]?.replace(/\s/g, "") ?? base64;
