// The server's aggregated request statistics for the last few minutes. Only operators can read
// them.

import { get, type QueryParams } from "./api";

// RequestGroup sums the requests that ended in the same second, with the same database, route and
// status. The sizes and the elapsed time are totals over those requests.
export interface RequestGroup {
  Time: string;
  HttpMethod: string;
  Route: string;
  ResponseStatusCode: number;
  Count: number;
  RequestSizeInBytes: number;
  ResponseSizeInBytes: number;
  ElapsedMilliseconds: number;
}

export interface TrafficHistory {
  From: string;
  To: string;
  LastRequestId: number; // the sums include the requests up to this ID
  Results: RequestGroup[];
}

export const loadTrafficHistory = (query: QueryParams, signal: AbortSignal) =>
  get<TrafficHistory>("admin/traffic-history", { query, signal });
