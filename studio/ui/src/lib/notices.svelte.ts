// What the user is told outside the view they are in: short messages, and long operations with their progress.

import { get, messageOf, of, post } from "./api";
import { may } from "./session.svelte";
import { databaseNamed, isRestoring } from "./state.svelte";

const SHOWN_MS = 6000;
const BUSY_MS = 1000; // between two looks at operations while one runs
const IDLE_MS = 10_000;

export interface Notice {
  key: number;
  at: string;
  kind: "done" | "problem";
  text: string;
  link?: { text: string; to: string };
}

// notices.fresh are shown over the view; notices.past are kept for the notification centre until they are dismissed. Newest first.
export const notices = $state({ fresh: [] as Notice[], past: [] as Notice[], unread: 0 });
let last = 0;

type Told = Omit<Notice, "key" | "at">;

function show(notice: Told): Notice {
  const one = { ...notice, key: ++last, at: new Date().toISOString() };
  notices.fresh = [one, ...notices.fresh].slice(0, 3);
  // Problems stay until someone has read them.
  if (one.kind === "done") setTimeout(() => hide(one), SHOWN_MS);
  return one;
}

function tell(notice: Told) {
  notices.past = [show(notice), ...notices.past].slice(0, 100);
  notices.unread++;
}

// mention shows what nobody wants to look up later.
export const mention = (text: string) => void show({ kind: "done", text });

export const done = (text: string, link?: Notice["link"]) => tell({ kind: "done", text, link });
export const problem = (e: unknown, doing = "") =>
  tell({ kind: e instanceof Cancelled ? "done" : "problem", text: (doing && doing + ": ") + messageOf(e) });

// Cancelled is how work ends that somebody has asked to end: no problem.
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

// Operation is one long work of the server, as its routes describe it.
export interface Operation {
  Id: number;
  database: string; // empty for those of the server
  Kind: string; // "DatabaseCompact"
  Description: string;
  StartTime: string;
  EndTime?: string;
  Killed: boolean; // somebody has asked it to end
  State: { Status: "InProgress" | "Completed" | "Faulted" | "Canceled"; Progress?: any; Result?: any };
}

// operations.list are those that the server remembers, of the server and of the database the user is in; the newest first. They survive a reload of the page.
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
      return operations.list.filter((o) => o.database === db); // the next look may do better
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

// follow shows the operations of db beside those of the server. It returns when they are known.
export function follow(db: string): Promise<void> {
  database = db;
  return look();
}

// finished waits for the end of operation id of db, which the caller has started. It throws what the operation failed with.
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
