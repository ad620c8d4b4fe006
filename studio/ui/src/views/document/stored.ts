// Loads a document from the server, and converts it to the form that users edit.

import { ApiError, databasePath, send, type QueryParams } from "../../lib/api";
import { rawElements, formatJson, rawProperties, rawObject } from "../../lib/json";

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

const SERVER_METADATA = new Set([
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

export interface StoredDocument {
  text: string; // formatted JSON, without the server-managed metadata
  size: number; // the length of the server's JSON, in characters
  metadata: Metadata;
}

// stripServerMetadata returns the JSON of a document without the server-managed metadata. fields
// holds the document's raw JSON values, by field name.
export function stripServerMetadata(fields: Map<string, string>): string {
  const metadata = [...rawProperties(fields.get("@metadata") ?? "{}")].filter(([name]) => !SERVER_METADATA.has(name));
  const rest = [...fields].filter(([name]) => name !== "@metadata");
  return rawObject(metadata.length > 0 ? [...rest, ["@metadata", rawObject(metadata)]] : rest);
}

// parseDocument parses a document from a response.
export function parseDocument(json: string): StoredDocument {
  const fields = rawProperties(json);
  return { text: formatJson(stripServerMetadata(fields)), size: json.length, metadata: JSON.parse(fields.get("@metadata") ?? "{}") };
}

// fetchDocument returns the first result of a request, or null if the document does not exist. A
// 404 that names an exception type reports some other error, and is thrown.
async function fetchDocument(path: string, query: QueryParams, signal?: AbortSignal): Promise<StoredDocument | null> {
  try {
    const response = await send("GET", path, { query, signal });
    const [json] = rawElements(rawProperties(await response.text()).get("Results")!);
    return json && json !== "null" ? parseDocument(json) : null;
  } catch (e) {
    if (e instanceof ApiError && e.status === 404 && !e.type) return null;
    throw e;
  }
}

// loadDocument returns a document, or null if it does not exist.
export const loadDocument = (db: string, id: string, signal?: AbortSignal) => fetchDocument(databasePath(db, "docs"), { id }, signal);

// loadRevision returns the revision with this change vector, or null if it is not kept.
export const loadRevision = (db: string, changeVector: string, signal?: AbortSignal) =>
  fetchDocument(databasePath(db, "revisions"), { changeVector }, signal);
