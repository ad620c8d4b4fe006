// The draft of an ETL task, a queue sink or a replication task. Editors modify the object that the
// server sent, so properties that they don't know are preserved.

import { get, of, post, put } from "../../lib/api";
import { place } from "../../lib/router.svelte";
import type { Task } from "./tasks";

export type Definition = Record<string, any>;

export const route = (rest: string) => of(place.database, rest);

// The properties that are set by task actions, not in the editor.
const OF_THE_TASK = ["TaskId", "Disabled", "MentorNode", "PinToMentorNode"];

const isBlank = (value: unknown) => value === null || value === "" || value === false || (Array.isArray(value) && value.length === 0);

// canonicalJson is equal for equivalent definitions, so that checking and then clearing a checkbox
// is not a change.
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

// toEditable removes TASK_STATE_PROPERTIES, and fills in the defaults that the server assumes.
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
  saved = $state.raw<Definition>({}); // for a new task, the initial definition
  id = $state(0); // 0 until the task is saved

  constructor(kind: string, definition: Definition, id = 0) {
    [this.kind, this.id, this.saved, this.now] = [kind, id, definition, structuredClone(definition)];
  }

  static async load(kind: string, name: string) {
    const { id, definition } = await read(kind, name);
    return new Draft(kind, definition, id);
  }

  // name is the name under which the task is saved, or "" for a new task.
  get name(): string {
    return this.id ? this.saved.Name : "";
  }

  get isChanged() {
    return essence(this.now) !== essence(this.saved);
  }

  // save preserves the task's current paused state and node assignment, which may have changed
  // since the editor was opened.
  async save(task: Task | undefined) {
    const sent = { ...$state.snapshot(this.now), Name: this.now.Name.trim() };
    const kept = task && { Disabled: task.Paused, MentorNode: task.PreferredNode, PinToMentorNode: task.Pinned };
    const { TaskId } = await store(this.kind, { ...sent, ...kept, TaskId: this.id });
    // the stored definition has masks in place of secrets
    const { definition } = await read(this.kind, sent.Name).catch(() => ({ definition: sent }));
    // unless the user has kept typing
    if (essence({ ...this.now, Name: sent.Name }) === essence(sent)) this.now = structuredClone(definition);
    [this.id, this.saved] = [TaskId, definition];
  }
}
