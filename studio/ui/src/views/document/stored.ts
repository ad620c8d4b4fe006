// A document as the server has it, in the form in which people edit it.

import { ApiError, of, send, type Query } from "../../lib/api";
import { elements, format, members, object } from "../../lib/json";

export interface Attachment {
  Name: string;
  Hash: string;
  ContentType: string;
  Size: number; // bytes
}

// Metadata is what the server says of a document; a put leaves all of this out.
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
  text: string; // laid out, without what a put leaves out
  size: number; // characters that the server has sent
  metadata: Metadata;
}

// bare returns a document without what a put leaves out.
export function bare(fields: Map<string, string>): string {
  const metadata = [...members(fields.get("@metadata") ?? "{}")].filter(([name]) => !SERVERS.has(name));
  const rest = [...fields].filter(([name]) => name !== "@metadata");
  return object(metadata.length > 0 ? [...rest, ["@metadata", object(metadata)]] : rest);
}

// stored reads a document out of an answer.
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

// read returns a document; null when there is none.
export const read = (db: string, id: string, signal?: AbortSignal) => one(of(db, "docs"), { id }, signal);

// revision returns the state that a document had with this change vector; null when it is not kept.
export const revision = (db: string, changeVector: string, signal?: AbortSignal) => one(of(db, "revisions"), { changeVector }, signal);
