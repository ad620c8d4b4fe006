// Loads paths through the reduce tree, which leads from a reduce result down to the map results of
// documents.

import { of, send } from "../../lib/api";
import { elements, isNested, members } from "../../lib/json";

export interface Item {
  number: number; // pass this as "through" to expand the item
  document: string; // the document that produced this map result; "" for a partial result
  rows: number; // the number of map results below the item; 0 if there are too many to count
  values: Map<string, string>; // raw JSON values; empty if the reduce failed
}

export interface Node {
  level: number; // level 0 holds the map results of documents
  chosen: number; // the index of the expanded item, or -1
  items: Item[];
}

export interface Way {
  key: string; // the reduce key, as the JSON that the server expects
  // null if the reduce failed, or its result is too large to show
  result: Map<string, string> | null;
  row: Map<string, string> | null; // the map result of the requested document
  nodes: Node[];
}

export interface Ways {
  results: number;
  documents: number;
  list: Way[];
}

const valuesOf = (text: string | undefined) => (isNested(text) ? members(text!) : null);

function nodeOf(text: string): Node {
  const { Level, Chosen, Items } = JSON.parse(text);
  const values = elements(members(text).get("Items")!).map((item) => valuesOf(members(item).get("Value")) ?? new Map());
  return {
    level: Level,
    chosen: Chosen,
    items: Items.map((item: any, i: number) => ({
      number: item.Number,
      document: item.Document ?? "",
      rows: item.Rows,
      values: values[i]!,
    })),
  };
}

function wayOf(text: string): Way {
  const of = members(text);
  return {
    key: of.get("Key")!,
    result: valuesOf(of.get("Result")),
    row: valuesOf(of.get("Row")),
    nodes: elements(of.get("Nodes")!).map(nodeOf),
  };
}

// loadTreePaths fetches the paths of a document (docId), the path to one result (key, and
// optionally through), or else the first results.
export async function ways(database: string, query: Record<string, string>, signal: AbortSignal): Promise<Ways> {
  const answer = members(await (await send("GET", of(database, "indexes/map-reduce"), { query, signal })).text());
  return {
    results: Number(answer.get("CountOfResults")),
    documents: Number(answer.get("CountOfDocuments")),
    list: elements(answer.get("Results")!).map(wayOf),
  };
}
