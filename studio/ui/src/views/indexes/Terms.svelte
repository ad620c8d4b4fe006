<!-- Lists the terms of an index field in order, and loads more on request. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get, isAborted, databasePath, post } from "../../lib/api";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { quoteRql } from "../../lib/rql";
  import IndexTabs from "./IndexTabs.svelte";
  import { indexQuery } from "./indexes";

  const PAGE_SIZE = 500;

  let fields = $state.raw<string[]>([]);
  let terms = $state.raw<string[]>([]);
  let reachedEnd = $state(false);
  let failure = $state<unknown>(null);
  const name = $derived(currentRoute.query.name ?? "");
  const field = $derived(currentRoute.query.field || fields[0] || "");
  const from = $derived(currentRoute.query.from ?? ""); // the list starts after this term

  // The fields that the user can choose from are collected from the first index entries, which a
  // query with debug=entries returns instead of documents.
  $effect(() => {
    if (!name) return; // the user is navigating to another view
    const body = { Query: indexQuery(name), PageSize: 50 };
    post(databasePath(currentRoute.database, "queries"), { query: { debug: "entries", allowHints: true }, body }).then(
      ({ Results }) => (fields = [...new Set<string>(Results.flatMap(Object.keys))].filter((f) => f !== "@metadata").sort()),
      (e) => (failure = e),
    );
  });

  // loadMore fetches one page of the terms that follow startAfter, and shows them appended to
  // loadedTerms.
  async function loadMore(startAfter: string, loadedTerms: string[], signal?: AbortSignal) {
    try {
      const query = { name, field, fromValue: startAfter, pageSize: PAGE_SIZE };
      const { Terms } = await get<{ Terms: string[] }>(databasePath(currentRoute.database, "indexes/terms"), { query, signal });
      terms = [...loadedTerms, ...Terms];
      reachedEnd = Terms.length < PAGE_SIZE;
      failure = null;
    } catch (e) {
      if (!isAborted(e)) failure = e;
    }
  }

  // queryForTerm returns a query for the entries that have a term. An auto-index can have fields
  // such as search(Notes) or exact(Name). For those, the query names the collection instead of the
  // index. The collection is the second segment of the name of an auto-index, as in
  // Auto/Orders/ByName, where "AllDocs" means all collections.
  function queryForTerm(term: string): string {
    const value = quoteRql(term);
    const [, method, innerField] = /^(search|exact)\((.+)\)$/.exec(field) ?? [];
    if (!method) return `${indexQuery(name)} where ${field} = ${value}`;
    const collection = name.split("/")[1]!;
    return `from ${collection === "AllDocs" ? "@all_docs" : quoteRql(collection)} where ${method === "search" ? `search(${innerField}, ${value})` : `exact(${innerField} = ${value})`}`;
  }

  $effect(() => {
    if (!name || !field) return;
    const controller = new AbortController();
    void loadMore(from, [], controller.signal);
    return () => controller.abort();
  });
</script>

<div class="view">
  <div class="toolbar">
    <IndexTabs />
    <select class="input ml-auto" aria-label="Field" value={field} onchange={(e) => setQuery({ field: e.currentTarget.value, from: "" })}>
      {#each fields as f (f)}<option>{f}</option>{/each}
    </select>
    <input
      class="input"
      type="search"
      placeholder="Start after term"
      aria-label="Start after term"
      value={from}
      oninput={(e) => setQuery({ from: e.currentTarget.value })}
    />
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  <div class="body">
    <ol>
      {#each terms as term (term)}
        <li><a href={link("query", { q: queryForTerm(term) })} title={term}>{term}</a></li>
      {:else}
        <li class="muted">No terms.</li>
      {/each}
    </ol>
    {#if !reachedEnd && terms.length}<button class="button" onclick={() => loadMore(terms.at(-1)!, terms)}>Load more</button>{/if}
  </div>
</div>

<style>
  ol {
    columns: 260px;
    margin: 0 0 12px;
    padding: 0;
    list-style: none;
  }
  li a {
    display: inline-block;
    max-width: 100%;
    overflow: hidden;
    text-overflow: ellipsis;
    vertical-align: top;
  }
  li {
    overflow: hidden;
    line-height: 24px; /* large enough for a touch target */
    text-overflow: ellipsis;
    white-space: nowrap;
  }
</style>
