// The options of an import, and the dry runs that preview their effect.

import { ApiError, databasePath, type QueryParams, send } from "../../lib/api";
import type { TransferReport } from "./transfer";

// For a file larger than this, only the beginning is previewed, because every change of an option
// uploads the previewed part again.
const FULL_PREVIEW_BYTES_MAX = 4 << 20;
const PREVIEW_ITEMS = 1000; // the preview of such a file stops after this many items

// Column describes a column of a CSV file.
export interface Column {
  Header: string; // the name in the file
  Name: string; // the name of the field in the documents
  Type: string; // the type that was used: set by an option, or inferred from the first rows
  Reason: string; // why the column has this type; empty if that is obvious
  Samples: string[] | null;
  Empty: number; // the number of cells without a value
  Suggested: string; // the type that fits all rows that were read
}

// DryRun is the report of an import that reads the file but writes nothing.
export interface DryRun extends TransferReport {
  Format: string;
  Origin?: string; // the database system that wrote the file, such as "mongodb"
  // Table is the layout of a CSV file. HeaderLine counts from 1, and is -1 if there is no header.
  Table?: {
    Delimiter: string;
    Decimal: string;
    Encoding: string;
    HeaderLine: number;
    DateOrder: string;
    Sheet?: string; // the sheet that was read, if the file is a workbook
    Sheets?: string[]; // all its sheets with data
  };
  Columns?: Column[];
  Preview?: Record<string, any>[]; // the first documents, as they would be stored
  SuggestedID?: string; // a value for the option "id", which names the field that holds the ID
  SuggestedIDPrefix?: string; // a value for the option "idPrefix"
}

// defaultOptions returns the initial options of an import. They are named like the query parameters
// of the route smuggler/import, which docs/reference/http/README.md describes, except for newIDs
// and columns (see toImportQuery). The server chooses a value for an empty option.
export const defaultOptions = () => ({
  collection: "",
  id: "",
  idPrefix: "",
  newIDs: false,
  from: "",
  path: "",
  sheet: "",
  key: "",
  encoding: "",
  delimiter: "",
  header: "",
  decimal: "",
  dateOrder: "",
  null: "",
  columns: [] as { header: string; type: string; name: string }[],
});
export type ImportOptions = ReturnType<typeof defaultOptions>;

// Upload holds everything that determines what an import does.
export interface Upload {
  database: string;
  file: File;
  query: QueryParams;
  script: string; // the transform script, or ""
}

// toImportQuery converts options to query parameters. The parameter "source" makes the server give
// a document without an ID the same ID in each import of the file, so newIDs leaves it empty.
export function toImportQuery(file: File, { newIDs, columns, key, ...rest }: ImportOptions): QueryParams {
  return {
    ...rest,
    collection: rest.collection.trim(),
    id: rest.id.trim(),
    source: newIDs ? "" : file.name,
    key: key.split(",").map((name) => name.trim()),
    column: columns.filter((c) => c.type).map((c) => `${c.header}=${c.type}`),
    rename: columns.filter((c) => c.name).map((c) => `${c.header}=${c.name}`),
  };
}

// collectionFromFileName derives a collection name: order_lines-2024.csv becomes OrderLines.
export const collectionFromFileName = (name: string) =>
  (name.replace(/\..*/s, "").match(/(?<![\p{L}\p{N}])\p{L}[\p{L}\p{N}]*/gu) ?? [])
    .map((w) => w.replace(/^./u, (c) => c.toUpperCase()))
    .join("");

// sendImport uploads a file to the import route and returns the report. If content is given, it is
// sent in place of the whole file.
export async function sendImport<T>(
  upload: Upload,
  extraQuery: QueryParams,
  { content = upload.file as Blob, skipInvalid = false, signal }: SendOptions = {},
) {
  const body = new FormData();
  body.append("importOptions", JSON.stringify({ SkipCorruptedData: skipInvalid, TransformScript: upload.script }));
  body.append("file", content);
  const response = await send("POST", databasePath(upload.database, "smuggler/import"), {
    query: { ...upload.query, ...extraQuery },
    body,
    signal,
  });
  return JSON.parse(await response.text(), keepDigits) as T;
}

// keepDigits is a JSON.parse reviver that preserves the digits of a number that JavaScript would
// round or reformat, so that the preview shows the number as it will be stored. It has no effect in
// browsers that do not pass the source text to a reviver.
function keepDigits(_: string, value: unknown, context?: { source?: string }) {
  const changed = typeof value === "number" && context?.source && context.source !== String(value);
  return changed ? (JSON as any).rawJSON(context.source) : value;
}
type SendOptions = { content?: Blob; skipInvalid?: boolean; signal?: AbortSignal };

// PreviewResult is the outcome of a dry run. If the file cannot be read to its end, error is set,
// and report may cover the part before the error.
export interface PreviewResult {
  report?: DryRun;
  error?: unknown;
  isComplete: boolean; // false if only the beginning of the file was read
}

async function dryRun(upload: Upload, extraQuery: QueryParams, options: SendOptions): Promise<Omit<PreviewResult, "isComplete">> {
  try {
    return { report: await sendImport<DryRun>(upload, { ...extraQuery, dryRun: true }, options) };
  } catch (error) {
    return { error, report: error instanceof ApiError ? (error.body?.Import ?? undefined) : undefined };
  }
}

// withTypes returns upload with each CSV column set to a type that fits every row read by the dry
// run. On its own, the server would infer the types from the first rows only. "#3=text" sets the
// type of the third column. If no type has to be set, withTypes returns upload itself.
function withTypes(upload: Upload, report?: DryRun): Upload {
  const types = (report?.Columns ?? []).flatMap((c, i) =>
    c.Suggested === c.Type || c.Suggested === "auto" ? [] : `#${i + 1}=${c.Suggested}`,
  );
  return types.length ? { ...upload, query: { ...upload.query, column: [...(upload.query.column as string[]), ...types] } } : upload;
}

// previewImport performs a dry run. If it reads the whole file, it also returns typedUpload, the
// upload with the inferred column types, and repeats the dry run if these types differ.
//
// Otherwise it sends only the first FULL_PREVIEW_BYTES_MAX bytes. If these yield no document, it
// sends the whole file, of which the server reads at most PREVIEW_ITEMS items.
export async function previewImport(
  upload: Upload,
  readWholeFile: boolean,
  signal: AbortSignal,
): Promise<PreviewResult & { typedUpload?: Upload }> {
  if (readWholeFile || upload.file.size <= FULL_PREVIEW_BYTES_MAX) {
    const first = await dryRun(upload, {}, { signal });
    const typedUpload = withTypes(upload, first.report);
    return { ...(typedUpload === upload ? first : await dryRun(typedUpload, {}, { signal })), isComplete: true, typedUpload };
  }
  const limit = { limit: PREVIEW_ITEMS };
  const { report } = await dryRun(upload, limit, { signal, content: upload.file.slice(0, FULL_PREVIEW_BYTES_MAX) });
  if (!report?.Preview?.length) return { ...(await dryRun(upload, limit, { signal })), isComplete: false };
  // Mark starts with the number of items that were read. If it is below the limit, the server has
  // reached the place where the file was cut off.
  const items = parseInt(report.Mark!);
  if (items < PREVIEW_ITEMS && report.Problems?.at(-1)?.Item === items - 1) {
    report.Problems.pop(); // the last item is not invalid, only truncated
    report.ProblemCount!--;
  }
  return { report, isComplete: false };
}

// inferColumnTypes reads a large CSV file once before importing it, to determine the column types.
export async function inferColumnTypes(upload: Upload): Promise<Upload> {
  return withTypes(upload, (await dryRun(upload, {}, {})).report);
}
