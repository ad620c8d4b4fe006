// The five types of ETL task: where their scripts load data, their options, and the initial
// definition of a new task.

import { post } from "../../lib/api";
import type { Field } from "../../lib/fields";
import { route, type Definition } from "../tasks/draft.svelte";

// TargetListSpec describes the list in a definition that holds the options of tables, indexes or
// queues.
export interface Targets {
  member: string;
  title: string;
  noun: string;
  name: string; // the property that holds the name of each target
  id?: { member: string; label: string; usual: string };
  routingKey?: string; // the property that holds the routing key of deletes, for RabbitMQ
  flags: Record<string, string>; // checkbox labels, by property
  required: boolean; // a script can load only to listed targets
}

export interface EtlType {
  members: Definition; // the initial properties of a new task
  unit: string; // what one call of loadTo produces, such as "row"
  targets?: Targets;
  options: Field[];
}

const check = (name: string, label: string): Field => ({ name, label, type: "check", wide: true });
export const PLAIN = check("AllowEtlOnNonEncryptedChannel", "Allow connections without TLS, even if this database is encrypted");
const TABLES = { title: "Tables", noun: "table", name: "TableName", id: { member: "DocumentIdColumn", label: "ID column", usual: "Id" } };
const INSERT_ONLY = { InsertOnlyMode: "Insert only" };

export const TYPES: Record<string, EtlType> = {
  RavenEtl: {
    members: { EtlType: "Raven" },
    unit: "document",
    options: [{ name: "LoadRequestTimeoutInSec", label: "Timeout of a request, in seconds", type: "number", hint: "Default" }, PLAIN],
  },
  SqlEtl: {
    members: { EtlType: "Sql", QuoteTables: true, ParameterizeDeletes: true },
    unit: "row",
    targets: { ...TABLES, member: "SqlTables", flags: INSERT_ONLY, required: true },
    options: [
      { name: "CommandTimeout", label: "Timeout of a statement, in seconds", type: "number", hint: "Default" },
      check("QuoteTables", "Quote the names of tables"),
      check("ForceQueryRecompile", "Recompile each statement (SQL Server)"),
      PLAIN,
    ],
  },
  OlapEtl: {
    members: { EtlType: "Olap", Format: "Parquet", RunFrequency: "0 * * * *" },
    unit: "row",
    targets: { ...TABLES, member: "OlapTables", id: { ...TABLES.id, usual: "_id" }, flags: {}, required: false },
    options: [{ name: "CustomPartitionValue", label: "Value of $customPartitionValue in scripts", hint: "Optional" }, PLAIN],
  },
  ElasticSearchEtl: {
    members: { EtlType: "ElasticSearch" },
    unit: "document",
    targets: {
      member: "ElasticIndexes",
      title: "Indexes",
      noun: "index",
      name: "IndexName",
      id: { member: "DocumentIdProperty", label: "ID property", usual: "Id" },
      flags: INSERT_ONLY,
      required: true,
    },
    options: [PLAIN],
  },
  QueueEtl: {
    members: { EtlType: "Queue", BrokerType: "Kafka" },
    unit: "message",
    targets: {
      member: "Queues",
      title: "Options of topics and exchanges",
      noun: "queue",
      routingKey: "DeleteRoutingKey",
      name: "Name",
      flags: { SendDeletes: "Send deletes", DeleteProcessedDocuments: "Delete documents once sent" },
      required: false,
    },
    options: [check("SkipAutomaticQueueDeclaration", "Don't declare exchanges and queues (RabbitMQ)"), PLAIN],
  },
};

export const targetNamed = ({ name, id }: Targets, text: string): Definition => ({ [name]: text, ...(id && { [id.member]: id.usual }) });

// targetNamesIn finds the targets that a script loads to. It is only a hint; the server has the
// final say.
export const namesIn = (script: string | null | undefined) =>
  Array.from(
    (script ?? "").replace(/^\s*\/\/.*/gm, "").matchAll(/\bloadTo(?:(\w+)\s*\(|\s*\(\s*["']([^"'\\]+)["']\s*,)/g),
    (m) => (m[1] ?? m[2])!,
  );

const FIELDS = 6; // the most fields in a starter script

// scalarFields returns the fields of a collection's first document that fit in a column.
async function plainFields(collection: string): Promise<string[]> {
  const Query = `from ${JSON.stringify(collection)} limit 1`;
  // any script will do as a starting point
  const first = (await post(route("queries"), { body: { Query } }).catch(() => null))?.Results[0] ?? { Name: "" };
  return Object.keys(first)
    .filter((name) => /^[A-Za-z_]\w*$/.test(name) && name !== "Id" && typeof first[name] !== "object")
    .slice(0, FIELDS);
}

// starterScript returns a script that works for a collection without changes.
async function starter(kind: string, collection: string): Promise<string> {
  const target = kind === "ElasticSearchEtl" ? collection.toLowerCase() : collection;
  const load = /^[A-Z]\w*$/.test(target) ? `loadTo${target}(` : `loadTo(${JSON.stringify(target)}, `;
  if (kind === "RavenEtl")
    return `// Runs for each document, which is "this". Without a script, documents go as they are.\n${load}this);\n`;
  const row = `{\n${(await plainFields(collection)).map((name) => `  ${name}: this.${name},\n`).join("")}}`;
  if (kind === "OlapEtl") return `// Each call makes a row. partitionBy() sorts files into folders.\n${load}noPartition(), ${row});\n`;
  return `// Runs for each document, which is "this". Each call makes a ${TYPES[kind]!.unit}.\n${load}${row});\n`;
}

const starters = new Set<string>(); // the starter scripts generated since the page was loaded

export async function freshTransform(kind: string, collection: string): Promise<Definition> {
  const Script = await starter(kind, collection);
  starters.add(Script);
  return { Name: collection, Collections: [collection], Script };
}

// updateStarterScript gives a new task the starter script for the collection that the user has
// chosen, unless the user has already edited the script.
export async function followCollection(kind: string, task: Definition) {
  const [transform, ...others] = task.Transforms;
  const { Script, Collections } = transform;
  if (others.length > 0 || Collections.length !== 1 || !starters.has(Script)) return;
  const fresh = await freshEtl(kind, Collections[0]);
  if (transform.Script !== Script) return;
  const { targets } = TYPES[kind]!;
  if (namesIn(Script)[0]?.toLowerCase() === transform.Name.toLowerCase()) transform.Name = Collections[0];
  transform.Script = fresh.Transforms[0].Script;
  if (targets?.required) task[targets.member] = fresh[targets.member];
}

export async function freshEtl(kind: string, collection: string): Promise<Definition> {
  const { members, targets } = TYPES[kind]!;
  const transform = await freshTransform(kind, collection);
  const listed = targets?.required && { [targets.member]: namesIn(transform.Script).map((name) => targetNamed(targets, name)) };
  return { Name: "", ConnectionStringName: "", ...members, Transforms: [transform], ...listed };
}
