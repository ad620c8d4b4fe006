// The initial content of a new document: the emptied fields of another document in the collection,
// or a copy of a document.

import { formatJson } from "../../lib/json";
import { loadPreview } from "../documents/table";
import { loadDocument } from "./stored";

export interface Template {
  id: string; // the ID prefix that the other document uses, such as "orders/"
  text: string;
}

// clearValues returns a value of the same shape, with "", 0 and false in place of its strings,
// numbers and booleans. An array of objects or arrays keeps one cleared item, and any other array
// becomes empty.
function clearValues(value: unknown): unknown {
  if (Array.isArray(value)) return typeof value[0] === "object" && value[0] ? [clearValues(value[0])] : [];
  if (value && typeof value === "object") return Object.fromEntries(Object.entries(value).map(([name, v]) => [name, clearValues(v)]));
  return { string: "", number: 0, boolean: false }[typeof value as string] ?? null;
}

const idPrefix = (id: string) => id.slice(0, id.lastIndexOf("/") + 1);

// cloneTemplate returns a copy of the document with the given ID.
export async function cloneTemplate(db: string, id: string): Promise<Template> {
  const document = await loadDocument(db, id);
  if (!document) throw new Error(`Document ${id} no longer exists.`);
  return { id: idPrefix(id), text: document.text };
}

// blankTemplate returns the fields of the collection's most recently written document, with empty
// values.
export async function blankTemplate(db: string, collection: string): Promise<Template> {
  // fallback is the template if there is no document to take the fields from. For "@empty", which
  // means no collection, it has an empty @collection, to show the user where the name of a
  // collection goes.
  const fallback =
    collection === "@empty" ? { Name: "", "@metadata": { "@collection": "" } } : { "@metadata": { "@collection": collection } };
  const [sibling] = collection === "@empty" ? [] : (await loadPreview(db, collection, ["@id"], 0, 1)).rows;
  const document = sibling && (await loadDocument(db, sibling.id));
  if (!document) return { id: collection === "@empty" ? "" : `${collection.toLowerCase()}/`, text: formatJson(JSON.stringify(fallback)) };
  const { "@metadata": metadata, ...fields } = JSON.parse(document.text);
  // Keep the collection and the user's own metadata, whose names do not start with "@".
  const userMetadata = Object.fromEntries(
    Object.entries(metadata ?? {}).filter(([name]) => name === "@collection" || !name.startsWith("@")),
  );
  return { id: idPrefix(sibling!.id), text: formatJson(JSON.stringify({ ...(clearValues(fields) as object), "@metadata": userMetadata })) };
}
