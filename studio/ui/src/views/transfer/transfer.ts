// Types and helpers shared by export and import.

import { ITEM_TYPES, splitCamelCase } from "../../lib/operations";

const title = (text: string) => text.replace(/^./, (c) => c.toUpperCase());

export const titleOfKind = (name: string) => title(ITEM_TYPES[name]?.[1] ?? splitCamelCase(name));
export const kinds = Object.keys(ITEM_TYPES).map((name) => ({ name, title: titleOfKind(name) }));

// TransferReport is the progress or result of an import or export.
export interface TransferReport {
  Items: Record<string, { ReadCount: number; WrittenCount: number; SkippedCount: number; ErroredCount: number }>;
  Mark?: string; // the marker from which an import of the same file can resume
  Problems?: { Line: number; Column: number; Item: number; Kind: string; ID?: string; Message: string }[] | null;
  ProblemCount?: number;
  Notes?: string[] | null;
  Warnings?: string[];
  DryRun?: boolean;
  ReplacedCount?: number;
  UnchangedCount?: number;
  DuplicateCount?: number;
}
