// Tests a patch on the server without saving anything.

import { databasePath, send } from "../../lib/api";
import { rawElements, formatJson, rawProperties, rawObject, displayValue } from "../../lib/json";
import { queryRequestBody } from "../../lib/rql";
import type { Matches } from "../query/hints";

// PatchAction is a call of a script function that writes something other than the tested document.
export interface PatchAction {
  name: string; // for example "put"
  arguments: string[]; // raw JSON values
}

export interface PatchTest extends Matches {
  text: string; // the tested patch
  id: string; // the ID of the tested document, or "" if none matched
  status: "" | "Patched" | "NotModified" | "DocumentDoesNotExist"; // "" if no document was tested
  before: string; // the document's JSON, or "" if it does not exist
  after: string; // the JSON after the patch, or "" if the server returned none
  output: string[]; // the lines that the script logged
  actions: PatchAction[]; // the script's writes other than to the tested document
}

const WAIT_MS = 15_000; // how long to wait for stale indexes

const orEmptyObject = (value: string | undefined) => (value === undefined || value === "null" ? "{}" : value);

// testPatch runs the patch on document id, or on the first match if id is empty. Nothing is saved.
export async function testPatch(database: string, text: string, parameters: string, id: string, signal?: AbortSignal): Promise<PatchTest> {
  const response = await send("PATCH", databasePath(database, "queries/test"), {
    query: { id },
    body: rawObject([
      ["Query", queryRequestBody(text, parameters, { WaitForNonStaleResults: true, WaitForNonStaleResultsTimeout: WAIT_MS })],
    ]),
    signal,
  });
  const payload = rawProperties(await response.text());
  const patched = rawProperties(orEmptyObject(payload.get("Patched")));
  const debug = rawProperties(orEmptyObject(patched.get("Debug")));
  const formatDocument = (name: string) => (orEmptyObject(patched.get(name)) === "{}" ? "" : formatJson(patched.get(name)!));
  return {
    total: Number(payload.get("TotalResults")),
    isStale: payload.get("IsStale") === "true",
    hints: JSON.parse(payload.get("Hints") ?? "[]"),
    refusedKinds: JSON.parse(payload.get("RefusedKinds") ?? "[]"),
    text,
    id: JSON.parse(payload.get("Id")!) ?? "",
    status: displayValue(patched.get("Status")) as PatchTest["status"],
    before: formatDocument("OriginalDocument"),
    after: formatDocument("ModifiedDocument"),
    output: rawElements(debug.get("Info") ?? "[]").map(displayValue),
    actions: rawElements(debug.get("Actions") ?? "[]").map((text) => {
      const action = rawProperties(text);
      return { name: displayValue(action.get("Name")), arguments: rawElements(action.get("Arguments")!) };
    }),
  };
}
