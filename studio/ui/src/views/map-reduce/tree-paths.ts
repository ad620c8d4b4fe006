// Loads paths through the reduce tree, which leads from a reduce result down to the map results of
// documents. Each reduce result has its own tree. A node of the tree is a list of items. At level
// 0, the items are map results. At higher levels, each item is a partial result: the reduce of one
// child node. A path consists of the root and, below each node, the child of its expanded item.

import { databasePath, send } from "../../lib/api";
import { rawElements, isNested, rawProperties } from "../../lib/json";

export interface TreeItem {
  number: number; // pass this as the parameter "through" of loadTreePaths to expand the item
  // The ID of the document that produced this map result; "" for a partial result, or if the ID was
  // too costly for the server to find.
  document: string;
  rows: number; // the number of map results below the item; 0 if there are too many to count
  // Raw JSON values by field name; empty if the reduce failed or the item is too large to show.
  values: Map<string, string>;
}

export interface TreeNode {
  level: number; // level 0 holds the map results of documents
  expanded: number; // the index of the expanded item, or -1
  items: TreeItem[];
}

export interface TreePath {
  key: string; // the reduce key, as the JSON that the server expects
  // null if the reduce failed, or its result is too large to show
  result: Map<string, string> | null;
  // The map result of the requested document; null if no document was requested.
  row: Map<string, string> | null;
  // From the root down; empty in a list of first results, and for an index that stores only totals.
  nodes: TreeNode[];
}

export interface TreePaths {
  results: number; // the number of reduce results in the whole index
  documents: number; // the number of documents that contribute to them
  list: TreePath[];
}

const parseValues = (text: string | undefined) => (isNested(text) ? rawProperties(text!) : null);

function parseNode(text: string): TreeNode {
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

// loadTreePaths fetches paths of the index query.name. With query.docId, it returns the path to
// that document in each result that the document contributes to. With query.key, it returns the
// path of that one result, which leads through the item query.through or else ends at the root.
// With neither, it returns the first results.
export async function loadTreePaths(database: string, query: Record<string, string>, signal: AbortSignal): Promise<TreePaths> {
  const response = rawProperties(await (await send("GET", databasePath(database, "indexes/map-reduce"), { query, signal })).text());
  return {
    results: Number(response.get("CountOfResults")),
    documents: Number(response.get("CountOfDocuments")),
    list: rawElements(response.get("Results")!).map(parseTreePath),
  };
}
