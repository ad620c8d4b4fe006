// Full-text search of the manual. The texts are loaded when the user first searches.

import { fetchFile, type Page } from "./pages";

export interface Section {
  page: Page;
  title: string;
  anchor: string;
  text: string; // without Markdown syntax
  searched: string; // the titles and the text, in lower case
}

export interface Match extends Section {
  excerpt: [before: string, match: string, after: string];
}

const toPlainText = (markdown: string) =>
  markdown
    .replace(/<!--.*?-->/gs, "")
    .replace(/^On this page: .*|^```.*|^\|[-|]+$/gm, "")
    .replace(/!?\[([^\]]*)\]\([^)]*\)/g, "$1")
    .replace(/`|\*\*/g, "")
    .replace(/[\s|]+/g, " ");

export async function loadSections(pages: Page[]): Promise<Section[]> {
  const texts: Record<string, string[]> = JSON.parse(await fetchFile("texts.json"));
  return pages.flatMap((page) =>
    [{ title: page.title, anchor: "" }, ...page.sections].map(({ title, anchor }, i) => {
      const text = toPlainText(texts[page.path]?.[i] ?? "");
      return { page, title, anchor, text, searched: `${page.title} ${title} ${text}`.toLowerCase() };
    }),
  );
}

// searchSections returns the sections that contain all words of the query. Pages for users come
// before internals, then sections with more of the words in their heading, then sections with the
// exact phrase. Ties keep the order of the manual.
export function searchSections(sections: Section[], query: string): Match[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const phrase = words.join(" ");
  const score = (s: Section) =>
    (s.page.path.startsWith("internals/") ? 0 : 100) +
    2 * words.filter((word) => s.title.toLowerCase().includes(word)).length +
    (s.searched.includes(phrase) ? 1 : 0);
  return sections
    .filter((s) => words.every((word) => s.searched.includes(word)))
    .map((s) => ({ ...s, score: score(s), excerpt: excerptOf(s.text, [phrase, ...words]) }))
    .sort((a, b) => b.score - a.score);
}

// excerptOf returns the first of the terms that occurs in text, with the words around it.
function excerptOf(text: string, terms: string[]): Match["excerpt"] {
  const lower = text.toLowerCase();
  const term = terms.find((t) => lower.includes(t)) ?? "";
  const start = lower.indexOf(term);
  const end = start + term.length;
  const before = start > 30 ? text.slice(start - 30, start).replace(/^\S*/, "…") : text.slice(0, start);
  const after = end + 60 < text.length ? text.slice(end, end + 60).replace(/\S*$/, "…") : text.slice(end);
  return [before, text.slice(start, end), after];
}
