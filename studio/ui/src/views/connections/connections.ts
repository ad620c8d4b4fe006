// Connection strings: the form for each external system, and the conversion between form values and
// the server's format.

import { get, post } from "../../lib/api";
import type { FormField } from "../../lib/fields";
import { TARGET_KINDS, settingsKey, TARGETS, type TargetKind } from "../backups/targets";
import { apiPath } from "../tasks/draft.svelte";

export interface Connection {
  Name: string;
  Type: string;
  [property: string]: any;
}

// TestReport is the result of a connection test.
export interface TestReport {
  Transform?: string; // the ETL transform that the report is about, if a task was tested
  Reachable: boolean;
  Server: string; // the product and version of the other system
  Error: string; // why the system is not reachable
  Missing: string[] | null; // the permissions, tables or topics that the task lacks
  Guarantee: string; // the delivery guarantee; a key of GUARANTEES in tasks/tasks.ts
  Note: string; // why the guarantee is weaker than it could be
}

// TargetSystem describes the form for one external system. The name of each field is the dotted
// path of a property in the connection string, such as "Authentication.Basic.Username".
export interface TargetSystem {
  title: string;
  defaults: Omit<Connection, "Name">; // the properties of every new connection string
  matches?: (c: Connection) => boolean; // distinguishes this system from others of the same type
  fields: FormField[];
  help?: string;
}

// KAFKA_OPTIONS is the path of an object that the form shows as lines of the form name=value.
const KAFKA_OPTIONS = "KafkaConnectionSettings.ConnectionOptions";
const SECRETS_HELP = "Secrets show as ***. Leave that in place to keep them, unless you change the server or the account.";

// sqlSystem returns the form for an SQL database. FactoryName identifies the kind of database in
// new connection strings, and `factories` matches its factory names in existing ones.
const sqlSystem = (title: string, FactoryName: string, factories: RegExp, hint: string): TargetSystem => ({
  title,
  defaults: { Type: "Sql", FactoryName },
  matches: (c) => factories.test(c.FactoryName),
  fields: [{ name: "ConnectionString", label: "Connection string", type: "lines", hint }],
  help: SECRETS_HELP,
});

// parquetSystem returns the form for writing Parquet files. They are stored in the same kinds of
// places as backups, so it reuses the fields of a backup target, with "lake" instead of "backups"
// in the example path.
const parquetSystem = (kind: TargetKind): TargetSystem => ({
  title: kind === "Local" ? "Parquet in a folder" : `Parquet on ${TARGETS[kind].title}`,
  defaults: { Type: "Olap" },
  matches: (c) => c[settingsKey(kind)] && !c[settingsKey(kind)].Disabled,
  fields: TARGETS[kind].fields.map((f) => ({ ...f, name: `${settingsKey(kind)}.${f.name}`, hint: f.hint?.replace("backups", "lake") })),
  help: kind === "Local" ? "Only operators may name a folder. In a cluster, every node needs to see the same one." : undefined,
});

// The order of SYSTEMS matters, because findSystem takes the first match. A system without a test
// comes last within its type, and matches any connection string that the earlier systems do not.
export const SYSTEMS: TargetSystem[] = [
  {
    title: "Rookery or RavenDB",
    defaults: { Type: "Raven" },
    fields: [
      { name: "TopologyDiscoveryUrls", label: "URLs, one on each line", type: "list", hint: "https://a.example.com:8443", required: true },
      { name: "Database", label: "Database", required: true },
      { name: "ApiKey", label: "API key", type: "secret", hint: "For a secured cluster" },
      { name: "Certificate", label: "Client certificate with its key, instead of an API key", type: "lines", hint: "PEM", advanced: true },
      { name: "Authority", label: "Certificate authority to trust", type: "lines", hint: "PEM", advanced: true },
    ],
  },
  sqlSystem("PostgreSQL", "Npgsql", /npgsql|postgres/i, "Host=db.example.com;Port=5432;Database=reports;Username=etl;Password=…"),
  sqlSystem(
    "MySQL or MariaDB",
    "MySqlConnector.MySqlConnectorFactory",
    /mysql|maria/i,
    "Server=db.example.com;Database=reports;User ID=etl;Password=…",
  ),
  sqlSystem("SQL Server", "Microsoft.Data.SqlClient", /./, "Server=db.example.com,1433;Database=reports;User ID=etl;Password=…"),
  ...TARGET_KINDS.map(parquetSystem),
  {
    title: "Elasticsearch or OpenSearch",
    defaults: { Type: "ElasticSearch" },
    fields: [
      { name: "Nodes", label: "URLs, one on each line", type: "list", hint: "https://search.example.com:9200", required: true },
      { name: "Authentication.Basic.Username", label: "User name" },
      { name: "Authentication.Basic.Password", label: "Password", type: "secret" },
      { name: "Authentication.ApiKey.ApiKeyId", label: "API key ID", advanced: true },
      { name: "Authentication.ApiKey.ApiKey", label: "API key", type: "secret", advanced: true },
      { name: "Authentication.ApiKey.EncodedApiKey", label: "Encoded API key", type: "secret", advanced: true },
      {
        name: "Authentication.Certificate.CertificatesBase64",
        label: "Certificates in base64, one on each line",
        type: "list",
        advanced: true,
      },
    ],
  },
  {
    title: "Kafka",
    defaults: { Type: "Queue", BrokerType: "Kafka" },
    matches: (c) => c.BrokerType === "Kafka",
    fields: [
      { name: "KafkaConnectionSettings.BootstrapServers", label: "Bootstrap servers", hint: "k1:9092,k2:9092", required: true, wide: true },
      { name: KAFKA_OPTIONS, label: "Options, one on each line", type: "list", hint: "security.protocol=SASL_SSL" },
      { name: "KafkaConnectionSettings.UseRavenCertificate", label: "Sign in with the node's certificate", type: "check", wide: true },
    ],
    help: SECRETS_HELP,
  },
  {
    title: "RabbitMQ",
    defaults: { Type: "Queue", BrokerType: "RabbitMq" },
    fields: [
      { name: "RabbitMqConnectionSettings.ConnectionString", label: "URL", hint: "amqps://user:password@host/vhost", required: true },
    ],
    help: SECRETS_HELP,
  },
  {
    title: "Ollama",
    defaults: { Type: "Ai", ModelType: "TextEmbeddings" },
    matches: (c) => Boolean(c.OllamaSettings),
    fields: [
      { name: "OllamaSettings.Uri", label: "URL", hint: "http://models.example.com:11434", required: true },
      { name: "OllamaSettings.Model", label: "Model", hint: "nomic-embed-text", required: true },
    ],
  },
  {
    title: "OpenAI or compatible",
    defaults: { Type: "Ai", ModelType: "TextEmbeddings" },
    fields: [
      { name: "OpenAiSettings.Endpoint", label: "URL", hint: "https://api.openai.com/v1", required: true },
      { name: "OpenAiSettings.Model", label: "Model", hint: "text-embedding-3-small", required: true },
      { name: "OpenAiSettings.ApiKey", label: "API key", type: "secret" },
      { name: "OpenAiSettings.Dimensions", label: "Dimensions", type: "number", hint: "Default", advanced: true },
      { name: "OpenAiSettings.OrganizationId", label: "Organization ID", advanced: true },
      { name: "OpenAiSettings.ProjectId", label: "Project ID", advanced: true },
    ],
  },
];

export const listSystems = (type?: string) => SYSTEMS.filter((s) => !type || s.defaults.Type === type);

export const findSystem = (c: Connection) => listSystems(c.Type).find((s) => s.matches?.(c) ?? true) ?? listSystems(c.Type)[0]!;

// toForm returns the values of a system's form fields.
export function toForm(system: TargetSystem, c?: Connection): Record<string, any> {
  const getPath = (path: string) => path.split(".").reduce<any>((parent, name) => parent?.[name], c);
  const form = Object.fromEntries(system.fields.map(({ name }) => [name, getPath(name) ?? undefined]));
  if (form[KAFKA_OPTIONS]) form[KAFKA_OPTIONS] = Object.entries(form[KAFKA_OPTIONS]).map(([name, value]) => `${name}=${value}`);
  return form;
}

// setPath sets the property at a path. An empty value removes the property, along with any objects
// that this leaves empty. The server takes the presence of an object, such as Authentication.Basic,
// to mean that this option is chosen.
function setPath(parent: Record<string, any>, [name, ...rest]: string[], value: unknown) {
  if (rest.length) value = setPath(parent[name!] ?? {}, rest, value);
  const isEmpty = !value || (typeof value === "object" && Object.values(value).every((child) => !child));
  if (isEmpty) delete parent[name!];
  else parent[name!] = value;
  return parent;
}

// parseOption splits "name=value" at the first equals sign.
const parseOption = (line: string) => [line.split("=", 1)[0]!.trim(), line.split("=").slice(1).join("=").trim()];

// toConnection applies form values to a connection string, and preserves the properties that the
// form lacks.
export function toConnection(system: TargetSystem, Name: string, form: Record<string, any>, original?: Connection): Connection {
  const c = { ...structuredClone(original && findSystem(original) === system ? original : system.defaults), Name } as Connection;
  for (const { name, type } of system.fields) {
    const value = name === KAFKA_OPTIONS ? Object.fromEntries((form[name] ?? []).map(parseOption)) : form[name];
    setPath(c, name.split("."), typeof value === "string" && type !== "secret" ? value.trim() : value);
  }
  return c;
}

// ConnectionsResponse is the server's response: a map of connection strings for each type, and a
// summary of each connection string.
export interface ConnectionsResponse {
  Results: { Name: string; Type: string; Target: { Location: string }; ServerWide: boolean }[];
  [map: `${string}ConnectionStrings`]: Record<string, Connection>;
}

export const listConnections = (stored: ConnectionsResponse | null) =>
  (stored?.Results ?? [])
    .map(({ Name, Type, Target, ServerWide }) => ({
      connection: { ...stored![`${Type}ConnectionStrings`]![Name], Name, Type } as Connection,
      location: Target.Location,
      serverWide: ServerWide,
    }))
    .sort((a, b) => a.connection.Name.localeCompare(b.connection.Name));

export const loadConnections = async () => listConnections(await get(apiPath("admin/connection-strings"))).map((item) => item.connection);

// testSavedConnection tests a stored connection string for the given kind of task, by default for
// ETL. It returns its one report in a list, because the test of a whole task returns several.
export const testSavedConnection = async (name: string, type: string, signal: AbortSignal, taskType = ""): Promise<TestReport[]> => [
  await post(apiPath("admin/connection-strings/test"), { query: { name, type, taskType }, signal }),
];
