// Derives a JSON Schema from the fields of sampled documents.

import { parsePath } from "../../editor/rql-names";
import type { Schema } from "../schema/schema";

interface JsonSchema {
  type?: string | string[];
  required?: string[];
  properties?: Record<string, JsonSchema>;
  items?: JsonSchema;
}

// proposeSchema returns a schema that all sampled values satisfy. The sample counts documents,
// not array items, so it cannot show that a field inside an array is required.
export function proposeSchema(sample: Schema): JsonSchema {
  const root: JsonSchema = { type: "object" };
  for (const field of sample.fields) {
    const segments = parsePath(field.Path);
    if (!segments.length || segments[0] === "@metadata") continue;
    const parent = segments.slice(0, -1).reduce(ensureChild, root);
    const name = segments.at(-1) ?? null;
    if (field.Count === sample.Sampled && !segments.includes(null)) (parent.required ??= []).push(name!);
    const types = Object.keys(field.Types);
    // A field that has only been null may get any type later.
    if (types.some((type) => type !== "null")) ensureChild(parent, name).type = types.length > 1 ? types : types[0];
  }
  return root;
}

// ensureChild returns the schema of a property or, for null, of the items of an array.
function ensureChild(parent: JsonSchema, name: string | null): JsonSchema {
  if (name === null) return (parent.items ??= {});
  // Without a prototype, names such as "constructor" are ordinary keys.
  parent.properties ??= Object.create(null);
  return (parent.properties![name] ??= {});
}
