// What the server says of a patch before it is run.

import { of, send } from "../../lib/api";
import { elements, format, members, object, plain } from "../../lib/json";
import { asked } from "../../lib/rql";
import type { Hint } from "../query/hints";

export interface Action {
  name: string; // "put"
  arguments: string[]; // as they are written
}

export interface Trial {
  total: number; // documents that it would be run on
  isStale: boolean; // the index may not know all of them yet
  hints: Hint[];
  id: string; // of the document it was tried on, "" when there was none
  status: "" | "Patched" | "NotModified" | "DocumentDoesNotExist";
  before: string; // as the document is written; "" when there is none
  after: string;
  printed: string[];
  actions: Action[]; // what the script would write beside its document
}

const WAIT_MS = 15_000; // for indexes

const orEmpty = (value: string | undefined) => (value === undefined || value === "null" ? "{}" : value);

// trial has the server try the patch on document id, or on the first one that it finds. Nothing is saved.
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
