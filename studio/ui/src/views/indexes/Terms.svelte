<!-- Lists the terms of an index field in order, and loads more on request. -->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { get, isAborted, of, post } from "../../lib/api";
  import { link, place, setQuery } from "../../lib/router.svelte";
  import { quoted } from "../../lib/rql";
  import Parts from "./Parts.svelte";
  import { queryOf } from "./indexes";

  const PAGE = 500;

  let fields = $state.raw<string[]>([]);
  let terms = $state.raw<string[]>([]);
  let over = $state(false);
  let failure = $state<unknown>(null);
  const name = $derived(place.query.name ?? "");
  const field = $derived(place.query.field || fields[0] || "");
  const from = $derived(place.query.from ?? "");

  $effect(() => {
    if (!name) return; // the user is navigating to another view
    const body = { Query: queryOf(name), PageSize: 50 };
    post(of(place.database, "queries"), { query: { debug: "entries" }, body }).then(
      ({ Results }) => (fields = [...new Set<string>(Results.flatMap(Object.keys))].filter((f) => f !== "@metadata").sort()),
      (e) => (failure = e),
    );
  });

  async function more(after: string, before: string[], signal?: AbortSignal) {
    try {
      const query = { name, field, fromValue: after, pageSize: PAGE };
      const { Terms } = await get<{ Terms: string[] }>(of(place.database, "indexes/terms"), { query, signal });
      terms = [...before, ...Terms];
      over = Terms.length < PAGE;
      failure = null;
    } catch (e) {
      if (!isAborted(e)) failure = e;
    }
  }

  // queryForTerm returns a query for the entries that have a term. Auto-indexes have fields such as
  // search(Notes), which are queried through the collection.
  function finding(term: string): string {
    const value = quoted(term);
    const [, act, of] = /^(search|exact)\((.+)\)$/.exec(field) ?? [];
    if (!act) return `${queryOf(name)} where ${field} = ${value}`;
    const collection = name.split("/")[1]!;
    return `from ${collection === "AllDocs" ? "@all_docs" : quoted(collection)} where ${act === "search" ? `search(${of}, ${value})` : `exact(${of} = ${value})`}`;
  }

  $effect(() => {
    if (!name || !field) return;
    const stop = new AbortController();
    void more(from, [], stop.signal);
    return () => stop.abort();
  });
</script>

<div class="view">
  <div class="bar">
    <Parts />
    <select class="input push" aria-label="Field" value={field} onchange={(e) => setQuery({ field: e.currentTarget.value, from: "" })}>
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
  {#if failure}<Problem error={failure} />{/if}
  <div class="body">
    <ol>
      {#each terms as term (term)}
        <li><a href={link("query", { q: finding(term) })} title={term}>{term}</a></li>
      {:else}
        <li class="soft">No terms.</li>
      {/each}
    </ol>
    {#if !over && terms.length}<button class="button" onclick={() => more(terms.at(-1)!, terms)}>Load more</button>{/if}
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
