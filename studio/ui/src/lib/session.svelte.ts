// Who uses the Studio, and what they may do. The server decides; the Studio only avoids offering what would be refused.

import { place } from "./router.svelte";

export type Clearance = "ValidUser" | "Operator" | "ClusterAdmin" | "ClusterNode";
export type Level = "Read" | "ReadWrite" | "Admin";

// Grant is what a certificate or a key allows.
export interface Grant {
  SecurityClearance: Clearance;
  Permissions: Record<string, Level>; // of a ValidUser, by database
}

export interface Caller extends Grant {
  Name: string;
  Thumbprint: string; // or the ID of a key
  Via: "unsecured" | "certificate" | "key" | "session";
  Secured: boolean; // the node has TLS, though this page may have come by another listener
  UnsecuredUrls?: string[] | null; // only operators get them
}

// The permissions of the server's routes; each includes those before it.
const PERMISSIONS = ["user", "read", "write", "admin", "operator", "cluster admin"] as const;
export type Permission = (typeof PERMISSIONS)[number];

const GIVES: Record<Clearance | Level, Permission> = {
  ValidUser: "user",
  Read: "read",
  ReadWrite: "write",
  Admin: "admin",
  Operator: "operator",
  ClusterAdmin: "cluster admin",
  ClusterNode: "cluster admin",
};

class Session {
  me = $state.raw<Caller | null>(null); // stays when the session ends, so that the open view keeps its unsaved text
  refusal = $state<string | null>(null); // why the server doesn't know this browser; null while it does
  failure = $state(""); // why the server couldn't be asked
}

export const session = new Session();

// may tells whether the user has a permission; those of databases for the one the user is in, or for another one.
export function may(permission: Permission, database = place.database): boolean {
  const { me } = session;
  if (!me) return false;
  const level = Object.entries(me.Permissions).find(([name]) => name.toLowerCase() === database.toLowerCase())?.[1];
  return [me.SecurityClearance, level].some((has) => has && PERMISSIONS.indexOf(GIVES[has]) >= PERMISSIONS.indexOf(permission));
}

// mayManage tells whether the user may create, change or revoke a credential: nobody reaches above their own clearance.
export const mayManage = (clearance: Clearance) => may("operator") && may(GIVES[clearance]);

// isAuthenticated is false on a listener that lets everybody in.
export const isAuthenticated = () => session.me !== null && session.me.Via !== "unsecured";

let asking: Promise<void> | undefined;
let waiting: (() => void)[] = [];

// identify asks the server who the user is. Calls that overlap share one request: the server slows down sources that it has to refuse often.
export const identify = () => (asking ??= ask().finally(() => (asking = undefined)));

async function ask() {
  try {
    const answer = await fetch(new URL("../certificates/whoami", document.baseURI), { cache: "no-store" }); // not by api.ts, which waits for this
    const body = await answer.json().catch(() => null);
    if (answer.status === 403 && /Auth(entication|orization)Exception$/.test(body?.Type)) session.refusal = body.Message;
    else if (!answer.ok || !body) throw new Error(body?.Message ?? `The server returned status ${answer.status}.`);
    else admit(body);
    session.failure = "";
  } catch (e) {
    session.failure = e instanceof TypeError ? "Can't reach the server." : (e as Error).message;
  }
}

function admit(me: Caller) {
  if (JSON.stringify(me) !== JSON.stringify(session.me)) session.me = me; // or all that depends on it would start over
  session.refusal = null;
  for (const resume of waiting) resume();
  waiting = [];
}

// signedIn waits while the sign-in page is shown.
export const signedIn = () => new Promise<void>((resume) => (session.refusal === null ? resume() : waiting.push(resume)));
