<!--
  The command palette. It finds views, databases, collections, indexes and subscriptions by name,
  and documents by ID prefix.
-->
<script lang="ts">
  import { get, isAborted, databasePath } from "../lib/api";
  import { modal } from "../lib/modal";
  import { navigate, link, currentRoute } from "../lib/router.svelte";
  import { isPlayground, may } from "../lib/session.svelte";
  import { currentDatabase, server } from "../lib/state.svelte";
  import { viewLink } from "../sections";
  import { isViewAvailable, views } from "../views";

  // If databasesOnly is set, the palette searches only databases.
  let { databasesOnly, close }: { databasesOnly: boolean; close: () => void } = $props();

  interface SearchResult {
    kind: string;
    text: string;
    to: string; // the URL hash that the result opens
  }

  const DOCUMENTS_MAX = 8;
  const DEBOUNCE_MS = 120; // delay after a keystroke before the server is queried

  let inputText = $state("");
  let selectedIndex = $state(0);
  let documents = $state<SearchResult[]>([]); // the documents whose IDs start with the input
  let subscriptions = $state.raw<string[]>([]); // subscription names

  // allCandidates holds everything that is searched in the browser; documents are searched on the
  // server. It includes the tabs of all sections, the other server-level views, and the manual.
  const allCandidates = $derived<SearchResult[]>([
    ...views
      .filter((v) => (!v.parentPath || v.of === "server") && isViewAvailable(v, currentRoute.database))
      .map((v) => ({
        kind: "View",
        text: v.title,
        to: viewLink(v, currentRoute.database),
        keywords: v.keywords,
      })),
    ...(server.databases ?? []).map((d) => ({ kind: "Database", text: d.Name, to: link("documents", {}, d.Name) })),
    ...Object.keys(currentDatabase.collections).map((name) => ({
      kind: "Collection",
      text: name,
      to: link("documents", { collection: name }),
    })),
    ...(currentDatabase.stats?.Indexes ?? []).map((i) => ({ kind: "Index", text: i.Name, to: link("index", { name: i.Name }) })),
    ...subscriptions.map((name) => ({ kind: "Subscription", text: name, to: link("subscription", { name }) })),
  ]);

  const candidates = $derived(databasesOnly ? allCandidates.filter((candidate) => candidate.kind === "Database") : allCandidates);

  // rank returns 0 unless each of the words occurs in the candidate's name, kind or keywords. A
  // match gets 3 if the name starts with the first word, 2 if the name contains that word, and 1
  // otherwise.
  function rank(candidate: SearchResult & { keywords?: string }, words: string[]): number {
    const name = candidate.text.toLowerCase();
    const searchText = `${name} ${candidate.kind.toLowerCase()} ${candidate.keywords ?? ""}`;
    if (!words.every((w) => searchText.includes(w))) return 0;
    return name.startsWith(words[0] ?? "") ? 3 : name.includes(words[0] ?? "") ? 2 : 1;
  }

  const results = $derived.by(() => {
    const words = inputText.toLowerCase().split(/\s+/).filter(Boolean);
    const matches = candidates.map((candidate) => ({ candidate, rank: rank(candidate, words) })).filter((match) => match.rank > 0);
    return [
      ...matches
        .sort((a, b) => b.rank - a.rank)
        .slice(0, 20)
        .map((match) => match.candidate),
      ...documents,
    ];
  });

  $effect(() => {
    if (!currentRoute.database || databasesOnly || !may("read") || isPlayground()) return;
    const controller = new AbortController();
    get<{ Results: { SubscriptionName: string }[] }>(databasePath(currentRoute.database, "subscriptions"), {
      signal: controller.signal,
    }).then(
      ({ Results }) => (subscriptions = Results.map((s) => s.SubscriptionName)),
      () => {}, // the rest of the search still works
    );
    return () => controller.abort();
  });

  $effect(() => {
    const idPrefix = inputText.trim();
    selectedIndex = 0;
    if (!idPrefix || !currentRoute.database || databasesOnly || !may("read")) {
      documents = [];
      return;
    }
    const controller = new AbortController();
    const timer = setTimeout(async () => {
      try {
        const query = { startsWith: idPrefix, pageSize: DOCUMENTS_MAX, metadataOnly: true };
        const { Results } = await get(databasePath(currentRoute.database, "docs"), { query, signal: controller.signal });
        documents = Results.map((d: any) => ({
          kind: "Document",
          text: d["@metadata"]["@id"],
          to: link("document", { id: d["@metadata"]["@id"] }),
        }));
      } catch (e) {
        if (!isAborted(e)) documents = []; // the rest of the search still works
      }
    }, DEBOUNCE_MS);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  });

  function openResult(item: SearchResult | undefined) {
    if (!item) return;
    close();
    navigate(item.to);
  }

  function onKeydown(event: KeyboardEvent) {
    if (event.key === "ArrowDown") selectedIndex = Math.min(selectedIndex + 1, results.length - 1);
    else if (event.key === "ArrowUp") selectedIndex = Math.max(selectedIndex - 1, 0);
    else if (event.key === "Enter") openResult(results[selectedIndex]);
    else return;
    event.preventDefault();
    document.getElementById(`found-${selectedIndex}`)?.scrollIntoView({ block: "nearest" });
  }
</script>

<dialog
  {@attach modal}
  aria-label="Search"
  oncancel={(event) => (event.preventDefault(), close())}
  onclick={(event) => event.target === event.currentTarget && close()}
>
  <input
    type="text"
    role="combobox"
    aria-expanded="true"
    aria-controls="found"
    aria-activedescendant={results.length ? `found-${selectedIndex}` : undefined}
    aria-label="Search"
    placeholder={databasesOnly
      ? "Search databases"
      : currentRoute.database
        ? "Search views, databases, collections, indexes, subscriptions, IDs"
        : "Search views and databases"}
    bind:value={inputText}
    onkeydown={onKeydown}
  />
  <ul id="found" role="listbox" aria-label="Results">
    {#each results as item, i (item.kind + item.to)}
      <!--
        svelte-ignore a11y_click_events_have_key_events (the input above handles the keyboard)
      -->
      <li
        id="found-{i}"
        role="option"
        aria-selected={i === selectedIndex}
        onclick={() => openResult(item)}
        onpointermove={() => (selectedIndex = i)}
      >
        <span>{item.text}</span><span class="muted small">{item.kind}</span>
      </li>
    {:else}
      <li class="muted empty-state" role="option" aria-selected="false" aria-disabled="true">No matches.</li>
    {/each}
  </ul>
</dialog>

<style>
  dialog {
    width: 560px;
    max-width: calc(100vw - 32px);
    margin-top: 12vh;
    padding: 0;
    border: 1px solid var(--border);
    border-radius: 10px;
    background: var(--surface-raised);
    color: var(--text);
    box-shadow: var(--shadow);
  }
  dialog::backdrop {
    background: rgb(10 12 20 / 45%);
  }
  input {
    width: 100%;
    height: 46px;
    padding: 0 16px;
    border: 0;
    border-bottom: 1px solid var(--border);
    outline: none;
    background: none;
    font-size: 15px;
  }
  input::placeholder {
    color: var(--muted);
    opacity: 1;
  }
  ul {
    max-height: 380px;
    margin: 0;
    padding: 6px;
    overflow: auto;
    list-style: none;
  }
  li {
    display: flex;
    justify-content: space-between;
    gap: 16px;
    padding: 6px 10px;
    border-radius: 5px;
    cursor: pointer;
  }
  li span:first-child {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  li[aria-selected="true"] {
    background: var(--selected-bg);
  }
  .empty-state {
    cursor: default;
  }
</style>
