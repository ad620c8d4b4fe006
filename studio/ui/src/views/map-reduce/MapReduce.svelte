<!-- Shows how the results of a map-reduce index are computed, for all documents or for one. -->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { isAborted } from "../../lib/api";
  import { count, many } from "../../lib/format";
  import { brief, elements } from "../../lib/json";
  import { place, setQuery } from "../../lib/router.svelte";
  import { current } from "../../lib/state.svelte";
  import Parts from "../indexes/Parts.svelte";
  import Tree from "./Tree.svelte";
  import { ways, type Way, type Ways } from "./ways";

  let found = $state.raw<Ways | null>(null); // the results that the user can choose from
  let opened = $state.raw<Way | null>(null); // the path that the user has expanded
  let failure = $state<unknown>(null);

  const names = $derived((current.stats?.Indexes ?? []).filter((i) => i.Type.includes("Reduce")).map((i) => i.Name));
  const name = $derived(place.query.name || names[0] || "");
  const document = $derived(place.query.docId ?? "");
  const through = $derived(place.query.through ?? "");
  const key = $derived(place.query.key || found?.list[0]?.key || "");
  const chosen = $derived(found?.list.find((w) => w.key === key));
  // When a document is given, its paths are already included in the results.
  const way = $derived(document && !through && chosen ? chosen : opened);

  // read fetches tree paths and returns a function that aborts the request. The effects below call
  // it again whenever the query changes.
  function read(query: Record<string, string>, take: (answer: Ways | null) => void) {
    const stop = new AbortController();
    ways(place.database, query, stop.signal).then(
      (answer) => {
        take(answer);
        failure = null;
      },
      (e) => isAborted(e) || ((failure = e), take(null)),
    );
    return () => stop.abort();
  }

  $effect(() => {
    if (name) return read({ name, docId: document }, (answer) => (found = answer));
  });
  $effect(() => {
    if (name && key && (!document || through)) return read({ name, key, through }, (answer) => (opened = answer?.list[0] ?? null));
  });

  const titleOf = (way: Way) =>
    elements(way.key)
      .map((part) => brief(part, 60))
      .join(", ") || "(empty key)";
  const figuresOf = (way: Way) => {
    const parts = new Set(elements(way.key));
    return [...(way.result ?? new Map<string, string>())]
      .filter(([, value]) => !parts.has(value))
      .map(([name, value]) => `${name} ${brief(value, 24)}`)
      .join(", ");
  };
</script>

<div class="view">
  <div class="bar">
    {#if place.query.name}
      <Parts />
    {:else if names.length}
      <select
        class="input"
        aria-label="Index"
        value={name}
        onchange={(e) => setQuery({ name: e.currentTarget.value, key: "", through: "" })}
      >
        {#each names as n (n)}<option>{n}</option>{/each}
      </select>
    {/if}
    <input
      class="input push"
      type="search"
      placeholder="Document ID"
      aria-label="Document"
      value={document}
      onchange={(e) => setQuery({ docId: e.currentTarget.value.trim(), key: "", through: "" })}
    />
  </div>
  {#if failure}<Problem error={failure} />{/if}
  {#if !name}
    <p class="none">
      No map-reduce indexes yet. Define one, or run a query with <code>group by</code>.
    </p>
  {:else if found}
    <div class="halves">
      <div class="results">
        <p class="soft small">
          {#if document}
            {found.list.length ? `${document} contributes to:` : `${document} doesn't contribute to any result.`}
          {:else}
            {many(found.results, "result")} from {many(found.documents, "document")}{found.list.length < found.results
              ? `, first ${count(found.list.length)} shown. Search for a document to see others`
              : ""}
          {/if}
        </p>
        <ul>
          {#each found.list as w (w.key)}
            <li>
              <button aria-current={w.key === key} onclick={() => setQuery({ key: w.key, through: "" })}>
                <b>{titleOf(w)}</b>
                <span class="soft small">{w.result ? figuresOf(w) : "no result: reduce failed"}</span>
              </button>
            </li>
          {/each}
        </ul>
      </div>
      <div class="way">
        {#if way}
          {#if way.nodes.length}
            <Tree {way} {document} open={(number) => setQuery({ key, through: number })} />
          {:else}
            <p class="none soft">This index only counts and sums, so it stores no map results.</p>
          {/if}
          {#if way.row && !way.nodes.length}
            <p class="none">{document} produces {[...way.row].map(([name, value]) => `${name} ${brief(value, 60)}`).join(", ")}.</p>
          {/if}
        {/if}
      </div>
    </div>
  {/if}
</div>

<style>
  .none {
    padding: 16px;
  }
  .halves {
    display: grid;
    flex: 1;
    grid-template-columns: 260px minmax(0, 1fr);
    min-height: 0;
  }
  .results {
    overflow: auto;
    border-right: 1px solid var(--line);
    background: var(--surface);
  }
  .results p {
    padding: 10px 14px;
  }
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  button {
    display: grid;
    width: 100%;
    padding: 6px 14px;
    border: 0;
    background: none;
    text-align: left;
    cursor: pointer;
    overflow-wrap: anywhere;
  }
  button:hover {
    background: var(--hover);
  }
  button[aria-current="true"] {
    background: var(--chosen);
  }
  button b {
    font-weight: 550;
  }
  .way {
    overflow: auto;
  }
  @media (max-width: 760px) {
    .halves {
      grid-template: fit-content(35%) minmax(0, 1fr) / minmax(0, 1fr);
    }
    .results {
      border-right: 0;
      border-bottom: 1px solid var(--line);
    }
  }
</style>
