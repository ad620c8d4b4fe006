// Exports the definitions of a database as files, and applies such files or previews the changes. A
// definition is the JSON of an index, a task, a subscription, a setting or the like.

import { post, send } from "../../lib/api";
import { rawElements, formatJson, rawProperties, rawObject } from "../../lib/json";
import type { Tone } from "../cluster/cluster";
import { apiPath } from "../tasks/draft.svelte";

export interface DefinitionFile {
  path: string; // relative to the definitions folder, such as etl/orders.json
  text: string;
}

// Change is one difference between the files and the database.
export interface Change {
  Kind: string;
  Name: string;
  File: string;
  Action: keyof typeof ACTIONS;
  Note: string | null;
  Diff: string | null; // a unified diff from the database to the file
}

// ACTIONS lists what the server can do about a difference, in the order in which the view shows
// them. tone is the color of the tag, and `applies` is true if the action changes the database.
// Refused means that the definition cannot be applied, and so nothing at all is. Locked means that
// the definition stays unchanged, while the others are applied. Keep means that the definition has
// no file and stays, because prune is off.
export const ACTIONS = {
  Refused: { tone: "error", applies: false },
  Locked: { tone: "warning", applies: false },
  Delete: { tone: "error", applies: true },
  Update: { tone: "warning", applies: true },
  Create: { tone: "success", applies: true },
  Keep: { tone: "", applies: false },
} satisfies Record<string, { tone: Tone; applies: boolean }>;

// The folders that the server recognizes. An individual file needs one, because the folder
// determines what the file defines.
export const FOLDERS = "indexes etl queue-sinks replications hubs sinks subscriptions backups settings analyzers sorters".split(" ");

const TOTAL_BYTES_MAX = 16 << 20; // a larger total suggests that the user chose the wrong folder

// exportDefinitions returns the same bytes that "rookery definitions export" writes, so that
// version control sees no difference between the two.
export async function exportDefinitions(): Promise<DefinitionFile[]> {
  const response = await (await send("GET", apiPath("admin/definitions"))).text();
  // normalizeEscapes encodes each string in the JSON again, so that only the characters that need
  // it are escaped.
  const normalizeEscapes = (json: string) => json.replace(/"(?:[^"\\]|\\.)*"/g, (text) => JSON.stringify(JSON.parse(text)));
  return rawElements(rawProperties(response).get("Definitions")!)
    .map(rawProperties)
    .map((d) => ({ path: JSON.parse(d.get("File")!), text: formatJson(normalizeEscapes(d.get("Definition")!), "", 0) + "\n" }));
}

// guessFolder returns the folder containing the named file in an export of the database, or "" if
// there is no such file.
export async function guessFolder(name: string): Promise<string> {
  const match = (await exportDefinitions()).find((f) => f.path.toLowerCase().endsWith(`/${name.toLowerCase()}`));
  return match?.path.split("/")[0] ?? "";
}

// relativePath returns the path of a file within the chosen folder. For a file that was chosen
// individually, it returns the file's name.
const relativePath = (file: File) => (file.webkitRelativePath ? file.webkitRelativePath.replace(/^[^/]*\//, "") : file.name);

// readFiles reads the JSON files among the selected files. It skips hidden files and folders, whose
// names start with a dot.
export async function readFiles(selected: File[]): Promise<DefinitionFile[]> {
  const files = selected.filter((f) => /\.json$/i.test(f.name) && !/(^|\/)\./.test(relativePath(f)));
  if (files.length === 0) throw new Error("The selection contains no JSON files.");
  if (files.reduce((sum, f) => sum + f.size, 0) > TOTAL_BYTES_MAX)
    throw new Error("The selected files exceed 16 MiB in total. Choose a folder of definitions.");
  return Promise.all(
    files.map(async (file) => {
      const [path, text] = [relativePath(file), await file.text()];
      try {
        JSON.parse(text);
      } catch (e) {
        throw new Error(`${path} is not JSON: ${(e as Error).message}`);
      }
      return { path, text };
    }),
  );
}

// applyDefinitions applies the files to the database or, with dryRun, only lists the changes. With
// prune, definitions that have no file are deleted. If plan is the Plan that a dry run returned,
// the server refuses the request unless the changes still match that dry run. The files are sent as
// raw text.
export function applyDefinitions(files: DefinitionFile[], query: { dryRun: boolean; prune: boolean; plan?: string }, signal?: AbortSignal) {
  const list = files.map(({ path, text }) => rawObject(Object.entries({ File: JSON.stringify(path), Definition: text })));
  return post<{ Changes: Change[]; Plan: string; Applied: boolean; Warnings?: string[] }>(apiPath("admin/definitions"), {
    query,
    body: `{"Definitions":[${list}]}`,
    signal,
  });
}
