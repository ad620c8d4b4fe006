// The requests of the last minutes, as the server has added them up. Only operators get them.

import { get, type Query } from "./api";

// Requests are those that ended in one second, with the same database, route and status.
export interface Requests {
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
  LastRequestId: number;
  Results: Requests[];
}

export const trafficHistory = (query: Query, signal: AbortSignal) => get<TrafficHistory>("admin/traffic-history", { query, signal });
