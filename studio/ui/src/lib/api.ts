// The one road to the server: the public HTTP API, with the errors it sends as errors here.

import { untrack } from "svelte";

import { identify, session, signedIn } from "./session.svelte";

// The server's root: the Studio lies one folder below it, whatever a proxy puts before.
export const root = new URL("..", document.baseURI);

export type Query = Record<string, string | number | boolean | readonly (string | number)[] | null | undefined>;

export interface CallOptions {
  query?: Query;
  body?: unknown; // a string, Blob or FormData goes as it is, all else as JSON
  headers?: Record<string, string>;
  signal?: AbortSignal;
}

// ApiError is an answer that says no. Its message is the server's own, for people; a position is that of the text which was sent.
export class ApiError extends Error {
  status: number;
  type: string; // the last part of the server's name for it, such as "InvalidQueryException"
  body: any;
  line?: number; // from 1
  column?: number; // from 1

  constructor(status: number, body: any, text: string) {
    super(body?.Message ?? (text || `The server returned status ${status}`));
    this.status = status;
    this.type = String(body?.Type ?? "")
      .split(".")
      .pop()!;
    this.body = body;
    const at = /line (\d+), column (\d+)/.exec(this.message);
    if (at) [this.line, this.column] = [Number(at[1]), Number(at[2])];
  }
}

// address returns the URL of path, which begins without "/"; members of query that are null, undefined or "" are left out, lists are repeated.
export function address(path: string, query: Query = {}): URL {
  const url = new URL(path, root);
  for (const [name, value] of Object.entries(query)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      if (one !== null && one !== undefined && one !== "") url.searchParams.append(name, String(one));
    }
  }
  return url;
}

// send makes a request and returns its answer, of which only the head has come. It throws ApiError for answers from 400 on.
// When the session has ended, a GET waits for the next sign-in. Anything else fails: it may no longer be wanted by then.
export async function send(method: string, path: string, options?: CallOptions): Promise<Response> {
  for (;;) {
    if (untrack(() => session.refusal !== null)) await signedIn();
    try {
      return await sendOnce(method, path, options);
    } catch (e) {
      if (!(e instanceof ApiError) || e.status !== 403) throw e;
      await identify(); // the session has ended, or the user's rights have changed
      if (session.refusal === null) throw e;
      if (method !== "GET") throw new Error("You were signed out, so nothing was changed. Try again.");
    }
  }
}

// sendOnce is send whether or not anybody is signed in.
export async function sendOnce(method: string, path: string, { query, body, headers, signal }: CallOptions = {}): Promise<Response> {
  const asIs = body === undefined || typeof body === "string" || body instanceof Blob || body instanceof FormData;
  const response = await fetch(address(path, query), {
    method,
    signal,
    headers: asIs ? headers : { "Content-Type": "application/json", ...headers },
    body: asIs ? (body as BodyInit | undefined) : JSON.stringify(body),
  });
  if (response.status < 400) return response;
  const text = await response.text();
  let json = null;
  try {
    json = JSON.parse(text);
  } catch {
    /* the text says it */
  }
  throw new ApiError(response.status, json, text);
}

async function json<T>(method: string, path: string, options?: CallOptions): Promise<T> {
  const text = await (await send(method, path, options)).text();
  return (text === "" ? null : JSON.parse(text)) as T;
}

// Each returns the answer's JSON, null when there is none.
export const get = <T = any>(path: string, options?: CallOptions) => json<T>("GET", path, options);
export const post = <T = any>(path: string, options?: CallOptions) => json<T>("POST", path, options);
export const put = <T = any>(path: string, options?: CallOptions) => json<T>("PUT", path, options);
export const del = <T = any>(path: string, options?: CallOptions) => json<T>("DELETE", path, options);
export const patch = <T = any>(path: string, options?: CallOptions) => json<T>("PATCH", path, options);

// of returns the path of what belongs to a database: of("Shop", "docs") is "databases/Shop/docs".
export const of = (database: string, rest: string) => `databases/${encodeURIComponent(database)}/${rest}`;

// isAborted tells whether e is only that this page no longer wanted an answer.
export const isAborted = (e: unknown) => e instanceof DOMException && e.name === "AbortError";

export const messageOf = (e: unknown) => (e instanceof Error ? e.message : String(e));
