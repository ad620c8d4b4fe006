<!--
  Renders a page of the manual. It builds elements from the parser's tokens and never inserts HTML,
  so any markup in a page stays text.
-->
<script lang="ts">
  import type { MarkedToken, Token, Tokens } from "marked";

  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { manualLink } from "../../lib/manual";
  import type { Heading } from "./pages";

  let { tokens, path }: { tokens: Token[]; path: string } = $props();

  const ENTITIES: Record<string, string> = { amp: "&", lt: "<", gt: ">", quot: '"', nbsp: "\u00a0" };
  const decoded = (text: string) => text.replace(/&(amp|lt|gt|quot|nbsp);/g, (_, name) => ENTITIES[name]!);

  // The binary contains no images, and HTML comments are meant for authors, so both are omitted.
  const isOmitted = (t: MarkedToken) =>
    (t.type === "paragraph" && t.tokens.every((part) => part.type === "image")) || (t.type === "html" && !withoutComments(t.text).trim());
  const withoutComments = (html: string) => html.replace(/<!--.*?-->/gs, "");
</script>

{#snippet renderTokens(list: Token[])}
  {#each list as MarkedToken[] as t}{#if !isOmitted(t)}{@render renderToken(t)}{/if}{/each}
{/snippet}

{#snippet anchor({ href, tokens }: Tokens.Link)}
  {@const inside = manualLink(href, path)}
  {#if inside}<a href={inside}>{@render renderTokens(tokens)}</a>
  {:else if /^https?:\/\//.test(href)}<a {href} target="_blank" rel="noreferrer">{@render renderTokens(tokens)}</a>
  {:else}<span title="In the source code: {href.replace(/^(\.\.\/)+/, '')}">{@render renderTokens(tokens)}</span>{/if}
{/snippet}

{#snippet items(list: Tokens.List)}
  {#each list.items as item}<li>{@render renderTokens(item.tokens)}</li>{/each}
{/snippet}

{#snippet cells(row: Tokens.TableCell[])}
  <tr>
    {#each row as cell}
      {#if cell.header && cell.text}<th class:number={cell.align === "right"}>{@render renderTokens(cell.tokens)}</th>
      {:else}<td class:number={cell.align === "right"}>{@render renderTokens(cell.tokens)}</td>{/if}
    {/each}
  </tr>
{/snippet}

{#snippet renderToken(t: MarkedToken)}
  {#if t.type === "text"}{#if t.tokens}{@render renderTokens(t.tokens)}{:else}{decoded(t.text)}{/if}
  {:else if t.type === "codespan"}<code>{t.text}</code>
  {:else if t.type === "paragraph"}<p>{@render renderTokens(t.tokens)}</p>
  {:else if t.type === "link"}{@render anchor(t)}
  {:else if t.type === "heading"}
    <!-- Headings move down one level, because the view's title is the h1. -->
    <svelte:element this={`h${Math.min(t.depth + 1, 6)}`} data-anchor={(t as Heading).anchor} tabindex="-1">
      {@render renderTokens(t.tokens)}
    </svelte:element>
  {:else if t.type === "code"}<div class="code"><HorizontalScroll><pre>{t.text}</pre></HorizontalScroll></div>
  {:else if t.type === "table"}
    <div class="table">
      <HorizontalScroll>
        <table class="plain">
          {#if t.header.some((cell) => cell.text)}<thead>{@render cells(t.header)}</thead>{/if}
          <tbody>
            {#each t.rows as row}{@render cells(row)}{/each}
          </tbody>
        </table>
      </HorizontalScroll>
    </div>
  {:else if t.type === "list" && t.ordered}<ol start={t.start || 1}>{@render items(t)}</ol>
  {:else if t.type === "list"}<ul>{@render items(t)}</ul>
  {:else if t.type === "strong"}<strong>{@render renderTokens(t.tokens)}</strong>
  {:else if t.type === "em"}<em>{@render renderTokens(t.tokens)}</em>
  {:else if t.type === "del"}<del>{@render renderTokens(t.tokens)}</del>
  {:else if t.type === "blockquote"}<blockquote>{@render renderTokens(t.tokens)}</blockquote>
  {:else if t.type === "br"}<br />
  {:else if t.type === "hr"}<hr />
  {:else if t.type === "html"}{withoutComments(t.text)}
  {:else if t.type === "escape" || t.type === "image"}{t.text}
  {:else if t.type !== "space" && t.type !== "def"}{t.raw}{/if}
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
    border-left: 3px solid var(--line);
  }
  code {
    padding: 1px 4px;
    border-radius: 4px;
    background: var(--hover);
  }
  .code {
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--page);
  }
  pre {
    width: max-content;
    padding: 10px 12px;
    font-size: 12.5px;
    line-height: 1.5;
    white-space: pre;
  }
  table {
    font-size: var(--normal);
  }
  td {
    vertical-align: top;
  }
</style>
