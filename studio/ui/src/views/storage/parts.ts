// Converts a storage report to a tree of parts.

export interface Part {
  name: string; // unique among its siblings
  title: string;
  kind: "all" | "documents" | "index" | "table" | "rows" | "tree" | "files" | "free" | "upkeep";
  size: number; // in bytes
  entries?: number;
  pages?: number;
  full?: number; // the used fraction of its pages, if it was measured
  parts?: Part[];
}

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

const sum = <T>(list: T[], of: (one: T) => number | undefined) => list.reduce((total, one) => total + (of(one) ?? 0), 0);

// groupParts returns a part that consists only of the given children.
export function whole(name: string, title: string, kind: Part["kind"], parts: Part[]): Part {
  parts = parts.filter((p) => p.size > 0).sort((a, b) => b.size - a.size);
  const size = sum(parts, (p) => p.size);
  const measured = parts.filter((p) => p.full !== undefined);
  return {
    name,
    title,
    kind,
    size,
    pages: sum(parts, (p) => p.pages),
    full: measured.length ? sum(measured, (p) => p.full! * p.size) / sum(measured, (p) => p.size) : undefined,
    parts,
  };
}

const structure = (s: Structure): Part => ({
  name: s.Name,
  title: s.Name,
  kind: s.Type === "section set" ? "rows" : "tree",
  size: s.AllocatedSpaceInBytes,
  entries: s.NumberOfEntries,
  pages: s.PageCount,
  full: s.UsedSpaceInBytes === undefined || s.AllocatedSpaceInBytes === 0 ? undefined : s.UsedSpaceInBytes / s.AllocatedSpaceInBytes,
});

// groupTables groups structures by name prefix: a table's rows and the trees that index them, such
// as "documents" and "documents.etag".
function tables(list: Structure[]): Part[] {
  const groups = new Map<string, Structure[]>();
  for (const s of list) {
    const name = s.Name.split(/[./]/)[0]!;
    groups.set(name, [...(groups.get(name) ?? []), s]);
  }
  return Array.from(groups, ([name, group]) => {
    if (group.length === 1) return structure(group[0]!);
    const rows = group.find((s) => s.Name === name);
    return { ...whole(name, name, "table", group.map(structure)), entries: rows?.NumberOfEntries };
  });
}

export function environment({ Name, Type, Report }: EnvironmentReport): Part {
  const { DataFile, Journals, TempFiles, Structures, HeaderBytes } = Report;
  const plain = (name: string, title: string, kind: Part["kind"], size: number): Part => ({ name, title, kind, size });
  const files = (list: typeof Journals) => list.map((f) => plain(f.Name, f.Name, "files", f.AllocatedSpaceInBytes));
  return whole(`${Type}/${Name}`, Type === "Documents" ? "Documents" : Name, Type === "Documents" ? "documents" : "index", [
    ...tables(Structures),
    whole("@journals", "Journals", "files", files(Journals)),
    plain("@free", "Free space", "free", DataFile.FreeSpaceInBytes),
    plain("@ahead", "Preallocated", "free", DataFile.PreallocatedSpaceInBytes),
    whole("@upkeep", "Headers and free-page maps", "upkeep", [
      plain("headers", "Header files", "files", HeaderBytes),
      plain("bitmap", "Free-page maps", "upkeep", DataFile.BitmapBytes),
      plain("reserved", "Reserved pages", "upkeep", DataFile.ReservedBytes),
      ...files(TempFiles),
    ]),
  ]);
}

export const KINDS: Record<Part["kind"], string> = {
  all: "Database",
  documents: "Documents",
  index: "Index",
  table: "Table and indexes",
  rows: "Rows",
  tree: "Tree",
  files: "Files",
  free: "Free",
  upkeep: "Metadata",
};
