// What exports and imports have in common.

import { kinds as named, words } from "../../lib/operations";

const title = (text: string) => text.replace(/^./, (c) => c.toUpperCase());

export const titleOfKind = (name: string) => title(named[name]?.[1] ?? words(name));
export const kinds = Object.keys(named).map((name) => ({ name, title: titleOfKind(name) }));

// Told is what an import or export reports of itself.
export interface Told {
  Items: Record<string, { ReadCount: number; WrittenCount: number; SkippedCount: number; ErroredCount: number }>;
  Mark?: string; // where an import of the same file can go on
  Problems?: { Line: number; Column: number; Item: number; Kind: string; ID?: string; Message: string }[] | null;
  ProblemCount?: number;
  Notes?: string[] | null;
  Warnings?: string[];
  DryRun?: boolean;
  ReplacedCount?: number;
  UnchangedCount?: number;
  DuplicateCount?: number;
}
