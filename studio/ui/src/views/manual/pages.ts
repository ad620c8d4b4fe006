// Loads the pages of the manual, which the server embeds as Markdown.

import { Lexer, type Token, type Tokens } from "marked";

import { headingAnchors } from "../../lib/manual";

export interface Page {
  path: string;
  title: string;
  sections: { title: string; anchor: string }[]; // the headings after the title
}

export type Heading = Tokens.Heading & { anchor?: string };

// The pages are static files of the Studio, not part of the API.
async function fetchFile(name: string): Promise<string> {
  const response = await fetch(new URL(`manual/${name.split("/").map(encodeURIComponent).join("/")}`, document.baseURI));
  if (!response.ok) throw new Error(`The server returned status ${response.status} for ${name}.`);
  return response.text();
}

// loadContents returns the table of contents: every page with its headings, but without its text.
export async function loadContents(): Promise<Page[]> {
  const list: { Path: string; Headings: string[] }[] = JSON.parse(await fetchFile("contents.json"));
  return list.map(({ Path, Headings }) => {
    const anchors = headingAnchors(Headings);
    const [first, ...sections] = Headings.map((text, i) => ({ title: text.replaceAll("`", ""), anchor: anchors[i]! }));
    return { path: Path, title: first?.title ?? Path, sections };
  });
}

// loadTokens fetches a page and parses its Markdown. It adds an anchor to each heading token.
export async function loadTokens({ path }: Page): Promise<Token[]> {
  const tokens = Lexer.lex(await fetchFile(path));
  const headings = tokens.filter((t): t is Heading => t.type === "heading");
  for (const [i, anchor] of headingAnchors(headings.map((h) => h.text)).entries()) headings[i]!.anchor = anchor;
  return tokens;
}

// GROUPS lists the groups of the page list. A page belongs to the group whose prefix matches its
// path, and otherwise to "Reference". `open` means that the group is initially expanded.
const GROUPS = [
  { title: "Studio", prefix: "studio", open: true },
  { title: "Guides", prefix: "guides/", open: true },
  { title: "Reference", prefix: "", open: true },
  { title: "File formats", prefix: "format/", open: false },
  { title: "Design decisions", prefix: "adr/", open: false },
];

// groupPages returns the pages that match search, by group. A page matches if all search words
// occur in its title, or in its title and one heading together. In the second case, its sections
// are the headings that match; otherwise it is returned without sections.
export function groupPages(pages: Page[], search: string) {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const matchesSearch = (text: string) => words.every((word) => text.toLowerCase().includes(word));
  const matching = pages
    .map((p) => ({
      ...p,
      sections: words.length && !matchesSearch(p.title) ? p.sections.filter((s) => matchesSearch(`${p.title} ${s.title}`)) : [],
    }))
    .filter((p) => matchesSearch(p.title) || p.sections.length)
    .sort((a, b) => a.title.localeCompare(b.title));
  const groupTitle = (p: Page) => GROUPS.find((g) => g.prefix && p.path.startsWith(g.prefix))?.title ?? "Reference";
  return GROUPS.map((g) => ({ ...g, pages: matching.filter((p) => groupTitle(p) === g.title) })).filter((g) => g.pages.length);
}
