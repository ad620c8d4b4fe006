<!-- A dialog for choosing the columns of the document table and their order. -->
<script lang="ts">
  import ArrowUp from "@lucide/svelte/icons/arrow-up";

  import type { Column } from "../../components/Grid.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import { get, of } from "../../lib/api";
  import { place } from "../../lib/router.svelte";
  import { column, FIELDS_MAX, isField, own } from "./table";

  let {
    collection,
    columns,
    available,
    choose,
    close,
  }: {
    collection: string;
    columns: Column[];
    available: string[]; // field paths
    choose: (columns: Column[] | null) => void; // null restores the default columns
    close: () => void;
  } = $props();

  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let list = $state([
    ...columns.map((c) => ({ ...c, shown: true })),
    ...[...available, ...Object.keys(own)]
      .filter((path) => !columns.some((c) => c.key === path))
      .map((path) => ({ ...column(path), shown: false })),
  ]);
  let path = $state("");
  let search = $state("");
  let known = $state.raw<string[]>([]); // paths to suggest, including nested fields

  $effect(() => {
    const stop = new AbortController();
    get<{ Fields: { Name: string }[] }>(of(place.database, "studio/collections/fields"), {
      query: { collection },
      signal: stop.signal,
    }).then(
      ({ Fields }) => {
        known = Fields.map((f) => f.Name).filter((name) => !name.includes("[]"));
        const listed = new Set(list.map((c) => c.key));
        list.push(...known.filter((name) => !listed.has(name)).map((name) => ({ ...column(name), shown: false })));
      },
      () => {}, // the user can still type a path
    );
    return () => stop.abort();
  });

  const chosen = $derived(list.filter((c) => c.shown));
  const matching = $derived(list.filter((c) => c.title.toLowerCase().includes(search.trim().toLowerCase())));

  const fields = $derived(chosen.filter((c) => isField(c.key)).length);
  const isValid = $derived(chosen.length > 0 && fields <= FIELDS_MAX);

  function add() {
    const key = path.trim();
    if (!key) return;
    const known = list.find((c) => c.key === key);
    if (known) known.shown = true;
    else list.splice(chosen.length, 0, { ...column(key), shown: true });
    path = search = "";
  }

  function submit() {
    if (path.trim()) return add(); // Enter was pressed in the path input
    if (!isValid) return;
    choose(chosen.map(({ shown: _, ...c }) => c));
    close();
  }
</script>

<Dialog title="Columns" {close} {submit}>
  <div class="path">
    <input class="input" type="search" aria-label="Filter columns" placeholder="Filter columns" bind:value={search} />
    <button type="button" class="button" onclick={() => matching.forEach((c) => (c.shown = true))}>Show all</button>
    <button type="button" class="button" onclick={() => matching.forEach((c) => (c.shown = c.key === "@id"))}>Hide all</button>
  </div>
  <ul>
    {#each matching as c, i (c.key)}
      <li>
        <label class="check"><input type="checkbox" bind:checked={c.shown} /> {c.title}</label>
        {#if i > 0 && matching.length === list.length}
          <button
            type="button"
            class="button bare icon"
            aria-label="Move {c.title} up"
            onclick={() => list.splice(i - 1, 2, c, list[i - 1]!)}
          >
            <ArrowUp size={14} />
          </button>
        {/if}
      </li>
    {:else}
      <li class="soft">No columns match.</li>
    {/each}
  </ul>
  {#if fields > FIELDS_MAX}<p class="bad" role="alert">A table can show up to {FIELDS_MAX} fields. You have selected {fields}.</p>{/if}
  <label class="field">
    <span>Add a field</span>
    <span class="path">
      <input class="input" bind:value={path} placeholder="Address.City" list="fields" autocomplete="off" spellcheck="false" />
      <button type="button" class="button" disabled={!path.trim()} onclick={add}>Add</button>
    </span>
  </label>
  <datalist id="fields">
    {#each known as name (name)}<option value={name}></option>{/each}
  </datalist>
  {#snippet actions()}
    <button type="button" class="button" onclick={() => (choose(null), close())}>Reset</button>
    <button type="submit" class="button main" disabled={!isValid}>Apply</button>
  {/snippet}
</Dialog>

<style>
  ul {
    height: 42vh;
    margin: 0;
    padding: 0;
    overflow: auto;
    list-style: none;
  }
  li {
    display: flex;
    align-items: center;
    justify-content: space-between;
    min-height: 30px;
    overflow-wrap: anywhere;
  }
  .path {
    display: flex;
    gap: 8px;
  }
  .path .input {
    flex: 1;
    width: 0;
    font-weight: 400;
  }
</style>
