// The five types of ETL task: where their scripts load data, their options, and the initial
// definition of a new task.

import { post } from "../../lib/api";
import type { FormField } from "../../lib/fields";
import { apiPath, type Definition } from "../tasks/draft.svelte";

// A target is a table, an index or a queue that a script loads data into. The definition of a task
// lists its targets with their options, and TargetListSpec describes that list for one type of
// task.
export interface TargetListSpec {
  property: string; // the property of the definition that holds the list
  title: string;
  noun: string; // what one target is called, such as "table"
  name: string; // the property that holds the name of each target
  // The option of a target that names the column or property for the ID of the source document.
  id?: { property: string; label: string; defaultValue: string };
  routingKey?: string; // the property that holds the routing key of deletes, for RabbitMQ
  flags: Record<string, string>; // checkbox labels, by property
  required: boolean; // a script can load only to listed targets
}

export interface EtlType {
  defaults: Definition; // the initial properties of a new task
  unit: string; // what one call of the script function loadTo produces, such as "row"
  targets?: TargetListSpec;
  options: FormField[]; // the fields of the Settings tab
}

const checkboxField = (name: string, label: string): FormField => ({ name, label, type: "check", wide: true });
export const ALLOW_UNENCRYPTED = checkboxField(
  "AllowEtlOnNonEncryptedChannel",
  "Allow connections without TLS, even if this database is encrypted",
);
const TABLES = {
  title: "Tables",
  noun: "table",
  name: "TableName",
  id: { property: "DocumentIdColumn", label: "ID column", defaultValue: "Id" },
};
const INSERT_ONLY = { InsertOnlyMode: "Insert only" };

export const ETL_TYPES: Record<string, EtlType> = {
  RavenEtl: {
    defaults: { EtlType: "Raven" },
    unit: "document",
    options: [
      { name: "LoadRequestTimeoutInSec", label: "Timeout of a request, in seconds", type: "number", hint: "Default" },
      ALLOW_UNENCRYPTED,
    ],
  },
  SqlEtl: {
    defaults: { EtlType: "Sql", QuoteTables: true, ParameterizeDeletes: true },
    unit: "row",
    targets: { ...TABLES, property: "SqlTables", flags: INSERT_ONLY, required: true },
    options: [
      { name: "CommandTimeout", label: "Timeout of a statement, in seconds", type: "number", hint: "Default" },
      checkboxField("QuoteTables", "Quote the names of tables"),
      checkboxField("ForceQueryRecompile", "Recompile each statement (SQL Server)"),
      ALLOW_UNENCRYPTED,
    ],
  },
  OlapEtl: {
    defaults: { EtlType: "Olap", Format: "Parquet", RunFrequency: "0 * * * *" },
    unit: "row",
    targets: { ...TABLES, property: "OlapTables", id: { ...TABLES.id, defaultValue: "_id" }, flags: {}, required: false },
    options: [{ name: "CustomPartitionValue", label: "Value of $customPartitionValue in scripts", hint: "Optional" }, ALLOW_UNENCRYPTED],
  },
  ElasticSearchEtl: {
    defaults: { EtlType: "ElasticSearch" },
    unit: "document",
    targets: {
      property: "ElasticIndexes",
      title: "Indexes",
      noun: "index",
      name: "IndexName",
      id: { property: "DocumentIdProperty", label: "ID property", defaultValue: "Id" },
      flags: INSERT_ONLY,
      required: true,
    },
    options: [ALLOW_UNENCRYPTED],
  },
  QueueEtl: {
    defaults: { EtlType: "Queue", BrokerType: "Kafka" },
    unit: "message",
    targets: {
      property: "Queues",
      title: "Options of topics and exchanges",
      noun: "queue",
      routingKey: "DeleteRoutingKey",
      name: "Name",
      flags: { SendDeletes: "Send deletes", DeleteProcessedDocuments: "Delete documents once sent" },
      required: false,
    },
    options: [checkboxField("SkipAutomaticQueueDeclaration", "Don't declare exchanges and queues (RabbitMQ)"), ALLOW_UNENCRYPTED],
  },
};

// newTarget returns a list entry for the target whose name is `text`.
export const newTarget = ({ name, id }: TargetListSpec, text: string): Definition => ({
  [name]: text,
  ...(id && { [id.property]: id.defaultValue }),
});

// findTargetNames returns the names of the targets that a script loads to, from calls such as
// loadToOrders(…) and loadTo("Orders", …) outside of comment lines. It only matches patterns, and
// may miss targets. That is enough for a hint, because the server validates the script.
export const findTargetNames = (script: string | null | undefined) =>
  Array.from(
    (script ?? "").replace(/^\s*\/\/.*/gm, "").matchAll(/\bloadTo(?:(\w+)\s*\(|\s*\(\s*["']([^"'\\]+)["']\s*,)/g),
    (m) => (m[1] ?? m[2])!,
  );

const STARTER_FIELDS_MAX = 6; // the maximum number of fields in a starter script

// scalarFields returns field names from a collection's first document. A field qualifies if its
// value fits in a column and its name needs no quotes. It omits Id, the default name of the ID
// column.
async function scalarFields(collection: string): Promise<string[]> {
  const Query = `from ${JSON.stringify(collection)} limit 1`;
  // If the query fails or finds nothing, use a placeholder field, because the script is only a
  // starting point.
  const first = (await post(apiPath("queries"), { query: { allowHints: true }, body: { Query } }).catch(() => null))?.Results[0] ?? {
    Name: "",
  };
  return Object.keys(first)
    .filter((name) => /^[A-Za-z_]\w*$/.test(name) && name !== "Id" && typeof first[name] !== "object")
    .slice(0, STARTER_FIELDS_MAX);
}

// starterScript returns the initial script of a new transform, which works for the collection
// without changes. kind is a key of ETL_TYPES.
async function starterScript(kind: string, collection: string): Promise<string> {
  const target = kind === "ElasticSearchEtl" ? collection.toLowerCase() : collection;
  const load = /^[A-Z]\w*$/.test(target) ? `loadTo${target}(` : `loadTo(${JSON.stringify(target)}, `;
  if (kind === "RavenEtl")
    return `// Runs for each document, which is "this". Without a script, documents go as they are.\n${load}this);\n`;
  const row = `{\n${(await scalarFields(collection)).map((name) => `  ${name}: this.${name},\n`).join("")}}`;
  if (kind === "OlapEtl") return `// Each call makes a row. partitionBy() sorts files into folders.\n${load}noPartition(), ${row});\n`;
  return `// Runs for each document, which is "this". Each call makes a ${ETL_TYPES[kind]!.unit}.\n${load}${row});\n`;
}

const generatedScripts = new Set<string>(); // the starter scripts generated since the page was loaded

export async function newTransform(kind: string, collection: string): Promise<Definition> {
  const Script = await starterScript(kind, collection);
  generatedScripts.add(Script);
  return { Name: collection, Collections: [collection], Script };
}

// updateStarterScript gives a new task the starter script for the collection that the user has
// chosen, unless the user has already edited the script.
export async function updateStarterScript(kind: string, task: Definition) {
  const [transform, ...others] = task.Transforms;
  const { Script, Collections } = transform;
  if (others.length > 0 || Collections.length !== 1 || !generatedScripts.has(Script)) return;
  const template = await newEtlDefinition(kind, Collections[0]);
  if (transform.Script !== Script) return; // the user edited the script during the request
  const { targets } = ETL_TYPES[kind]!;
  // Rename the transform only if it is still named after the collection of its old script.
  if (findTargetNames(Script)[0]?.toLowerCase() === transform.Name.toLowerCase()) transform.Name = Collections[0];
  transform.Script = template.Transforms[0].Script;
  if (targets?.required) task[targets.property] = template[targets.property];
}

export async function newEtlDefinition(kind: string, collection: string): Promise<Definition> {
  const { defaults, targets } = ETL_TYPES[kind]!;
  const transform = await newTransform(kind, collection);
  const listed = targets?.required && { [targets.property]: findTargetNames(transform.Script).map((name) => newTarget(targets, name)) };
  return { Name: "", ConnectionStringName: "", ...defaults, Transforms: [transform], ...listed };
}
