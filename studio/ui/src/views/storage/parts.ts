// Converts a storage report to a tree of parts.

// StoragePart is something that takes up disk space, such as a database, a table or a journal file.
// KIND_LABELS names each kind: "all" is a whole database or all databases, and "metadata" is the
// storage engine's own metadata.
export interface StoragePart {
  name: string; // unique among its siblings
  title: string;
  kind: "all" | "documents" | "index" | "table" | "rows" | "tree" | "files" | "free" | "metadata";
  size: number; // in bytes
  entries?: number;
  pages?: number;
  usedFraction?: number; // the used fraction of its pages, if it was measured
  children?: StoragePart[];
}

// Structure is a data structure in a data file: a B+tree, or a "section set", which stores the rows
// of a table.
interface Structure {
  Name: string;
  Type: string; // "tree", "fixed-size tree" or "section set"
  NumberOfEntries: number;
  PageCount: number;
  AllocatedSpaceInBytes: number;
  UsedSpaceInBytes?: number;
}

export interface EnvironmentReport {
  Name: string;
  Type: "Documents" | "Index";
  Report: {
    DataFile: Record<"FreeSpaceInBytes" | "PreallocatedSpaceInBytes" | "BitmapBytes" | "ReservedBytes", number>;
    Journals: { Name: string; AllocatedSpaceInBytes: number }[];
    TempFiles: { Name: string; AllocatedSpaceInBytes: number }[];
    Structures: Structure[];
    HeaderBytes: number;
  };
}

const sum = <T>(list: T[], getValue: (item: T) => number | undefined) => list.reduce((total, item) => total + (getValue(item) ?? 0), 0);

// groupParts returns a part that consists only of the given children. It omits empty children, and
// sorts the others by size, largest first.
export function groupParts(name: string, title: string, kind: StoragePart["kind"], children: StoragePart[]): StoragePart {
  children = children.filter((p) => p.size > 0).sort((a, b) => b.size - a.size);
  const size = sum(children, (p) => p.size);
  const measured = children.filter((p) => p.usedFraction !== undefined);
  return {
    name,
    title,
    kind,
    size,
    pages: sum(children, (p) => p.pages),
    usedFraction: measured.length ? sum(measured, (p) => p.usedFraction! * p.size) / sum(measured, (p) => p.size) : undefined,
    children,
  };
}

const structurePart = (s: Structure): StoragePart => ({
  name: s.Name,
  title: s.Name,
  kind: s.Type === "section set" ? "rows" : "tree",
  size: s.AllocatedSpaceInBytes,
  entries: s.NumberOfEntries,
  pages: s.PageCount,
  usedFraction:
    s.UsedSpaceInBytes === undefined || s.AllocatedSpaceInBytes === 0 ? undefined : s.UsedSpaceInBytes / s.AllocatedSpaceInBytes,
});

// groupTables groups structures by name prefix: a table's rows and the trees that index them, such
// as "documents" and "documents.etag".
function groupTables(list: Structure[]): StoragePart[] {
  const groups = new Map<string, Structure[]>();
  for (const s of list) {
    const name = s.Name.split(/[./]/)[0]!;
    groups.set(name, [...(groups.get(name) ?? []), s]);
  }
  return Array.from(groups, ([name, group]) => {
    if (group.length === 1) return structurePart(group[0]!);
    const rows = group.find((s) => s.Name === name);
    return { ...groupParts(name, name, "table", group.map(structurePart)), entries: rows?.NumberOfEntries };
  });
}

// environmentPart converts the report of one storage environment, which holds either the documents
// of a database or one index.
export function environmentPart({ Name, Type, Report }: EnvironmentReport): StoragePart {
  const { DataFile, Journals, TempFiles, Structures, HeaderBytes } = Report;
  const leaf = (name: string, title: string, kind: StoragePart["kind"], size: number): StoragePart => ({ name, title, kind, size });
  const files = (list: typeof Journals) => list.map((f) => leaf(f.Name, f.Name, "files", f.AllocatedSpaceInBytes));
  return groupParts(`${Type}/${Name}`, Type === "Documents" ? "Documents" : Name, Type === "Documents" ? "documents" : "index", [
    ...groupTables(Structures),
    groupParts("@journals", "Journals", "files", files(Journals)),
    leaf("@free", "Free space", "free", DataFile.FreeSpaceInBytes),
    leaf("@ahead", "Preallocated", "free", DataFile.PreallocatedSpaceInBytes),
    groupParts("@upkeep", "Headers and free-page maps", "metadata", [
      leaf("headers", "Header files", "files", HeaderBytes),
      leaf("bitmap", "Free-page maps", "metadata", DataFile.BitmapBytes),
      leaf("reserved", "Reserved pages", "metadata", DataFile.ReservedBytes),
      ...files(TempFiles),
    ]),
  ]);
}

export const KIND_LABELS: Record<StoragePart["kind"], string> = {
  all: "Database",
  documents: "Documents",
  index: "Index",
  table: "Table and indexes",
  rows: "Rows",
  tree: "Tree",
  files: "Files",
  free: "Free",
  metadata: "Metadata",
};
