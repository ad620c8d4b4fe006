// Types and helpers shared by export and import.

import { ITEM_TYPES, splitCamelCase } from "../../lib/operations";

const capitalize = (text: string) => text.replace(/^./, (c) => c.toUpperCase());

export const itemTypeTitle = (name: string) => capitalize(ITEM_TYPES[name]?.[1] ?? splitCamelCase(name));
export const itemTypeOptions = Object.keys(ITEM_TYPES).map((name) => ({ name, title: itemTypeTitle(name) }));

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
