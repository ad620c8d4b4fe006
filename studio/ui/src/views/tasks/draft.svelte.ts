// The definition of an ETL task, a queue sink or a replication task while it is edited. Editors change the object that the server has sent, so members that they don't know stay.

import { get, of, post, put } from "../../lib/api";
import { place } from "../../lib/router.svelte";
import type { Task } from "./tasks";

export type Definition = Record<string, any>;

export const route = (rest: string) => of(place.database, rest);

// What is set on the task and not in the editor.
const OF_THE_TASK = ["TaskId", "Disabled", "MentorNode", "PinToMentorNode"];

const isBlank = (value: unknown) => value === null || value === "" || value === false || (Array.isArray(value) && value.length === 0);

// essence is equal for definitions that mean the same: a box that was checked and cleared again is no change.
const essence = (d: Definition) =>
  JSON.stringify(d, (_, value) =>
    value?.constructor === Object
      ? Object.fromEntries(
          Object.entries(value)
            .filter(([, member]) => !isBlank(member))
            .sort(([a], [b]) => a.localeCompare(b)),
        )
      : value,
  );

// editable leaves out what belongs to the task, and spells out what the server assumes without it.
export function editable(stored: Definition): Definition {
  const d = Object.fromEntries(Object.entries(stored).filter(([name]) => !OF_THE_TASK.includes(name)));
  if (d.EtlType === "Sql") d.QuoteTables ??= true;
  if (d.EtlType === "Olap") d.RunFrequency ||= "0 * * * *";
  for (const list of ["Transforms", "Scripts"]) {
    if (d[list]) d[list] = d[list].map((s: Definition, i: number) => ({ ...s, Name: s.Name || `Script #${i + 1}` }));
  }
  return d;
}

function store(kind: string, body: Definition) {
  const query = { id: body.TaskId || null };
  switch (kind) {
    case "QueueSink":
      return put(route("admin/queue-sink"), { query, body });
    case "Replication":
      return post(route("admin/tasks/external-replication"), { body: { Watcher: body } });
    case "PullReplicationAsHub":
      return put(route("admin/tasks/pull-replication/hub"), { body });
    case "PullReplicationAsSink":
      return post(route("admin/tasks/sink-pull-replication"), { body: { PullReplicationAsSink: body } });
    default:
      return put(route("admin/etl"), { query, body });
  }
}

async function read(kind: string, name: string) {
  const { TaskId, TaskName, Configuration } = await get(route("task"), { query: { type: kind, taskName: name } });
  return { id: TaskId as number, definition: editable({ ...Configuration, Name: TaskName }) };
}

export class Draft {
  readonly kind: string;
  now = $state<Definition>({});
  saved = $state.raw<Definition>({}); // of a new task, what the editor began with
  id = $state(0); // 0 until it is saved

  constructor(kind: string, definition: Definition, id = 0) {
    [this.kind, this.id, this.saved, this.now] = [kind, id, definition, structuredClone(definition)];
  }

  static async load(kind: string, name: string) {
    const { id, definition } = await read(kind, name);
    return new Draft(kind, definition, id);
  }

  // name is the one that the server knows.
  get name(): string {
    return this.id ? this.saved.Name : "";
  }

  get isChanged() {
    return essence(this.now) !== essence(this.saved);
  }

  // save leaves the task paused and assigned as it is now, which may differ from when the editor was opened.
  async save(task: Task | undefined) {
    const sent = { ...$state.snapshot(this.now), Name: this.now.Name.trim() };
    const kept = task && { Disabled: task.Paused, MentorNode: task.PreferredNode, PinToMentorNode: task.Pinned };
    const { TaskId } = await store(this.kind, { ...sent, ...kept, TaskId: this.id });
    const { definition } = await read(this.kind, sent.Name).catch(() => ({ definition: sent })); // it has masks in the place of secrets
    if (essence({ ...this.now, Name: sent.Name }) === essence(sent)) this.now = structuredClone(definition); // unless the user has typed on
    [this.id, this.saved] = [TaskId, definition];
  }
}
