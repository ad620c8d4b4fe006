<!--
  Renders a page of the manual. It builds elements from the parser's tokens and never inserts HTML,
  so any markup in a page stays text.
-->
<script lang="ts">
  import type { MarkedToken, Token, Tokens } from "marked";

  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { manualLink } from "../../lib/manual";
  import type { Heading } from "./pages";

  // path is the path of the page in the manual, against which its relative links are resolved. A
  // link that leads neither into the manual nor to the web refers to a source file, which the
  // Studio cannot open, so it is rendered as text with a tooltip.
  let { tokens, path }: { tokens: Token[]; path: string } = $props();

  const ENTITIES: Record<string, string> = { amp: "&", lt: "<", gt: ">", quot: '"', nbsp: "\u00a0" };
  const decodeEntities = (text: string) => text.replace(/&(amp|lt|gt|quot|nbsp);/g, (_, name) => ENTITIES[name]!);

  // isOmitted reports whether a token is only images or only HTML comments. The server's binary
  // does not embed the images of the manual, and the comments are meant for authors.
  const isOmitted = (token: MarkedToken) =>
    (token.type === "paragraph" && token.tokens.every((part) => part.type === "image")) ||
    (token.type === "html" && !withoutComments(token.text).trim());
  const withoutComments = (html: string) => html.replace(/<!--.*?-->/gs, "");
</script>

{#snippet renderTokens(list: Token[])}
  {#each list as MarkedToken[] as token}{#if !isOmitted(token)}{@render renderToken(token)}{/if}{/each}
{/snippet}

{#snippet renderLink({ href, tokens }: Tokens.Link)}
  {const manualUrl = $derived(manualLink(href, path))}
  {#if manualUrl}<a href={manualUrl}>{@render renderTokens(tokens)}</a>
  {:else if /^https?:\/\//.test(href)}<a {href} target="_blank" rel="noreferrer">{@render renderTokens(tokens)}</a>
  {:else}<span title="In the source code: {href.replace(/^(\.\.\/)+/, '')}">{@render renderTokens(tokens)}</span>{/if}
{/snippet}

{#snippet items(list: Tokens.List)}
  {#each list.items as item}<li>{@render renderTokens(item.tokens)}</li>{/each}
{/snippet}

{#snippet cells(row: Tokens.TableCell[])}
  <tr>
    {#each row as cell}
      {#if cell.header && cell.text}<th class={{ number: cell.align === "right" }}>{@render renderTokens(cell.tokens)}</th>
      {:else}<td class={{ number: cell.align === "right" }}>{@render renderTokens(cell.tokens)}</td>{/if}
    {/each}
  </tr>
{/snippet}

{#snippet renderToken(token: MarkedToken)}
  {#if token.type === "text"}{#if token.tokens}{@render renderTokens(token.tokens)}{:else}{decodeEntities(token.text)}{/if}
  {:else if token.type === "codespan"}<code>{token.text}</code>
  {:else if token.type === "paragraph"}<p>{@render renderTokens(token.tokens)}</p>
  {:else if token.type === "link"}{@render renderLink(token)}
  {:else if token.type === "heading"}
    <!-- Headings move down one level, because the view's title is the h1. -->
    <svelte:element this={`h${Math.min(token.depth + 1, 6)}`} data-anchor={(token as Heading).anchor} tabindex="-1">
      {@render renderTokens(token.tokens)}
    </svelte:element>
  {:else if token.type === "code"}<div class="code"><HorizontalScroll><pre>{token.text}</pre></HorizontalScroll></div>
  {:else if token.type === "table"}
    <div class="table">
      <HorizontalScroll>
        <table class="data-table">
          {#if token.header.some((cell) => cell.text)}<thead>{@render cells(token.header)}</thead>{/if}
          <tbody>
            {#each token.rows as row}{@render cells(row)}{/each}
          </tbody>
        </table>
      </HorizontalScroll>
    </div>
  {:else if token.type === "list" && token.ordered}<ol start={token.start || 1}>{@render items(token)}</ol>
  {:else if token.type === "list"}<ul>{@render items(token)}</ul>
  {:else if token.type === "strong"}<strong>{@render renderTokens(token.tokens)}</strong>
  {:else if token.type === "em"}<em>{@render renderTokens(token.tokens)}</em>
  {:else if token.type === "del"}<del>{@render renderTokens(token.tokens)}</del>
  {:else if token.type === "blockquote"}<blockquote>{@render renderTokens(token.tokens)}</blockquote>
  {:else if token.type === "br"}<br />
  {:else if token.type === "hr"}<hr />
  {:else if token.type === "html"}{withoutComments(token.text)}
  {:else if token.type === "escape" || token.type === "image"}{token.text}
  {:else if token.type !== "space" && token.type !== "def"}{token.raw}{/if}
{/snippet}

<article data-page={path}>{@render renderTokens(tokens)}</article>

<style>
  article {
    max-width: 860px;
    padding-bottom: 40px;
    font-size: 14.5px;
    line-height: 1.6;
    overflow-wrap: break-word;
  }
  article :global(:is(h2, h3, h4, h5, h6)) {
    margin: 28px 0 8px;
    outline: none;
    font-size: 15px;
    line-height: 1.3;
    scroll-margin-top: 16px;
  }
  article :global(h2) {
    margin-top: 4px;
    font-size: 24px;
  }
  article :global(h3) {
    font-size: 18px;
  }
  p,
  ol,
  ul,
  blockquote,
  .code,
  .table {
    margin: 10px 0;
  }
  ol,
  ul {
    padding-left: 24px;
  }
  a {
    text-decoration: underline;
  }
  blockquote {
    padding-left: 12px;
    border-left: 3px solid var(--border);
  }
  code {
    padding: 1px 4px;
    border-radius: 4px;
    background: var(--hover-bg);
  }
  .code {
    border: 1px solid var(--border);
    border-radius: var(--radius);
    background: var(--page-bg);
  }
  pre {
    width: max-content;
    padding: 10px 12px;
    font-size: 12.5px;
    line-height: 1.5;
    white-space: pre;
  }
  table {
    font-size: var(--font-size-base);
  }
  td {
    vertical-align: top;
  }
</style>
