// The client for the server's public HTTP API, through which the Studio talks to the server. Error
// responses are thrown as ApiError.

import { untrack } from "svelte";

import { isPlayground, refreshIdentity, session, waitForSignIn } from "./session.svelte";

// The root URL of the server. The Studio is served one path segment below it, whatever prefix a
// proxy adds.
export const serverRoot = new URL("..", document.baseURI);

// A request that exceeds the rate limit of a playground has not run, and is sent again.
const RATE_LIMIT_RETRIES_MAX = 5;
const RATE_LIMIT_DELAY_MS = 1000;

// QueryParams holds the query parameters of a URL. It is unrelated to RQL queries.
export type QueryParams = Record<string, string | number | boolean | readonly (string | number)[] | null | undefined>;

export interface RequestOptions {
  query?: QueryParams;
  body?: unknown; // a string, Blob or FormData is sent unchanged, anything else as JSON
  headers?: Record<string, string>;
  signal?: AbortSignal;
}

// ApiError is an error response. Its message comes from the server and is meant for users. The line
// and column, if any, refer to the text that was sent.
export class ApiError extends Error {
  status: number;
  type: string; // the last segment of the server's error type, such as "InvalidQueryException"
  body: any; // the parsed response, or null if it is not JSON
  line?: number; // 1-based
  column?: number; // 1-based

  constructor(status: number, body: any, text: string) {
    super(body?.Message ?? (text || `The server returned status ${status}`));
    this.status = status;
    this.type = String(body?.Type ?? "")
      .split(".")
      .pop()!;
    this.body = body;
    const position = /line (\d+), column (\d+)/.exec(this.message);
    if (position) [this.line, this.column] = [Number(position[1]), Number(position[2])];
  }
}

// apiUrl returns the URL of path, which has no leading "/". Query parameters that are null,
// undefined or "" are omitted, and an array repeats its parameter.
export function apiUrl(path: string, query: QueryParams = {}): URL {
  const url = new URL(path, serverRoot);
  for (const [name, value] of Object.entries(query)) {
    for (const item of Array.isArray(value) ? value : [value]) {
      if (item !== null && item !== undefined && item !== "") url.searchParams.append(name, String(item));
    }
  }
  return url;
}

// send makes a request and resolves as soon as the response headers arrive. It throws ApiError for
// a status of 400 or above. While the sign-in page is shown, it waits for the sign-in before
// sending.
//
// If the server rejects the request because the session has ended, a GET waits for the next sign-in
// and is then retried. Any other method fails, because the user may no longer want the change by
// then.
export async function send(method: string, path: string, options?: RequestOptions): Promise<Response> {
  for (let retries = 0; ; retries++) {
    if (untrack(() => session.authError !== null)) await waitForSignIn();
    try {
      return await sendOnce(method, path, options);
    } catch (e) {
      if (e instanceof ApiError && e.status === 429 && isPlayground() && retries < RATE_LIMIT_RETRIES_MAX) {
        await new Promise((resolve) => setTimeout(resolve, RATE_LIMIT_DELAY_MS));
        continue;
      }
      if (!(e instanceof ApiError) || e.status !== 403) throw e;
      await refreshIdentity(); // the session has ended, or the user's permissions have changed
      if (session.authError === null) throw e;
      if (method !== "GET") throw new Error("You were signed out, so nothing was changed. Try again.");
    }
  }
}

// sendOnce is like send, but it neither waits for a sign-in nor retries.
export async function sendOnce(method: string, path: string, { query, body, headers, signal }: RequestOptions = {}): Promise<Response> {
  const isRawBody = body === undefined || typeof body === "string" || body instanceof Blob || body instanceof FormData;
  const response = await fetch(apiUrl(path, query), {
    method,
    signal,
    headers: isRawBody ? headers : { "Content-Type": "application/json", ...headers },
    body: isRawBody ? (body as BodyInit | undefined) : JSON.stringify(body),
  });
  if (response.status < 400) return response;
  const text = await response.text();
  let parsed = null;
  try {
    parsed = JSON.parse(text);
  } catch {
    /* The body is not JSON, so its text becomes the error message. */
  }
  throw new ApiError(response.status, parsed, text);
}

async function requestJson<T>(method: string, path: string, options?: RequestOptions): Promise<T> {
  const text = await (await send(method, path, options)).text();
  return (text === "" ? null : JSON.parse(text)) as T;
}

// Each of these functions returns the parsed JSON of the response, or null if the body is empty.
export const get = <T = any>(path: string, options?: RequestOptions) => requestJson<T>("GET", path, options);
export const post = <T = any>(path: string, options?: RequestOptions) => requestJson<T>("POST", path, options);
export const put = <T = any>(path: string, options?: RequestOptions) => requestJson<T>("PUT", path, options);
export const del = <T = any>(path: string, options?: RequestOptions) => requestJson<T>("DELETE", path, options);
export const patch = <T = any>(path: string, options?: RequestOptions) => requestJson<T>("PATCH", path, options);

// databasePath returns the API path of a resource in a database: databasePath("Shop", "docs") is
// "databases/Shop/docs".
export const databasePath = (database: string, rest: string) => `databases/${encodeURIComponent(database)}/${rest}`;

// isAborted reports whether e only means that the Studio aborted the request.
export const isAborted = (e: unknown) => e instanceof DOMException && e.name === "AbortError";

export const errorMessage = (e: unknown) => (e instanceof Error ? e.message : String(e));
