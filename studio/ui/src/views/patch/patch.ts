// Tests a patch on the server without saving anything.

import { of, send } from "../../lib/api";
import { elements, format, members, object, plain } from "../../lib/json";
import { asked } from "../../lib/rql";
import type { Hint } from "../query/hints";

export interface Action {
  name: string; // for example "put"
  arguments: string[]; // raw JSON values
}

export interface Trial {
  total: number; // the number of documents that the patch would run on
  isStale: boolean; // the index is stale, so total may be too low
  hints: Hint[];
  id: string; // the ID of the tested document, or "" if none matched
  status: "" | "Patched" | "NotModified" | "DocumentDoesNotExist";
  before: string; // the document's JSON, or "" if it does not exist
  after: string;
  printed: string[];
  actions: Action[]; // the script's writes other than to the tested document
}

const WAIT_MS = 15_000; // how long to wait for stale indexes

const orEmpty = (value: string | undefined) => (value === undefined || value === "null" ? "{}" : value);

// testPatch runs the patch on document id, or on the first match if id is empty. Nothing is saved.
export async function trial(database: string, text: string, parameters: string, id: string, signal?: AbortSignal): Promise<Trial> {
  const answer = await send("PATCH", of(database, "queries/test"), {
    query: { id },
    body: object([["Query", asked(text, parameters, { WaitForNonStaleResults: true, WaitForNonStaleResultsTimeout: WAIT_MS })]]),
    signal,
  });
  const told = members(await answer.text());
  const patched = members(orEmpty(told.get("Patched")));
  const debug = members(orEmpty(patched.get("Debug")));
  const document = (name: string) => (orEmpty(patched.get(name)) === "{}" ? "" : format(patched.get(name)!));
  return {
    total: Number(told.get("TotalResults")),
    isStale: told.get("IsStale") === "true",
    hints: JSON.parse(told.get("Hints") ?? "[]"),
    id: JSON.parse(told.get("Id")!) ?? "",
    status: plain(patched.get("Status")) as Trial["status"],
    before: document("OriginalDocument"),
    after: document("ModifiedDocument"),
    printed: elements(debug.get("Info") ?? "[]").map(plain),
    actions: elements(debug.get("Actions") ?? "[]").map((text) => {
      const action = members(text);
      return { name: plain(action.get("Name")), arguments: elements(action.get("Arguments")!) };
    }),
  };
}
