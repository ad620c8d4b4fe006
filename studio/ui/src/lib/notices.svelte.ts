// Notifications that are shown outside the current view: short messages, and long-running
// operations with their progress.

import { get, messageOf, of, post } from "./api";
import { may } from "./session.svelte";
import { databaseNamed, isRestoring } from "./state.svelte";

const SHOWN_MS = 6000;
const BUSY_MS = 1000; // polling interval while an operation is running
const IDLE_MS = 10_000;

export interface Notice {
  key: number;
  at: string;
  kind: "done" | "problem";
  text: string;
  link?: { text: string; to: string };
}

// notices.toasts are displayed over the view. notices.history stays in the notification center
// until the user dismisses it. Both lists are newest first.
export const notices = $state({ fresh: [] as Notice[], past: [] as Notice[], unread: 0 });
let last = 0;

type Told = Omit<Notice, "key" | "at">;

function show(notice: Told): Notice {
  const one = { ...notice, key: ++last, at: new Date().toISOString() };
  notices.fresh = [one, ...notices.fresh].slice(0, 3);
  // Error toasts stay until the user dismisses them.
  if (one.kind === "done") setTimeout(() => hide(one), SHOWN_MS);
  return one;
}

function tell(notice: Told) {
  notices.past = [show(notice), ...notices.past].slice(0, 100);
  notices.unread++;
}

// showToast shows a message without keeping it in the notification center.
export const mention = (text: string) => void show({ kind: "done", text });

export const done = (text: string, link?: Notice["link"]) => tell({ kind: "done", text, link });
export const problem = (e: unknown, doing = "") =>
  tell({ kind: e instanceof Cancelled ? "done" : "problem", text: (doing && doing + ": ") + messageOf(e) });

// CanceledError means that an operation ended because a user canceled it. It is not shown as a
// failure.
class Cancelled extends Error {}

export function hide(notice: Notice) {
  notices.fresh = notices.fresh.filter((n) => n.key !== notice.key);
}

export function dismiss(notice: Notice) {
  hide(notice);
  notices.past = notices.past.filter((n) => n.key !== notice.key);
}

export function dismissAll() {
  notices.past.forEach(hide);
  notices.past = [];
}

// Operation is a long-running server operation, as the API describes it.
export interface Operation {
  Id: number;
  database: string; // empty for server-level operations
  Kind: string; // for example "DatabaseCompact"
  Description: string;
  StartTime: string;
  EndTime?: string;
  Killed: boolean; // cancellation has been requested
  State: { Status: "InProgress" | "Completed" | "Faulted" | "Canceled"; Progress?: any; Result?: any };
}

// operations.list holds the server-level operations and the operations of the current database,
// newest first. The server remembers them, so they survive a page reload.
export const operations = $state({ list: [] as Operation[] });
const waiting = new Map<string, (o: Operation) => void>();
let database = "";
let timer: ReturnType<typeof setTimeout> | undefined;

const keyOf = (o: { database: string; Id: number }) => `${o.database}/${o.Id}`;
export const isRunning = (o: Operation) => o.State.Status === "InProgress";

async function look() {
  clearTimeout(timer);
  const from = async (db: string): Promise<Operation[]> => {
    try {
      const { Results } = await get(db ? of(db, "operations") : "admin/operations");
      return Results.map((o: any) => ({ ...o, database: db }));
    } catch {
      // keep the old list; the next poll may succeed
      return operations.list.filter((o) => o.database === db);
    }
  };
  const names = new Set(["", database, ...[...waiting.keys()].map((key) => key.slice(0, key.lastIndexOf("/")))]);
  const lists = await Promise.all([...names].filter((db) => may("read", db) && !isRestoring(databaseNamed(db))).map(from));
  operations.list = lists.flat().sort((a, b) => b.StartTime.localeCompare(a.StartTime));
  for (const o of operations.list) {
    if (isRunning(o)) continue;
    waiting.get(keyOf(o))?.(o);
    waiting.delete(keyOf(o));
  }
  clearTimeout(timer);
  timer = setTimeout(look, waiting.size > 0 || operations.list.some(isRunning) ? BUSY_MS : IDLE_MS);
}

// watchOperations tracks the operations of db in addition to the server-level ones. It resolves
// once they are loaded.
export function follow(db: string): Promise<void> {
  database = db;
  return look();
}

// waitForOperation waits until operation id of db, which the caller has started, ends. It returns
// the result, or throws the operation's error.
export async function finished(db: string, id: number): Promise<any> {
  const end = new Promise<Operation>((resolve) => waiting.set(`${db}/${id}`, resolve));
  void look();
  const o = await end;
  if (o.State.Status === "Completed") return o.State.Result;
  if (o.State.Status === "Canceled") throw new Cancelled("canceled");
  throw new Error(o.State.Result?.Message ?? "failed");
}

export async function cancel(o: Operation) {
  try {
    await post(o.database ? of(o.database, "operations/kill") : "admin/operations/kill", { query: { id: o.Id } });
  } catch (e) {
    problem(e, "Couldn't cancel the operation");
  }
  void look();
}
