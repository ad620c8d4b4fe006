// Builds a proposed resolution for a document in conflict.

import { formatJson, isNested, rawProperties, rawObject } from "../../lib/json";

export interface MergeResult {
  text: string; // formatted JSON
  differingPaths: string[]; // the paths at which the versions differ
}

const isObject = (value: string) => value[0] === "{";

// merge combines versions of a document, given as JSON text, newest first. The result contains the
// fields of all versions, and the newest value wins where they differ. Objects are merged field by
// field, but an array is taken as a whole.
export function merge(versions: string[]): MergeResult {
  const differingPaths: string[] = [];

  function mergeValues(values: string[], path: string): string {
    const newest = values[0]!;
    if (values.every((v) => v === newest)) return newest;
    if (!values.every(isObject)) {
      // Arrays that differ only in whitespace do not count as a difference.
      if (!values.every((v) => isNested(v) && formatJson(v) === formatJson(newest))) differingPaths.push(path);
      return newest;
    }
    const objects = values.map(rawProperties);
    // The sort moves @metadata to the end, and keeps the order of the other fields.
    const names = [...new Set(objects.flatMap((m) => [...m.keys()]))].sort((a, b) => Number(a === "@metadata") - Number(b === "@metadata"));
    return rawObject(
      names.map((name): [string, string] => {
        const present = objects.filter((m) => m.has(name)).map((m) => m.get(name)!);
        const childPath = path ? `${path}.${name}` : name;
        if (present.length < objects.length) differingPaths.push(childPath);
        return [name, mergeValues(present, childPath)];
      }),
    );
  }

  return { text: formatJson(mergeValues(versions, "")), differingPaths: [...new Set(differingPaths)] };
}

// withCollection adds collection to the metadata of the document in text, unless the metadata
// already names a collection. Saving a document without @collection would remove it from its
// collection.
export function withCollection(text: string, collection: string | undefined): string {
  try {
    const { "@metadata": metadata = {} } = JSON.parse(text);
    if (!collection || !isObject(text.trim()) || "@collection" in metadata) return text;
  } catch {
    return text; // invalid JSON is sent as it is, and the server reports where the error is
  }
  const fields = rawProperties(text);
  return rawObject(
    fields.set("@metadata", rawObject(rawProperties(fields.get("@metadata") ?? "{}").set("@collection", JSON.stringify(collection)))),
  );
}

// mergeChangeVectors returns the change vector that has the highest etag of each replica. A change
// vector is a comma-separated list of entries such as "A:7-ID": a node tag, an etag, and the ID of
// the replica.
export function mergeChangeVectors(vectors: string[]): string {
  const parseEtag = (entry: string) => BigInt(/:(\d+)-/.exec(entry)![1]!);
  const highest = new Map<string, string>();
  for (const entry of vectors.flatMap((v) => v.split(/,\s*/))) {
    const replica = entry.replace(/:\d+-/, ":");
    if (parseEtag(entry) >= parseEtag(highest.get(replica) ?? entry)) highest.set(replica, entry);
  }
  return [...highest.keys()]
    .sort()
    .map((replica) => highest.get(replica))
    .join(", ");
}
