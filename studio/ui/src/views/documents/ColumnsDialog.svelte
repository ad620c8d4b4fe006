<!-- A dialog for choosing the columns of the document table and their order. -->
<script lang="ts">
  import ArrowUp from "@lucide/svelte/icons/arrow-up";

  import type { Column } from "../../components/Grid.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import { get, databasePath } from "../../lib/api";
  import { currentRoute } from "../../lib/router.svelte";
  import { createColumn, FIELDS_MAX, isField, BUILT_IN_COLUMNS } from "./table";

  let {
    collection,
    columns,
    available,
    onApply,
    close,
  }: {
    collection: string;
    columns: Column[]; // the columns that the table shows now
    available: string[]; // the paths of the fields that the table has seen
    onApply: (columns: Column[] | null) => void; // null restores the default columns
    close: () => void;
  } = $props();

  // All columns that the dialog lists, in order. The visible columns come first.
  //
  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let choices = $state([
    ...columns.map((c) => ({ ...c, shown: true })),
    ...[...available, ...Object.keys(BUILT_IN_COLUMNS)]
      .filter((path) => !columns.some((c) => c.key === path))
      .map((path) => ({ ...createColumn(path), shown: false })),
  ]);
  let path = $state(""); // the text of the "Add a field" input
  let search = $state(""); // the text of the "Filter columns" input
  let suggestions = $state.raw<string[]>([]); // paths to suggest, including nested fields

  $effect(() => {
    const controller = new AbortController();
    get<{ Fields: { Name: string }[] }>(databasePath(currentRoute.database, "studio/collections/fields"), {
      query: { collection },
      signal: controller.signal,
    }).then(
      ({ Fields }) => {
        suggestions = Fields.map((f) => f.Name).filter((name) => !name.includes("[]"));
        const listed = new Set(choices.map((c) => c.key));
        choices.push(...suggestions.filter((name) => !listed.has(name)).map((name) => ({ ...createColumn(name), shown: false })));
      },
      () => {}, // the user can still type a path
    );
    return () => controller.abort();
  });

  const selected = $derived(choices.filter((c) => c.shown));
  const matching = $derived(choices.filter((c) => c.title.toLowerCase().includes(search.trim().toLowerCase())));

  const fieldCount = $derived(selected.filter((c) => isField(c.key)).length);
  const isValid = $derived(selected.length > 0 && fieldCount <= FIELDS_MAX);

  // add shows the column whose path the user has typed, and lists it if it is not listed yet.
  function add() {
    const key = path.trim();
    if (!key) return;
    const existing = choices.find((c) => c.key === key);
    if (existing) existing.shown = true;
    else choices.splice(selected.length, 0, { ...createColumn(key), shown: true });
    path = search = "";
  }

  function submit() {
    if (path.trim()) return add(); // Enter was pressed in the path input
    if (!isValid) return;
    onApply(selected.map(({ shown: _, ...c }) => c));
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
        <label class="checkbox-label"><input type="checkbox" bind:checked={c.shown} /> {c.title}</label>
        {#if i > 0 && matching.length === choices.length}
          <button
            type="button"
            class="button ghost icon"
            aria-label="Move {c.title} up"
            onclick={() => choices.splice(i - 1, 2, c, choices[i - 1]!)}
          >
            <ArrowUp size={14} />
          </button>
        {/if}
      </li>
    {:else}
      <li class="muted">No columns match.</li>
    {/each}
  </ul>
  {#if fieldCount > FIELDS_MAX}<p class="error" role="alert">
      A table can show up to {FIELDS_MAX} fields. You have selected {fieldCount}.
    </p>{/if}
  <label class="field">
    <span>Add a field</span>
    <span class="path">
      <input class="input" bind:value={path} placeholder="Address.City" list="fields" autocomplete="off" spellcheck="false" />
      <button type="button" class="button" disabled={!path.trim()} onclick={add}>Add</button>
    </span>
  </label>
  <datalist id="fields">
    {#each suggestions as name (name)}<option value={name}></option>{/each}
  </datalist>
  {#snippet actions()}
    <button type="button" class="button" onclick={() => (onApply(null), close())}>Reset</button>
    <button type="submit" class="button primary" disabled={!isValid}>Apply</button>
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
