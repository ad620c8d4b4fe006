<!--
  The fields of one collection with their types, frequency and examples. Each field, type and
  example is a link to the documents that have it.
-->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { isQueryable } from "../../editor/rql-names";
  import { isAborted } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { displayValue } from "../../lib/json";
  import { link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { serializeFilter, type Condition } from "../documents/filter";
  import { isTruncated, isMixed, loadSchema, typeQuery, type SchemaField, type Schema } from "./schema";

  let { collection }: { collection: string } = $props();

  const LARGE_SAMPLE = 10_000; // the maximum number of documents that the server examines
  const EXAMPLE_LENGTH_MAX = 36; // in characters
  // How many fields are listed until the user asks for all. A collection can have thousands of
  // fields if its objects use data, such as dates, as property names.
  const INITIAL_ROWS = 200;

  const db = currentRoute.database;
  let schema = $state.raw<Schema | null>(null);
  let failure = $state<unknown>(null);
  let attempt = $state(0); // incremented to load the schema again after a failure
  let rowLimit = $state(INITIAL_ROWS);

  const useLargeSample = $derived(currentRoute.query.large !== undefined);
  const search = $derived(currentRoute.query.field ?? "");
  const onlyMixed = $derived(currentRoute.query.mixed !== undefined);

  $effect(() => {
    void attempt;
    const controller = new AbortController();
    loadSchema(db, collection, useLargeSample ? LARGE_SAMPLE : undefined, controller.signal).then(
      (loaded) => ([schema, failure] = [loaded, null]),
      (e) => isAborted(e) || (failure = e),
    );
    return () => controller.abort();
  });

  // The fields that have more than one type.
  const mixed = $derived(schema?.fields.filter(isMixed) ?? []);
  const visibleFields = $derived(
    (onlyMixed ? mixed : (schema?.fields ?? [])).filter((f) => f.Path.toLowerCase().includes(search.toLowerCase())),
  );

  // formatPercent never rounds to 0% or 100%, because users of this view look for rare exceptions.
  function formatPercent(part: number, total: number): string {
    const n = (100 * part) / total;
    return n < 1 ? "<1%" : n > 99 && n < 100 ? ">99%" : `${Math.round(n)}%`;
  }

  // filterLink returns the URL of the documents that meet condition, or undefined if a query cannot
  // refer to the field.
  const filterLink = (condition: Condition) =>
    isQueryable(condition.path) ? link("documents", { collection, filter: serializeFilter([condition]) }) : undefined;

  // exampleLink returns the URL of the documents in which a field has the example value. For a
  // truncated string, it drops the final "…" and matches the rest as a prefix.
  const exampleLink = ({ Path: path }: SchemaField, value: string) =>
    filterLink(
      isTruncated(value)
        ? { path, operator: "starts", value: JSON.stringify(displayValue(value).slice(0, -1)) }
        : { path, operator: "=", value },
    );
</script>

<div class="view">
  <div class="toolbar">
    <a class="button" href={link("documents", { collection })}>View documents</a>
    <input
      class="input"
      type="search"
      aria-label="Filter fields"
      placeholder="Filter fields"
      bind:value={() => search, (field) => setQuery({ field })}
    />
    {#if mixed.length > 0 || onlyMixed}
      <label class="checkbox-label">
        <input type="checkbox" bind:checked={() => onlyMixed, (mixed) => setQuery({ mixed })} />
        Only mixed types ({formatCount(mixed.length)})
      </label>
    {/if}
    {#if schema && schema.Documents > 0}
      <span class="ml-auto muted" role="status">
        {#if schema.Sampled < schema.Documents}
          Based on a sample of {formatCount(schema.Sampled)} of {pluralize(schema.Documents, "document")}
        {:else}
          Based on {schema.Sampled > 1 ? "all" : ""} {pluralize(schema.Sampled, "document")}
        {/if}
      </span>
      {#if schema.Sampled < schema.Documents && !useLargeSample}
        <button class="button" onclick={() => setQuery({ large: true })}>Sample more</button>
      {/if}
    {/if}
  </div>
  {#if failure}<ErrorMessage error={failure} retry={() => attempt++} />{/if}
  {#if schema}
    {const total = $derived(schema.Sampled)}
    <div class="body no-padding">
      {#if schema.Truncated}<p class="warning">Some documents are too large or too deeply nested to be described completely.</p>{/if}
      {#if visibleFields.length === 0}
        <p class="muted">
          {total === 0 ? `No documents in ${collection}.` : schema.fields.length ? "No fields match." : "These documents have no fields."}
        </p>
      {:else}
        <table class="data-table" aria-label="Fields of {collection}">
          <thead><tr><th>Field</th><th>Types</th><th>Present in</th><th>Examples</th></tr></thead>
          <tbody>
            {#each visibleFields.slice(0, rowLimit) as field (field.Path)}
              {const { Path: path, Count: presentIn } = $derived(field)}
              {const types = $derived(Object.entries(field.Types).sort((a, b) => b[1] - a[1]))}
              <tr class={{ mixed: isMixed(field) }}>
                <td>
                  <div class="list">
                    <a class="mono" href={filterLink({ path, operator: "exists", value: "" })}>{path}</a>
                    {#if isMixed(field)}<b class="warning small">Mixed types</b>{/if}
                  </div>
                </td>
                <td>
                  <div class="list">
                    {#each types as [type, n] (type)}
                      <a class="tag" href={link("query", typeQuery(collection, path, type))} title={pluralize(n, "document")}>
                        {type}{types.length > 1 ? ` ${formatPercent(n, presentIn)}` : ""}
                      </a>
                    {/each}
                  </div>
                </td>
                <td>
                  <div class="list presence" title={pluralize(presentIn, "document")}>
                    <span class="meter"><i style:width="{(100 * presentIn) / total}%"></i></span>
                    {formatPercent(presentIn, total)}
                    <!--
                      There is no link for array items: an empty array has no items, but a query
                      still treats its field as existing.
                    -->
                    {#if presentIn < total && !path.includes("[]")}
                      <a class="small" href={filterLink({ path, operator: "missing", value: "" })}>
                        missing in {formatCount(total - presentIn)}
                      </a>
                    {/if}
                  </div>
                </td>
                <td>
                  <div class="list">
                    {#each field.samples as sample (sample)}
                      <a class="mono" href={exampleLink(field, sample)}>
                        {sample.length > EXAMPLE_LENGTH_MAX ? `${sample.slice(0, EXAMPLE_LENGTH_MAX)}…` : sample}
                      </a>
                    {/each}
                  </div>
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
        {#if visibleFields.length > rowLimit}
          <p><button class="button" onclick={() => (rowLimit = Infinity)}>Show all {pluralize(visibleFields.length, "field")}</button></p>
        {/if}
      {/if}
    </div>
  {/if}
</div>

<style>
  .body {
    container-type: inline-size;
    background: var(--surface);
  }
  p {
    padding: 16px;
  }
  table.data-table td {
    padding-block: 4px;
  }
  .mixed {
    background: var(--warning-bg);
  }
  .list {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 2px 12px;
    overflow-wrap: anywhere;
  }
  .list a {
    min-width: 24px;
    line-height: 24px;
  }
  td:first-child {
    width: 26%;
  }
  .list .tag {
    padding-block: 0;
    color: var(--text);
  }
  .presence {
    flex-wrap: nowrap;
    column-gap: 8px;
    white-space: nowrap;
  }
  .meter {
    flex: none;
    width: 48px;
    border-radius: 2px;
    background: var(--border);
  }
  .meter i {
    display: block;
    height: 8px;
    border-radius: 2px;
    background: var(--accent);
  }
  @container (max-width: 640px) {
    thead {
      display: none;
    }
    tr {
      display: flex;
      flex-wrap: wrap;
      justify-content: space-between;
      padding: 6px 0;
      border-bottom: 1px solid var(--border);
    }
    table.data-table td {
      padding-block: 1px;
      border: 0;
    }
    td:first-child,
    td:last-child {
      width: 100%;
    }
    td:first-child {
      font-weight: 600;
    }
  }
</style>
