// Notifications that are shown outside the current view: short messages, and long-running
// operations with their progress.

import { get, errorMessage, databasePath, post } from "./api";
import { may } from "./session.svelte";
import { findDatabase, isRestoring } from "./state.svelte";

const TOAST_MS = 6000;
const BUSY_POLL_MS = 1000; // polling interval while an operation is running
const IDLE_POLL_MS = 10_000;

export interface Notice {
  key: number; // unique among notices
  at: string; // when the notice was created, in ISO 8601
  kind: "done" | "error";
  text: string;
  link?: { text: string; to: string };
}

// notices.toasts are displayed over the view. notices.history stays in the notification center
// until the user dismisses it. Both lists are newest first.
export const notices = $state({ toasts: [] as Notice[], history: [] as Notice[], unread: 0 });
let lastKey = 0;

type NoticeContent = Omit<Notice, "key" | "at">;

// show displays a notice as a toast. Only the three newest toasts stay visible.
function show(notice: NoticeContent): Notice {
  const created = { ...notice, key: ++lastKey, at: new Date().toISOString() };
  notices.toasts = [created, ...notices.toasts].slice(0, 3);
  // Error toasts stay until the user dismisses them.
  if (created.kind === "done") setTimeout(() => hideToast(created), TOAST_MS);
  return created;
}

// notify displays a notice as a toast, and keeps it in the notification center among the newest
// 100.
function notify(notice: NoticeContent) {
  notices.history = [show(notice), ...notices.history].slice(0, 100);
  notices.unread++;
}

// showToast shows a message without keeping it in the notification center.
export const showToast = (text: string) => void show({ kind: "done", text });

export const notifySuccess = (text: string, link?: Notice["link"]) => notify({ kind: "done", text, link });
// notifyError reports e, prefixed with `context` and a colon unless `context` is empty.
export const notifyError = (e: unknown, context = "") =>
  notify({ kind: e instanceof CanceledError ? "done" : "error", text: (context && context + ": ") + errorMessage(e) });

// CanceledError means that an operation ended because a user canceled it. It is not shown as a
// failure.
class CanceledError extends Error {}

export function hideToast(notice: Notice) {
  notices.toasts = notices.toasts.filter((n) => n.key !== notice.key);
}

export function dismiss(notice: Notice) {
  hideToast(notice);
  notices.history = notices.history.filter((n) => n.key !== notice.key);
}

export function dismissAll() {
  notices.history.forEach(hideToast);
  notices.history = [];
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
// waiters holds the callbacks of waitForOperation, by operationKey.
const waiters = new Map<string, (o: Operation) => void>();
let watchedDatabase = "";
let timer: ReturnType<typeof setTimeout> | undefined;

const operationKey = (o: { database: string; Id: number }) => `${o.database}/${o.Id}`;
export const isRunning = (o: Operation) => o.State.Status === "InProgress";

// pollOperations reloads operations.list, resolves the waiters of the operations that have ended,
// and schedules the next poll. It loads the operations of the server (the database ""), of the
// watched database, and of every database that has a waiter. It skips any that the user may not
// read, and databases being restored.
async function pollOperations() {
  clearTimeout(timer);
  const fetchOperations = async (db: string): Promise<Operation[]> => {
    try {
      const { Results } = await get(db ? databasePath(db, "operations") : "admin/operations");
      return Results.map((o: any) => ({ ...o, database: db }));
    } catch {
      // keep the old list; the next poll may succeed
      return operations.list.filter((o) => o.database === db);
    }
  };
  const databases = new Set(["", watchedDatabase, ...[...waiters.keys()].map((key) => key.slice(0, key.lastIndexOf("/")))]);
  const lists = await Promise.all([...databases].filter((db) => may("read", db) && !isRestoring(findDatabase(db))).map(fetchOperations));
  operations.list = lists.flat().sort((a, b) => b.StartTime.localeCompare(a.StartTime));
  for (const o of operations.list) {
    if (isRunning(o)) continue;
    waiters.get(operationKey(o))?.(o);
    waiters.delete(operationKey(o));
  }
  clearTimeout(timer);
  timer = setTimeout(pollOperations, waiters.size > 0 || operations.list.some(isRunning) ? BUSY_POLL_MS : IDLE_POLL_MS);
}

// watchOperations tracks the operations of db in addition to the server-level ones. It resolves
// once they are loaded.
export function watchOperations(db: string): Promise<void> {
  watchedDatabase = db;
  return pollOperations();
}

// waitForOperation waits for the end of an operation that the caller has started. db is empty for a
// server-level operation. It returns the operation's result, or throws its error.
export async function waitForOperation(db: string, id: number): Promise<any> {
  const finished = new Promise<Operation>((resolve) => waiters.set(`${db}/${id}`, resolve));
  void pollOperations();
  const o = await finished;
  if (o.State.Status === "Completed") return o.State.Result;
  if (o.State.Status === "Canceled") throw new CanceledError("canceled");
  throw new Error(o.State.Result?.Message ?? "failed");
}

export async function cancelOperation(o: Operation) {
  try {
    await post(o.database ? databasePath(o.database, "operations/kill") : "admin/operations/kill", { query: { id: o.Id } });
  } catch (e) {
    notifyError(e, "Couldn't cancel the operation");
  }
  void pollOperations();
}
