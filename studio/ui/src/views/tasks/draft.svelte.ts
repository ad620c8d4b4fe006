// The draft of an ETL task, a queue sink or a replication task. Editors modify the object that the
// server sent, so properties that they don't know are preserved.

import { get, databasePath, post, put } from "../../lib/api";
import { currentRoute } from "../../lib/router.svelte";
import type { Task } from "./tasks";

export type Definition = Record<string, any>;

export const apiPath = (rest: string) => databasePath(currentRoute.database, rest);

// The properties that are set by task actions, not in the editor.
const TASK_STATE_PROPERTIES = ["TaskId", "Disabled", "MentorNode", "PinToMentorNode"];

const isBlank = (value: unknown) => value === null || value === "" || value === false || (Array.isArray(value) && value.length === 0);

// canonicalJson is equal for equivalent definitions, so that checking and then clearing a checkbox
// is not a change.
const canonicalJson = (d: Definition) =>
  JSON.stringify(d, (_, value) =>
    value?.constructor === Object
      ? Object.fromEntries(
          Object.entries(value)
            .filter(([, child]) => !isBlank(child))
            .sort(([a], [b]) => a.localeCompare(b)),
        )
      : value,
  );

// toEditable removes TASK_STATE_PROPERTIES, and fills in the defaults that the server assumes.
export function toEditable(stored: Definition): Definition {
  const d = Object.fromEntries(Object.entries(stored).filter(([name]) => !TASK_STATE_PROPERTIES.includes(name)));
  if (d.EtlType === "Sql") d.QuoteTables ??= true;
  if (d.EtlType === "Olap") d.RunFrequency ||= "0 * * * *";
  for (const list of ["Transforms", "Scripts"]) {
    if (d[list]) d[list] = d[list].map((s: Definition, i: number) => ({ ...s, Name: s.Name || `Script #${i + 1}` }));
  }
  return d;
}

function saveDefinition(kind: string, body: Definition) {
  const query = { id: body.TaskId || null };
  switch (kind) {
    case "QueueSink":
      return put(apiPath("admin/queue-sink"), { query, body });
    case "Replication":
      return post(apiPath("admin/tasks/external-replication"), { body: { Watcher: body } });
    case "PullReplicationAsHub":
      return put(apiPath("admin/tasks/pull-replication/hub"), { body });
    case "PullReplicationAsSink":
      return post(apiPath("admin/tasks/sink-pull-replication"), { body: { PullReplicationAsSink: body } });
    default:
      return put(apiPath("admin/etl"), { query, body });
  }
}

async function loadDefinition(kind: string, name: string) {
  const { TaskId, TaskName, Configuration } = await get(apiPath("task"), { query: { type: kind, taskName: name } });
  return { id: TaskId as number, definition: toEditable({ ...Configuration, Name: TaskName }) };
}

export class Draft {
  readonly kind: string;
  current = $state<Definition>({});
  saved = $state.raw<Definition>({}); // for a new task, the initial definition
  id = $state(0); // 0 until the task is saved

  constructor(kind: string, definition: Definition, id = 0) {
    [this.kind, this.id, this.saved, this.current] = [kind, id, definition, structuredClone(definition)];
  }

  static async load(kind: string, name: string) {
    const { id, definition } = await loadDefinition(kind, name);
    return new Draft(kind, definition, id);
  }

  // name is the name under which the task is saved, or "" for a new task.
  get name(): string {
    return this.id ? this.saved.Name : "";
  }

  get isChanged() {
    return canonicalJson(this.current) !== canonicalJson(this.saved);
  }

  // save preserves the task's current paused state and node assignment, which may have changed
  // since the editor was opened.
  async save(task: Task | undefined) {
    const sent = { ...$state.snapshot(this.current), Name: this.current.Name.trim() };
    const taskState = task && { Disabled: task.Paused, MentorNode: task.PreferredNode, PinToMentorNode: task.Pinned };
    const { TaskId } = await saveDefinition(this.kind, { ...sent, ...taskState, TaskId: this.id });
    // Reload the definition, because the server returns it with masks in place of secrets.
    const { definition } = await loadDefinition(this.kind, sent.Name).catch(() => ({ definition: sent }));
    // Show the stored definition, unless the user has edited the draft in the meantime.
    if (canonicalJson({ ...this.current, Name: sent.Name }) === canonicalJson(sent)) this.current = structuredClone(definition);
    [this.id, this.saved] = [TaskId, definition];
  }
}
