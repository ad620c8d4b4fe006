// Links into the manual, whose pages refer to each other by relative file paths.

import { link } from "./router.svelte";

export const FIRST_PAGE = "README.md"; // the page to show if no other one is requested

// manualLink returns the Studio URL of a target such as "operate/backup.md#retention", resolved
// relative to the page named by `from`. It returns "" if the target is not a page of the manual.
export function manualLink(target: string, from = ""): string {
  const base = new URL("manual/", document.baseURI);
  let path: string, anchor: string;
  try {
    const url = new URL(target, base.href + from);
    if (!url.href.startsWith(base.href)) return "";
    [path, anchor] = [decodeURIComponent(url.pathname.slice(base.pathname.length)), decodeURIComponent(url.hash.slice(1))];
  } catch {
    return "";
  }
  return path.endsWith(".md") ? link("manual", { page: path, at: anchor }) : "";
}

// headingAnchors returns the anchor of each heading of a page, using GitHub's rules.
export function headingAnchors(headings: string[]): string[] {
  const seen = new Map<string, number>();
  return headings.map((heading) => {
    const anchor = heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, "")
      .replaceAll(" ", "-");
    const duplicates = seen.get(anchor) ?? 0;
    seen.set(anchor, duplicates + 1);
    return duplicates ? `${anchor}-${duplicates}` : anchor;
  });
}
