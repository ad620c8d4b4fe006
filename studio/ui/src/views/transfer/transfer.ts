// Types and helpers shared by export and import.

import { ITEM_TYPES, splitCamelCase } from "../../lib/operations";

const capitalize = (text: string) => text.replace(/^./, (c) => c.toUpperCase());

// An item type is a kind of data in an export file, such as documents or attachments. Its title is
// its plural name.
export const itemTypeTitle = (name: string) => capitalize(ITEM_TYPES[name]?.[1] ?? splitCamelCase(name));
export const itemTypeOptions = Object.keys(ITEM_TYPES).map((name) => ({ name, title: itemTypeTitle(name) }));

// TransferReport is the progress or result of an import or export.
export interface TransferReport {
  // Items holds the counts by item type.
  Items: Record<string, { ReadCount: number; WrittenCount: number; SkippedCount: number; ErroredCount: number }>;
  Message?: string; // the state of the transfer, as a sentence
  Mark?: string; // the marker from which an import of the same file can resume
  // Problems lists invalid items. Item is the index of the item in the file, from 0, and Kind is
  // its item type. The list may be shorter than ProblemCount.
  Problems?: { Line: number; Column: number; Item: number; Kind: string; ID?: string; Message: string }[] | null;
  ProblemCount?: number;
  Notes?: string[] | null;
  Warnings?: string[];
  DryRun?: boolean; // nothing was written, and the counts say what would be

  // These three counts are part of the WrittenCount of the documents.
  ReplacedCount?: number; // replaced a different document with the same ID
  UnchangedCount?: number; // already existed, and were left unchanged
  DuplicateCount?: number; // had the same ID as an earlier document of the file
}
