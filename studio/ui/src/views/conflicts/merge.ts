// Builds a proposed resolution for a document in conflict.

import { formatJson, isNested, rawProperties, rawObject } from "../../lib/json";

export interface Merged {
  text: string; // formatted JSON
  differingPaths: string[]; // the paths at which the versions differ
}

const isObject = (value: string) => value[0] === "{";

// merge combines versions of a document, given newest first. The result has the fields of all
// versions, and the newest value wins where they differ.
export function merge(versions: string[]): Merged {
  const differingPaths: string[] = [];

  function mergeValues(values: string[], path: string): string {
    const newest = values[0]!;
    if (values.every((v) => v === newest)) return newest;
    if (!values.every(isObject)) {
      if (!values.every((v) => isNested(v) && formatJson(v) === formatJson(newest))) differingPaths.push(path);
      return newest;
    }
    const objects = values.map(rawProperties);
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

// withCollection adds collection to the document's metadata unless the metadata already names one.
// Without it, saving would remove the document from its collection.
export function withCollection(text: string, collection: string | undefined): string {
  try {
    const { "@metadata": metadata = {} } = JSON.parse(text);
    if (!collection || !isObject(text.trim()) || "@collection" in metadata) return text;
  } catch {
    return text; // the server reports the position of the error
  }
  const fields = rawProperties(text);
  return rawObject(
    fields.set("@metadata", rawObject(rawProperties(fields.get("@metadata") ?? "{}").set("@collection", JSON.stringify(collection)))),
  );
}

// mergeChangeVectors returns the change vector that has the highest etag of each replica.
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
