<!-- The sections of the manual that match a search, each with its page and an excerpt. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { pluralize } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import type { Page } from "./pages";
  import { loadSections, searchSections } from "./search";

  let { pages, query }: { pages: Page[]; query: string } = $props();

  const SHOWN_MAX = 50;
</script>

{#await loadSections(pages)}
  <p class="muted">Searching…</p>
{:then sections}
  {const matches = $derived(searchSections(sections, query))}
  <p class="muted small" role="status">
    {pluralize(matches.length, "result")}{matches.length > SHOWN_MAX ? `; the first ${SHOWN_MAX} are shown` : ""}
  </p>
  {#each matches.slice(0, SHOWN_MAX) as { page, title, anchor, excerpt } (`${page.path}#${anchor}`)}
    <div>
      <a href={link("manual", { page: page.path, at: anchor })}>{title}</a>
      <span class="muted small">
        {#if anchor}<b>{page.title}:</b>{/if}
        {excerpt[0]}<mark>{excerpt[1]}</mark>{excerpt[2]}
      </span>
    </div>
  {/each}
{:catch error}
  <ErrorMessage {error} />
{/await}

<style>
  p,
  div {
    display: grid;
    padding: 8px 6px 2px;
  }
  a {
    min-height: 24px;
  }
  mark {
    background: var(--selected-bg);
    color: var(--text);
  }
</style>
