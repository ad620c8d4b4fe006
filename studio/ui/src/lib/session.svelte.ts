// The current user and their permissions. The server enforces permissions; the Studio only avoids
// offering actions that would be rejected.

import { currentRoute } from "./router.svelte";

// Clearance is the role of a credential in the whole cluster. AccessLevel is a credential's access
// to one database, which only matters for the lowest clearance, ValidUser. Together they determine
// whether the user has a Permission that a route requires.
export type Clearance = "ValidUser" | "Operator" | "ClusterAdmin" | "ClusterNode";
export type AccessLevel = "Read" | "ReadWrite" | "Admin";

// Grant is the access that a certificate or an API key allows.
export interface Grant {
  SecurityClearance: Clearance;
  Permissions: Record<string, AccessLevel>; // by database name; applies to the clearance ValidUser
}

// Caller is the current user, as the route certificates/whoami describes them.
export interface Caller extends Grant {
  Name: string;
  Thumbprint: string; // the certificate's thumbprint, the ID of an API key, or the subject of a token
  // Via is how the user was authenticated: not at all, by a client certificate, by a token for an
  // API key, by the session cookie that the Studio gets for an API key, or by a token or a session
  // of single sign-on.
  Via: "unsecured" | "certificate" | "key" | "session" | "sso" | "sso session";
  Secured: boolean; // the node has TLS, even if this page came from a listener without it
  UnsecuredUrls?: string[] | null; // listeners without authentication; sent only to operators
}

// The permissions that the server's routes require. Each one includes all earlier ones.
const PERMISSIONS = ["user", "read", "write", "admin", "operator", "cluster admin"] as const;
export type Permission = (typeof PERMISSIONS)[number];

// GRANTED_PERMISSION holds the highest permission that each clearance or level grants.
const GRANTED_PERMISSION: Record<Clearance | AccessLevel, Permission> = {
  ValidUser: "user",
  Read: "read",
  ReadWrite: "write",
  Admin: "admin",
  Operator: "operator",
  ClusterAdmin: "cluster admin",
  ClusterNode: "cluster admin",
};

// Playground describes a public demo server.
export interface Playground {
  NextReset: string; // changes with each reset
  resetAt: number; // the same time by the browser's clock, in Unix milliseconds
  MaxDatabases: number;
  MaxDatabaseBytes: number;
  MaxBodyBytes: number;
}

class Session {
  // The current user. It is kept when the session ends, so that the open view keeps its unsaved
  // text.
  me = $state.raw<Caller | null>(null);
  // The reason why the server rejects this browser, or null while the server accepts it.
  authError = $state<string | null>(null);
  playground = $state.raw<Playground | null>(null);
  isPlayground = $derived(this.playground !== null);
  failure = $state(""); // why the identity request failed
  ssoFailure = $state(""); // why single sign-on failed
}

export const session = new Session();

export const isPlayground = () => session.isPlayground;

// may reports whether the user has a permission. Database permissions are checked for the current
// database, unless another one is given.
export function may(permission: Permission, database = currentRoute.database): boolean {
  const { me } = session;
  if (!me) return false;
  // A visitor of a playground administers every database, but not the server.
  if (isPlayground()) return PERMISSIONS.indexOf(permission) <= PERMISSIONS.indexOf(database ? "admin" : "user");
  const level = Object.entries(me.Permissions).find(([name]) => name.toLowerCase() === database.toLowerCase())?.[1];
  return [me.SecurityClearance, level].some(
    (granted) => granted && PERMISSIONS.indexOf(GRANTED_PERMISSION[granted]) >= PERMISSIONS.indexOf(permission),
  );
}

// mayManage reports whether the user may create, change or revoke a credential with this clearance.
// Users cannot manage a clearance above their own.
export const mayManage = (clearance: Clearance) => may("operator") && may(GRANTED_PERMISSION[clearance]);

// isAuthenticated is false on a listener that requires no authentication.
export const isAuthenticated = () => session.me !== null && session.me.Via !== "unsecured";

let pendingIdentify: Promise<void> | undefined;
let signInWaiters: (() => void)[] = [];

// refreshIdentity asks the server for the identity of the current user, and stores the outcome in
// session. It never throws. Concurrent calls share one request, because the server throttles a
// client whose requests it has rejected many times.
export const refreshIdentity = () => (pendingIdentify ??= fetchIdentity().finally(() => (pendingIdentify = undefined)));

async function fetchIdentity() {
  try {
    // This request cannot use send() from api.ts: send() waits for a sign-in, which only this
    // request can detect. It also calls refreshIdentity() after a rejection.
    const response = await fetch(new URL("../certificates/whoami", document.baseURI), { cache: "no-store" });
    const body = await response.json().catch(() => null);
    if (response.status === 403 && /Auth(entication|orization)Exception$/.test(body?.Type)) session.authError = body.Message;
    else if (!response.ok || !body) throw new Error(body?.Message ?? `The server returned status ${response.status}.`);
    else setIdentity(body);
    session.failure = "";
  } catch (e) {
    session.failure = e instanceof TypeError ? "Can't reach the server." : (e as Error).message;
  }
}

function setIdentity({ Playground, ...me }: Caller & { Playground?: Omit<Playground, "resetAt"> & { ResetInMs: number } }) {
  session.playground = Playground ? { ...Playground, resetAt: Date.now() + Playground.ResetInMs } : null;
  // Assign only on a change, or everything that depends on session.me would run again.
  if (JSON.stringify(me) !== JSON.stringify(session.me)) session.me = me;
  session.authError = null;
  for (const resume of signInWaiters) resume();
  signInWaiters = [];
}

// waitForSignIn resolves as soon as the sign-in page is not shown.
export const waitForSignIn = () => new Promise<void>((resume) => (session.authError === null ? resume() : signInWaiters.push(resume)));
