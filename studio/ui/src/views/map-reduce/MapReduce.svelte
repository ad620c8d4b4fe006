<!--
  Shows how the results of a map-reduce index are computed, for all documents or for one. The left
  half lists reduce results, and the right half shows the reduce tree of the selected result.
  tree-paths.ts explains the tree and its paths.
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { isAborted } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { abbreviate, rawElements } from "../../lib/json";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import IndexTabs from "../indexes/IndexTabs.svelte";
  import ReduceTree from "./ReduceTree.svelte";
  import { loadTreePaths, type TreePath, type TreePaths } from "./tree-paths";

  let results = $state.raw<TreePaths | null>(null); // the results that the user can choose from
  // The path of the selected result, from its root down to the item that the user has expanded.
  let expandedPath = $state.raw<TreePath | null>(null);
  let failure = $state<unknown>(null);

  const indexNames = $derived((currentDatabase.stats?.Indexes ?? []).filter((i) => i.Type.includes("Reduce")).map((i) => i.Name));
  const name = $derived(currentRoute.query.name || indexNames[0] || "");
  const documentId = $derived(currentRoute.query.docId ?? "");
  // `through` identifies the tree item that the user has expanded (see Item), or "" if none.
  const through = $derived(currentRoute.query.through ?? "");
  // The reduce key of the selected result, as a JSON array.
  const key = $derived(currentRoute.query.key || results?.list[0]?.key || "");
  const selected = $derived(results?.list.find((path) => path.key === key));
  // tree is the path to draw. When the user has entered a document ID, results already holds the
  // full path to that document, so expandedPath is needed only once the user expands an item.
  const tree = $derived(documentId && !through && selected ? selected : expandedPath);

  // fetchPaths fetches tree paths and returns a function that aborts the request. The effects below
  // call it again whenever the query changes.
  function fetchPaths(query: Record<string, string>, onResult: (response: TreePaths | null) => void) {
    const controller = new AbortController();
    loadTreePaths(currentRoute.database, query, controller.signal).then(
      (response) => {
        onResult(response);
        failure = null;
      },
      (e) => isAborted(e) || ((failure = e), onResult(null)),
    );
    return () => controller.abort();
  }

  $effect(() => {
    if (name) return fetchPaths({ name, docId: documentId }, (response) => (results = response));
  });
  $effect(() => {
    if (name && key && (!documentId || through))
      return fetchPaths({ name, key, through }, (response) => (expandedPath = response?.list[0] ?? null));
  });

  const formatKey = (result: TreePath) =>
    rawElements(result.key)
      .map((part) => abbreviate(part, 60))
      .join(", ") || "(empty key)";
  // describeValues lists the fields of a reduce result with their values. It omits any field whose
  // value is part of the reduce key, which formatKey already shows.
  const describeValues = (result: TreePath) => {
    const parts = new Set(rawElements(result.key));
    return [...(result.result ?? new Map<string, string>())]
      .filter(([, value]) => !parts.has(value))
      .map(([name, value]) => `${name} ${abbreviate(value, 24)}`)
      .join(", ");
  };
</script>

<div class="view">
  <div class="toolbar">
    {#if currentRoute.query.name}
      <IndexTabs />
    {:else if indexNames.length}
      <select
        class="input"
        aria-label="Index"
        value={name}
        onchange={(e) => setQuery({ name: e.currentTarget.value, key: "", through: "" })}
      >
        {#each indexNames as n (n)}<option>{n}</option>{/each}
      </select>
    {/if}
    <input
      class="input ml-auto"
      type="search"
      placeholder="Document ID"
      aria-label="Document"
      value={documentId}
      onchange={(e) => setQuery({ docId: e.currentTarget.value.trim(), key: "", through: "" })}
    />
  </div>
  {#if failure}<ErrorMessage error={failure} />{/if}
  {#if !name}
    <p class="empty-state">
      No map-reduce indexes yet. Define one, or run a query with <code>group by</code>.
    </p>
  {:else if results}
    <div class="split-view">
      <div class="results">
        <p class="muted small">
          {#if documentId}
            {results.list.length ? `${documentId} contributes to:` : `${documentId} doesn't contribute to any result.`}
          {:else}
            {pluralize(results.results, "result")} from {pluralize(results.documents, "document")}{results.list.length < results.results
              ? `, first ${formatCount(results.list.length)} shown. Search for a document to see others`
              : ""}
          {/if}
        </p>
        <ul>
          {#each results.list as path (path.key)}
            <li>
              <button aria-current={path.key === key} onclick={() => setQuery({ key: path.key, through: "" })}>
                <b>{formatKey(path)}</b>
                <span class="muted small">{path.result ? describeValues(path) : "no result: reduce failed"}</span>
              </button>
            </li>
          {/each}
        </ul>
      </div>
      <div class="tree-pane">
        {#if tree}
          {#if tree.nodes.length}
            <ReduceTree {tree} {documentId} open={(number) => setQuery({ key, through: number })} />
          {:else}
            <p class="empty-state muted">This index only counts and sums, so it stores no map results.</p>
          {/if}
          {#if tree.row && !tree.nodes.length}
            <p class="empty-state">
              {documentId} produces {[...tree.row].map(([name, value]) => `${name} ${abbreviate(value, 60)}`).join(", ")}.
            </p>
          {/if}
        {/if}
      </div>
    </div>
  {/if}
</div>

<style>
  .empty-state {
    padding: 16px;
  }
  .split-view {
    display: grid;
    flex: 1;
    grid-template-columns: 260px minmax(0, 1fr);
    min-height: 0;
  }
  .results {
    overflow: auto;
    border-right: 1px solid var(--border);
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
    background: var(--hover-bg);
  }
  button[aria-current="true"] {
    background: var(--selected-bg);
  }
  button b {
    font-weight: 550;
  }
  .tree-pane {
    overflow: auto;
  }
  @media (max-width: 760px) {
    .split-view {
      grid-template: fit-content(35%) minmax(0, 1fr) / minmax(0, 1fr);
    }
    .results {
      border-right: 0;
      border-bottom: 1px solid var(--border);
    }
  }
</style>
