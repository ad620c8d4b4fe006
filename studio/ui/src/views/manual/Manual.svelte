<!-- The manual that ships with this build: the list of pages, and the page named in the URL. -->
<script lang="ts">
  import { tick } from "svelte";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { FIRST_PAGE } from "../../lib/manual";
  import { link, currentRoute } from "../../lib/router.svelte";
  import Markdown from "./Markdown.svelte";
  import { findPage, groupPages, loadContents, loadTokens, type Page } from "./pages";
  import SearchResults from "./SearchResults.svelte";

  let pages = $state.raw<Page[]>([]);
  // loadedPage is the parsed content that is displayed. It is still the previous page while the
  // page named in the URL is loading.
  let loadedPage = $state.raw<{ path: string; tokens: Awaited<ReturnType<typeof loadTokens>> }>();
  let failure = $state<unknown>(null);
  let search = $state("");
  let showList = $state(false); // on a phone, the list is shown instead of the page
  let body: HTMLElement;

  const path = $derived(currentRoute.query.page || FIRST_PAGE);
  const page = $derived(findPage(pages, path));
  const groups = $derived(groupPages(pages));

  const load = () =>
    loadContents().then(
      (contents) => ([pages, failure] = [contents, null]),
      (e) => (failure = e),
    );
  void load();

  $effect(() => {
    const requested = page;
    if (!requested) return;
    loadTokens(requested).then(
      (tokens) => requested === page && ([loadedPage, failure] = [{ path: requested.path, tokens }, null]),
      (e) => requested === page && (failure = e),
    );
  });

  // scrollToAnchor closes the page list on a phone, and scrolls to the heading that the URL
  // parameter "at" names, or else to the top of the page. It moves the keyboard focus there too.
  async function scrollToAnchor() {
    const { at } = currentRoute.query;
    showList = false;
    await tick();
    const heading = body?.querySelector<HTMLElement>(at ? `[data-anchor="${CSS.escape(at)}"]` : "[data-anchor]");
    heading?.focus({ preventScroll: true });
    if (at && heading) heading.scrollIntoView();
    else body?.scrollTo(0, 0);
  }
  $effect(() => void (page && loadedPage?.path === page.path && scrollToAnchor()));

  // A link to the current URL triggers no navigation, so scroll to its anchor explicitly.
  const onLinkClick = (event: MouseEvent) => (event.target as Element).closest("a")?.hash === location.hash && scrollToAnchor();
</script>

<!--
  svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions (Enter on a
  link fires a click)
-->
<div class={["view", { "nav-open": showList }]} onclick={onLinkClick}>
  <div class="toolbar">
    <button class="button" aria-expanded={showList} onclick={() => (showList = !showList)}>
      {showList ? "Back to the page" : "All pages"}
    </button>
  </div>
  <div class="split-view">
    <nav aria-label="Pages of the manual">
      <input class="input" type="search" placeholder="Search the manual" aria-label="Search the manual" bind:value={search} />
      {#if search.trim()}
        <SearchResults {pages} query={search} />
      {:else}
        <a class="index" href={link("manual")} aria-current={path === FIRST_PAGE ? "page" : undefined}>Contents</a>
        {#each groups as group, i (group.title)}
          <details open={i === 0 || group.title === page?.group}>
            <summary>{group.title}</summary>
            {#each group.pages as p (p.path)}
              <a href={link("manual", { page: p.path })} aria-current={p === page ? "page" : undefined}>{p.title}</a>
            {/each}
          </details>
        {/each}
      {/if}
    </nav>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (needed for keyboard scrolling) -->
    <div class="body" tabindex="0" bind:this={body}>
      {#if failure}
        <ErrorMessage error={failure} retry={load} />
      {:else if pages.length && !page}
        <p>The manual has no page “{path}”. <a href={link("manual")}>Go to its first page</a></p>
      {:else if loadedPage}
        {#key loadedPage}<Markdown {...loadedPage} />{/key}
      {/if}
    </div>
  </div>
</div>

<style>
  .toolbar {
    display: none;
  }
  .split-view {
    display: grid;
    flex: 1;
    grid-template: minmax(0, 1fr) / 260px minmax(0, 1fr);
    min-height: 0;
  }
  .body {
    padding: 16px 28px;
    outline-offset: -2px;
    background: var(--surface);
  }
  nav {
    overflow: auto;
    padding: 12px 10px;
    border-right: 1px solid var(--border);
    overflow-wrap: anywhere;
  }
  input {
    width: 100%;
  }
  summary {
    margin-top: 8px;
    padding: 3px 6px;
    font-weight: 600;
    cursor: pointer;
  }
  nav a {
    display: block;
    min-height: 24px;
    padding: 3px 8px 3px 20px;
    border-radius: 5px;
    color: inherit;
  }
  nav a.index {
    margin-top: 8px;
  }
  nav a:hover {
    background: var(--hover-bg);
    text-decoration: none;
  }
  nav a[aria-current] {
    background: var(--selected-bg);
  }
  @media (max-width: 760px) {
    .toolbar {
      display: flex;
    }
    .split-view {
      grid-template-columns: minmax(0, 1fr);
    }
    .body {
      padding: 16px;
    }
    .view:not(.nav-open) nav,
    .nav-open .body {
      display: none;
    }
    nav a {
      padding-block: 7px;
    }
  }
</style>
