// A draft is the definition of an ETL task, a queue sink or a replication task while it is being
// edited. The editors modify a copy of the object that the server sent, so properties that the
// Studio does not know are preserved.

import { get, databasePath, post, put } from "../../lib/api";
import { currentRoute } from "../../lib/router.svelte";
import type { Task } from "./tasks";

// Definition is the JSON definition of a task, or a part of one, such as a script.
export type Definition = Record<string, any>;

// apiPath returns the path of a route of the current database.
export const apiPath = (rest: string) => databasePath(currentRoute.database, rest);

// The properties of a stored definition that the editor does not change. The server assigns TaskId,
// and the others are set by pausing the task or choosing its owner. MentorNode is the preferred
// node, and is unrelated to the mentor of a replica.
const TASK_STATE_PROPERTIES = ["TaskId", "Disabled", "MentorNode", "PinToMentorNode"];

const isBlank = (value: unknown) => value === null || value === "" || value === false || (Array.isArray(value) && value.length === 0);

// canonicalJson returns the same string for equivalent definitions: it sorts the properties, and
// omits those with a blank value. Checking and then clearing a checkbox, which turns a missing
// property into false, is therefore not a change.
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
  if (d.EtlType === "Olap") d.RunFrequency ||= "0 * * * *"; // every hour, in cron syntax
  for (const list of ["Transforms", "Scripts"]) {
    if (d[list]) d[list] = d[list].map((s: Definition, i: number) => ({ ...s, Name: s.Name || `Script #${i + 1}` }));
  }
  return d;
}

// saveDefinition creates a task if body.TaskId is 0, and otherwise updates it. The default case
// covers all ETL types.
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

// Draft holds the definition of one task, as it is in the editor and as it is on the server.
export class Draft {
  readonly kind: string; // the task type, a key of TASK_KINDS
  current = $state<Definition>({}); // the definition in the editor
  saved = $state.raw<Definition>({}); // the stored definition; for a new task, the initial one
  id = $state(0); // the ID of the task; 0 until the task is saved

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

  // save sends the edited definition to the server. task is the latest status of the task, or
  // undefined for a new task. The paused state and the preferred node are taken from it, because
  // they may have changed since the editor was opened.
  async save(task: Task | undefined) {
    const sent = { ...$state.snapshot(this.current), Name: this.current.Name.trim() };
    const taskState = task && { Disabled: task.Paused, MentorNode: task.PreferredNode, PinToMentorNode: task.Pinned };
    const { TaskId } = await saveDefinition(this.kind, { ...sent, ...taskState, TaskId: this.id }).catch((e) => {
      if (!String(e.message).includes(`with ID ${this.id} does not exist`)) throw e;
      throw new Error("This task was changed or deleted elsewhere. Copy your changes, and reload the page.");
    });
    // Reload the definition, because the stored form differs from the one that was sent: the server
    // returns masks in place of secrets.
    const { definition } = await loadDefinition(this.kind, sent.Name).catch(() => ({ definition: sent }));
    // Show the stored definition, unless the user has edited the draft in the meantime.
    if (canonicalJson({ ...this.current, Name: sent.Name }) === canonicalJson(sent)) this.current = structuredClone(definition);
    [this.id, this.saved] = [TaskId, definition];
  }
}
