// Loads a document from the server, and converts it to the form that users edit.

import { ApiError, of, send, type Query } from "../../lib/api";
import { elements, format, members, object } from "../../lib/json";

export interface Attachment {
  Name: string;
  Hash: string;
  ContentType: string;
  Size: number; // in bytes
}

// Metadata is the server's information about a document. A PUT omits the properties that the server
// manages, which SERVER_METADATA lists.
export interface Metadata {
  "@id": string;
  "@change-vector": string;
  "@last-modified": string;
  "@collection"?: string;
  "@flags"?: string;
  "@attachments"?: Attachment[];
  "@counters"?: string[];
  "@timeseries"?: string[];
}

const SERVERS = new Set([
  "@id",
  "@change-vector",
  "@last-modified",
  "@flags",
  "@attachments",
  "@counters",
  "@timeseries",
  "@counters-snapshot",
  "@timeseries-snapshot",
  "@attachments-snapshot",
]);

export interface Stored {
  text: string; // formatted JSON, without the server-managed metadata
  size: number; // the length of the server's JSON, in characters
  metadata: Metadata;
}

// stripServerMetadata returns the JSON of a document without the server-managed metadata.
export function bare(fields: Map<string, string>): string {
  const metadata = [...members(fields.get("@metadata") ?? "{}")].filter(([name]) => !SERVERS.has(name));
  const rest = [...fields].filter(([name]) => name !== "@metadata");
  return object(metadata.length > 0 ? [...rest, ["@metadata", object(metadata)]] : rest);
}

// parseDocument parses a document from a response.
export function stored(json: string): Stored {
  const fields = members(json);
  return { text: format(bare(fields)), size: json.length, metadata: JSON.parse(fields.get("@metadata") ?? "{}") };
}

async function one(path: string, query: Query, signal?: AbortSignal): Promise<Stored | null> {
  try {
    const answer = await send("GET", path, { query, signal });
    const [found] = elements(members(await answer.text()).get("Results")!);
    return found && found !== "null" ? stored(found) : null;
  } catch (e) {
    if (e instanceof ApiError && e.status === 404 && !e.type) return null;
    throw e;
  }
}

// loadDocument returns a document, or null if it does not exist.
export const read = (db: string, id: string, signal?: AbortSignal) => one(of(db, "docs"), { id }, signal);

// loadRevision returns the revision with this change vector, or null if it is not kept.
export const revision = (db: string, changeVector: string, signal?: AbortSignal) => one(of(db, "revisions"), { changeVector }, signal);
