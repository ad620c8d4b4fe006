// Loads the pages of the manual, which the server embeds as Markdown.

import { Lexer, type Token, type Tokens } from "marked";

import { headingAnchors } from "../../lib/manual";

export interface Page {
  path: string;
  title: string;
  group: string; // the heading in the list of pages; empty for the index itself
  sections: { title: string; anchor: string }[]; // the headings after the title
}

export type Heading = Tokens.Heading & { anchor?: string };

// FOLDER_GROUPS names the groups of the pages that the index does not list one by one.
const FOLDER_GROUPS: Record<string, string> = { "internals/adr": "Design decisions", "internals/format": "File formats" };

// The pages are static files of the Studio, not part of the API.
export async function fetchFile(name: string): Promise<string> {
  const response = await fetch(new URL(`manual/${name.split("/").map(encodeURIComponent).join("/")}`, document.baseURI));
  if (!response.ok) throw new Error(`The server returned status ${response.status} for ${name}.`);
  return response.text();
}

// loadContents returns the table of contents: every page with its headings, but without its text.
export async function loadContents(): Promise<Page[]> {
  const list: { Path: string; Group: string; Headings: string[] }[] = JSON.parse(await fetchFile("contents.json"));
  return list.map(({ Path, Group, Headings }) => {
    const anchors = headingAnchors(Headings);
    const [first, ...sections] = Headings.map((text, i) => ({ title: text.replaceAll("`", ""), anchor: anchors[i]! }));
    const group = Group || (FOLDER_GROUPS[Path.slice(0, Path.lastIndexOf("/"))] ?? "");
    return { path: Path, group, title: first?.title ?? Path, sections };
  });
}

// loadTokens fetches a page and parses its Markdown. It adds an anchor to each heading token.
export async function loadTokens({ path }: Page): Promise<Token[]> {
  const tokens = Lexer.lex(await fetchFile(path));
  const headings = tokens.filter((t): t is Heading => t.type === "heading");
  for (const [i, anchor] of headingAnchors(headings.map((h) => h.text)).entries()) headings[i]!.anchor = anchor;
  return tokens;
}

// groupPages returns the pages by group, in the order of the manual's index.
export const groupPages = (pages: Page[]) =>
  [...new Set(pages.map((p) => p.group))].filter(Boolean).map((title) => ({ title, pages: pages.filter((p) => p.group === title) }));

// RENAMED maps the paths that pages had in earlier releases to their current paths.
const RENAMED: Record<string, string> = {
  "certificates.md": "operate/network.md",
  "client.md": "develop/go-client.md",
  "conflicts.md": "develop/isolation.md",
  "connection-strings.md": "integrate/etl.md",
  "definitions.md": "develop/index-definitions.md",
  "etl-elasticsearch.md": "integrate/elasticsearch.md",
  "etl-parquet.md": "integrate/parquet.md",
  "etl-scripts.md": "integrate/etl.md",
  "etl-sql.md": "integrate/sql.md",
  "events.md": "operate/maintenance.md",
  "firewall.md": "operate/network.md",
  "guides/operations.md": "operate/course.md",
  "http.md": "reference/http/README.md",
  "node-client.md": "develop/subscriptions.md",
  "observer.md": "operate/cluster.md",
  "other-databases.md": "integrate/import.md",
  "querying.md": "develop/queries.md",
  "replication.md": "operate/cluster.md",
  "rql.md": "develop/queries.md",
  "studio-backups.md": "reference/studio.md",
  "studio-cluster.md": "reference/studio.md",
  "studio-documents.md": "reference/studio.md",
  "studio-subscriptions.md": "reference/studio.md",
  "studio-tasks.md": "reference/studio.md",
  "subscriptions-cli.md": "develop/subscriptions.md",
  "tables.md": "integrate/import.md",
};

// findPage returns the page with the given path. So that bookmarks keep working, it also finds a
// page that has been renamed, or has moved into a folder.
export function findPage(pages: Page[], path: string): Page | undefined {
  const withoutFolder = (p: Page) => p.path.slice(p.path.indexOf("/") + 1);
  return pages.find((p) => p.path === (RENAMED[path] ?? path)) ?? pages.find((p) => withoutFolder(p) === path.replace(/^guides\//, ""));
}
