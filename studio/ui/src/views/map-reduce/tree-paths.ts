// Loads paths through the reduce tree, which leads from a reduce result down to the map results of
// documents.

import { databasePath, send } from "../../lib/api";
import { rawElements, isNested, rawProperties } from "../../lib/json";

export interface Item {
  number: number; // pass this as "through" to expand the item
  document: string; // the document that produced this map result; "" for a partial result
  rows: number; // the number of map results below the item; 0 if there are too many to count
  values: Map<string, string>; // raw JSON values; empty if the reduce failed
}

export interface Node {
  level: number; // level 0 holds the map results of documents
  expanded: number; // the index of the expanded item, or -1
  items: Item[];
}

export interface TreePath {
  key: string; // the reduce key, as the JSON that the server expects
  // null if the reduce failed, or its result is too large to show
  result: Map<string, string> | null;
  row: Map<string, string> | null; // the map result of the requested document
  nodes: Node[];
}

export interface TreePaths {
  results: number;
  documents: number;
  list: TreePath[];
}

const parseValues = (text: string | undefined) => (isNested(text) ? rawProperties(text!) : null);

function parseNode(text: string): Node {
  const { Level, Chosen, Items } = JSON.parse(text);
  const values = rawElements(rawProperties(text).get("Items")!).map((item) => parseValues(rawProperties(item).get("Value")) ?? new Map());
  return {
    level: Level,
    expanded: Chosen,
    items: Items.map((item: any, i: number) => ({
      number: item.Number,
      document: item.Document ?? "",
      rows: item.Rows,
      values: values[i]!,
    })),
  };
}

function parseTreePath(text: string): TreePath {
  const raw = rawProperties(text);
  return {
    key: raw.get("Key")!,
    result: parseValues(raw.get("Result")),
    row: parseValues(raw.get("Row")),
    nodes: rawElements(raw.get("Nodes")!).map(parseNode),
  };
}

// loadTreePaths fetches the paths of a document (docId), the path to one result (key, and
// optionally through), or else the first results.
export async function loadTreePaths(database: string, query: Record<string, string>, signal: AbortSignal): Promise<TreePaths> {
  const response = rawProperties(await (await send("GET", databasePath(database, "indexes/map-reduce"), { query, signal })).text());
  return {
    results: Number(response.get("CountOfResults")),
    documents: Number(response.get("CountOfDocuments")),
    list: rawElements(response.get("Results")!).map(parseTreePath),
  };
}
