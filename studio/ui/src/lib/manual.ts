// Addresses in the manual, whose pages link to each other as files do.

import { link } from "./router.svelte";

export const FIRST_PAGE = "studio.md";

// manualLink returns the address of "backup.md#retention", as the page from would write it. It is "" for what is not a page of the manual.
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

// anchorsOf returns the anchor of each heading of a page, as GitHub makes them.
export function anchorsOf(headings: string[]): string[] {
  const seen = new Map<string, number>();
  return headings.map((heading) => {
    const anchor = heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, "")
      .replaceAll(" ", "-");
    const before = seen.get(anchor) ?? 0;
    seen.set(anchor, before + 1);
    return before ? `${anchor}-${before}` : anchor;
  });
}
