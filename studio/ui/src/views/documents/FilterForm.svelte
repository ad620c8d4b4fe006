<!-- A form that adds a filter condition to the document table. -->
<script lang="ts">
  import { isQueryable, joinPath } from "../../editor/rql-names";
  import { displayValue } from "../../lib/json";
  import { currentRoute } from "../../lib/router.svelte";
  import { isTruncated, hasOnlyType, loadSchema, type SchemaField } from "../schema/schema";
  import { METADATA_COLUMNS, operators, conditionFromInput, type Condition } from "./filter";

  let {
    collection,
    available,
    add,
    close,
  }: {
    collection: string;
    available: string[]; // the field paths that the table has seen
    add: (condition: Condition) => void;
    close: () => void;
  } = $props();

  let fields = $state.raw<SchemaField[]>([]);
  let name = $state(""); // the field as the user typed it
  let operator = $state<Condition["operator"]>("=");
  let value = $state("");
  let fieldInput: HTMLInputElement;

  // The collection's schema supplies the suggested fields and their types. There is none for the
  // table of all documents or if loading fails, but the user can still type a field.
  //
  // svelte-ignore state_referenced_locally (the table is recreated for another collection)
  const schemaLoaded = (collection ? loadSchema(currentRoute.database, collection) : Promise.reject()).then(
    (schema) => (fields = schema.fields),
    () => {},
  );
  $effect(() => fieldInput.focus());

  // The field paths to suggest. Fields that hold only objects are omitted from the schema's list.
  const paths = $derived([...new Set([...fields.filter((f) => !hasOnlyType(f, "object")).map((f) => f.Path), ...available])]);
  // The metadata columns to suggest, as pairs of key and title. A column is omitted if a field has
  // the same name as its title, and Collection is offered only in the table of all documents.
  const metadataColumns = $derived(
    [...METADATA_COLUMNS].filter(([key, title]) => !paths.includes(title) && (key !== "@collection" || !collection)),
  );

  // path is the field path or metadata key that `name` refers to, or `name` itself if nothing
  // matches. The user can type a name as the column header shows it. The match ignores case if no
  // field matches exactly.
  const path = $derived.by(() => {
    const text = name.trim();
    const candidates = [...metadataColumns, ...[...paths, ...fields.map((f) => f.Path)].map((p) => [p, p])];
    const find = (equals: (a: string, b: string) => boolean) =>
      candidates.find(([, title]) => equals(title!, text) || equals(title!, joinPath(text)));
    return (find((a, b) => a === b) ?? find((a, b) => a.toLowerCase() === b.toLowerCase()))?.[0] ?? text;
  });
  // The schema's description of the field. For an array, it is the description of the items,
  // because a condition on an array applies to its items.
  const field = $derived(fields.find((f) => f.Path === `${path}[]`) ?? fields.find((f) => f.Path === path));

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    await schemaLoaded; // the type of the field determines how the value is parsed
    if (!isQueryable(path)) return;
    add(conditionFromInput(path, operator, value, field));
    [name, value] = ["", ""];
    fieldInput?.focus();
  }
</script>

<!--
  svelte-ignore a11y_no_noninteractive_element_interactions (handles Escape for all of its inputs)
-->
<form class="toolbar" aria-label="Filter" onsubmit={submit} onkeydown={(event) => event.key === "Escape" && close()}>
  <input
    class="input"
    aria-label="Field"
    placeholder="Field"
    list="filter-fields"
    autocomplete="off"
    spellcheck="false"
    bind:this={fieldInput}
    bind:value={name}
  />
  <select class="input" aria-label="Operator" bind:value={operator}>
    {#each Object.entries(operators) as [key, { title }] (key)}<option value={key}>{title}</option>{/each}
  </select>
  {#if operators[operator].operand !== "nothing"}
    <input
      class="input"
      aria-label="Value"
      placeholder={path === "@last-modified" ? "YYYY-MM-DD hh:mm, in UTC" : "Value"}
      list="filter-values"
      autocomplete="off"
      spellcheck="false"
      bind:value
    />
  {/if}
  <button class="button" disabled={!isQueryable(path)}>Apply filter</button>
  <datalist id="filter-fields">
    {#each [...metadataColumns.map(([, title]) => title), ...paths] as option (option)}<option value={option}></option>{/each}
  </datalist>
  <datalist id="filter-values">
    {#each field?.samples.filter((sample) => !isTruncated(sample)) ?? [] as sample (sample)}<option value={displayValue(sample)}
      ></option>{/each}
  </datalist>
</form>

<style>
  input {
    flex: 1 1 150px;
    max-width: 260px;
  }
</style>
