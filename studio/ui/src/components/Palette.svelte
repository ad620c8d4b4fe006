<!--
  The command palette. It finds views, databases, collections, indexes and subscriptions by name,
  and documents by ID prefix.
-->
<script lang="ts">
  import { get, isAborted, of } from "../lib/api";
  import { modal } from "../lib/modal";
  import { go, link, place } from "../lib/router.svelte";
  import { may } from "../lib/session.svelte";
  import { current, server } from "../lib/state.svelte";
  import { isOffered, views } from "../views";

  // with databasesOnly, only databases are searched
  let { databases, close }: { databases: boolean; close: () => void } = $props();

  interface Found {
    kind: string;
    text: string;
    to: string;
  }

  const DOCUMENTS = 8;
  const WAIT_MS = 120; // delay after a keystroke before the server is queried

  let typed = $state("");
  let chosen = $state(0);
  let documents = $state<Found[]>([]);
  let subscriptions = $state.raw<string[]>([]); // subscription names

  const all = $derived<Found[]>([
    ...views
      .filter((v) => (v.group !== undefined || v.of === "server" || v.path === "manual") && isOffered(v, place.database))
      .map((v) => ({ kind: "View", text: v.title, to: link(v.path, {}, v.of === "server" ? "" : place.database), words: v.words })),
    ...(server.databases ?? []).map((d) => ({ kind: "Database", text: d.Name, to: link("documents", {}, d.Name) })),
    ...Object.keys(current.collections).map((name) => ({ kind: "Collection", text: name, to: link("documents", { collection: name }) })),
    ...(current.stats?.Indexes ?? []).map((i) => ({ kind: "Index", text: i.Name, to: link("index", { name: i.Name }) })),
    ...subscriptions.map((name) => ({ kind: "Subscription", text: name, to: link("subscription", { name }) })),
  ]);

  const things = $derived(databases ? all.filter((thing) => thing.kind === "Database") : all);

  function rank(thing: Found & { words?: string }, words: string[]): number {
    const name = thing.text.toLowerCase();
    const all = `${name} ${thing.kind.toLowerCase()} ${thing.words ?? ""}`;
    if (!words.every((w) => all.includes(w))) return 0;
    return name.startsWith(words[0] ?? "") ? 3 : name.includes(words[0] ?? "") ? 2 : 1;
  }

  const found = $derived.by(() => {
    const words = typed.toLowerCase().split(/\s+/).filter(Boolean);
    const fits = things.map((thing) => ({ thing, rank: rank(thing, words) })).filter((x) => x.rank > 0);
    return [
      ...fits
        .sort((a, b) => b.rank - a.rank)
        .slice(0, 20)
        .map((x) => x.thing),
      ...documents,
    ];
  });

  $effect(() => {
    if (!place.database || databases || !may("read")) return;
    const stop = new AbortController();
    get<{ Results: { SubscriptionName: string }[] }>(of(place.database, "subscriptions"), { signal: stop.signal }).then(
      ({ Results }) => (subscriptions = Results.map((s) => s.SubscriptionName)),
      () => {}, // the rest of the search still works
    );
    return () => stop.abort();
  });

  $effect(() => {
    const start = typed.trim();
    chosen = 0;
    if (!start || !place.database || databases || !may("read")) {
      documents = [];
      return;
    }
    const stop = new AbortController();
    const timer = setTimeout(async () => {
      try {
        const query = { startsWith: start, pageSize: DOCUMENTS, metadataOnly: true };
        const { Results } = await get(of(place.database, "docs"), { query, signal: stop.signal });
        documents = Results.map((d: any) => ({
          kind: "Document",
          text: d["@metadata"]["@id"],
          to: link("document", { id: d["@metadata"]["@id"] }),
        }));
      } catch (e) {
        if (!isAborted(e)) documents = []; // the rest of the search still works
      }
    }, WAIT_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  });

  function take(one: Found | undefined) {
    if (!one) return;
    close();
    go(one.to);
  }

  function press(event: KeyboardEvent) {
    if (event.key === "ArrowDown") chosen = Math.min(chosen + 1, found.length - 1);
    else if (event.key === "ArrowUp") chosen = Math.max(chosen - 1, 0);
    else if (event.key === "Enter") take(found[chosen]);
    else return;
    event.preventDefault();
    document.getElementById(`found-${chosen}`)?.scrollIntoView({ block: "nearest" });
  }
</script>

<dialog
  use:modal
  aria-label="Search"
  oncancel={(event) => (event.preventDefault(), close())}
  onclick={(event) => event.target === event.currentTarget && close()}
>
  <input
    type="text"
    role="combobox"
    aria-expanded="true"
    aria-controls="found"
    aria-activedescendant={found.length ? `found-${chosen}` : undefined}
    aria-label="Search"
    placeholder={databases
      ? "Search databases"
      : place.database
        ? "Search views, databases, collections, indexes, subscriptions, IDs"
        : "Search views and databases"}
    bind:value={typed}
    onkeydown={press}
  />
  <ul id="found" role="listbox" aria-label="Results">
    {#each found as one, i (one.kind + one.to)}
      <!--
        svelte-ignore a11y_click_events_have_key_events (the input above handles the keyboard)
      -->
      <li id="found-{i}" role="option" aria-selected={i === chosen} onclick={() => take(one)} onpointermove={() => (chosen = i)}>
        <span>{one.text}</span><span class="soft small">{one.kind}</span>
      </li>
    {:else}
      <li class="soft none" role="option" aria-selected="false" aria-disabled="true">No matches.</li>
    {/each}
  </ul>
</dialog>

<style>
  dialog {
    width: 560px;
    max-width: calc(100vw - 32px);
    margin-top: 12vh;
    padding: 0;
    border: 1px solid var(--line);
    border-radius: 10px;
    background: var(--raised);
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
    border-bottom: 1px solid var(--line);
    outline: none;
    background: none;
    font-size: 15px;
  }
  input::placeholder {
    color: var(--soft);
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
    background: var(--chosen);
  }
  .none {
    cursor: default;
  }
</style>
