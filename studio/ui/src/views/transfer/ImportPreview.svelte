<!--
  The import preview: the columns of a CSV file with editable names and types, and the first
  documents as they would be stored.
-->
<script lang="ts">
  import { pluralize } from "../../lib/format";
  import type { ImportOptions, DryRun } from "./import";

  let { options = $bindable(), report }: { options: ImportOptions; report?: DryRun } = $props();

  const COLUMN_TYPES = ["text", "number", "boolean", "date", "json", "array", "mixed", "skip"];
  const FIELDS_MAX = 50; // the table of documents shows at most this many fields
  const CELL_LENGTH_MAX = 60;

  const documents = $derived(report?.Preview ?? []);
  const fields = $derived([...new Set(documents.flatMap(Object.keys))].filter((name) => name !== "@metadata"));
  const visibleFields = $derived(fields.slice(0, FIELDS_MAX));

  // An override is the field name or the type that the user has chosen for a CSV column. Where it
  // is "", the server chooses.
  const findOverride = (header: string) => options.columns.find((column) => column.header === header);
  function setOverride(header: string, change: { type?: string; name?: string }) {
    if (!findOverride(header)) options.columns.push({ header, type: "", name: "" });
    Object.assign(findOverride(header)!, change);
  }
  const truncate = (text = "") => (text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX - 1)}…` : text);
</script>

{#if report?.Columns?.length}
  <h2>Columns</h2>
  <div class="wide">
    <table class="data-table" aria-label="Columns">
      <thead><tr><th>Column</th><th>Field</th><th>Type</th><th>Samples</th></tr></thead>
      <tbody>
        {#each report.Columns as column (column.Header)}
          {const type = $derived(findOverride(column.Header)?.type ?? "")}
          <tr class={{ muted: column.Type === "skip" }}>
            <td>{truncate(column.Header)}</td>
            <td>
              <input
                class="input"
                aria-label="Name of {column.Header}"
                placeholder={column.Name}
                value={findOverride(column.Header)?.name ?? ""}
                oninput={(event) => setOverride(column.Header, { name: event.currentTarget.value })}
              />
            </td>
            <td>
              <select
                class="input"
                aria-label="Type of {column.Header}"
                value={type}
                onchange={(event) => setOverride(column.Header, { type: event.currentTarget.value })}
              >
                <option value="">{type ? "Automatic" : `${column.Type} (auto)`}</option>
                {#each COLUMN_TYPES as name (name)}<option>{name}</option>{/each}
              </select>
            </td>
            <td class="samples">
              <span class="mono small">{truncate(column.Samples?.join(" · "))}</span>
              <span class="muted small">
                {[column.Reason, column.Empty ? pluralize(column.Empty, "empty cell") : ""].filter(Boolean).join("; ")}
              </span>
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
{/if}
{#if documents.length}
  <h2>First documents</h2>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="wide" tabindex="0" role="group" aria-label="First documents">
    <table class="data-table" aria-label="First documents">
      <thead>
        <tr>
          <th>ID</th><th>Collection</th>
          {#each visibleFields as name (name)}<th>{truncate(name)}</th>{/each}
        </tr>
      </thead>
      <tbody>
        {#each documents as doc, i (i)}
          <tr>
            <td class="mono small">{doc["@metadata"]["@id"]}</td>
            <td>{doc["@metadata"]["@collection"] ?? "@empty"}</td>
            {#each visibleFields as name (name)}
              <td class={["mono small", { text: typeof doc[name] === "string" }]}>
                {Object.hasOwn(doc, name) ? truncate(JSON.stringify(doc[name])) : ""}
              </td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
  {#if fields.length > visibleFields.length}<p class="muted small">
      And {pluralize(fields.length - visibleFields.length, "more field")}.
    </p>{/if}
{/if}

<style>
  .wide {
    position: relative;
    overflow-x: auto;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    background: var(--surface);
    white-space: nowrap;
  }
  .input {
    width: 160px;
  }
  .samples {
    width: 100%;
    min-width: 220px;
    white-space: normal;
  }
  .samples span {
    display: block;
  }
  .text {
    color: var(--syntax-string);
  }
  @media (max-width: 480px) {
    .input {
      width: 120px;
    }
  }
</style>
