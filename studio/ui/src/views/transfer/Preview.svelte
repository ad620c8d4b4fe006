<!--
  The import preview: the columns of a CSV file with editable names and types, and the first
  documents as they would be stored.
-->
<script lang="ts">
  import { pluralize } from "../../lib/format";
  import type { ImportOptions, DryRun } from "./import";

  let { choices = $bindable(), report }: { choices: ImportOptions; report?: DryRun } = $props();

  const TYPES = ["text", "number", "boolean", "date", "json", "array", "mixed", "skip"];
  const FIELDS_MAX = 50;
  const CELL_MAX = 60;

  const documents = $derived(report?.Preview ?? []);
  const fields = $derived([...new Set(documents.flatMap(Object.keys))].filter((name) => name !== "@metadata"));
  const shown = $derived(fields.slice(0, FIELDS_MAX));

  const selected = (header: string) => choices.columns.find((c) => c.header === header);
  function choose(header: string, change: { type?: string; name?: string }) {
    if (!selected(header)) choices.columns.push({ header, type: "", name: "" });
    Object.assign(selected(header)!, change);
  }
  const short = (text = "") => (text.length > CELL_MAX ? `${text.slice(0, CELL_MAX - 1)}…` : text);
</script>

{#if report?.Columns?.length}
  <h2>Columns</h2>
  <div class="wide">
    <table class="plain" aria-label="Columns">
      <thead><tr><th>Column</th><th>Field</th><th>Type</th><th>Samples</th></tr></thead>
      <tbody>
        {#each report.Columns as c (c.Header)}
          {@const type = selected(c.Header)?.type ?? ""}
          <tr class:soft={c.Type === "skip"}>
            <td>{short(c.Header)}</td>
            <td>
              <input
                class="input"
                aria-label="Name of {c.Header}"
                placeholder={c.Name}
                value={selected(c.Header)?.name ?? ""}
                oninput={(event) => choose(c.Header, { name: event.currentTarget.value })}
              />
            </td>
            <td>
              <select
                class="input"
                aria-label="Type of {c.Header}"
                value={type}
                onchange={(event) => choose(c.Header, { type: event.currentTarget.value })}
              >
                <option value="">{type ? "Automatic" : `${c.Type} (auto)`}</option>
                {#each TYPES as name (name)}<option>{name}</option>{/each}
              </select>
            </td>
            <td class="samples">
              <span class="mono small">{short(c.Samples?.join(" · "))}</span>
              <span class="soft small">{[c.Reason, c.Empty ? pluralize(c.Empty, "empty cell") : ""].filter(Boolean).join("; ")}</span>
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
    <table class="plain" aria-label="First documents">
      <thead>
        <tr>
          <th>ID</th><th>Collection</th>
          {#each shown as name (name)}<th>{short(name)}</th>{/each}
        </tr>
      </thead>
      <tbody>
        {#each documents as doc, i (i)}
          <tr>
            <td class="mono small">{doc["@metadata"]["@id"]}</td>
            <td>{doc["@metadata"]["@collection"] ?? "@empty"}</td>
            {#each shown as name (name)}
              <td class="mono small" class:text={typeof doc[name] === "string"}>
                {Object.hasOwn(doc, name) ? short(JSON.stringify(doc[name])) : ""}
              </td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
  {#if fields.length > shown.length}<p class="soft small">And {pluralize(fields.length - shown.length, "more field")}.</p>{/if}
{/if}

<style>
  .wide {
    position: relative;
    overflow-x: auto;
    border: 1px solid var(--line);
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
    color: var(--string);
  }
  @media (max-width: 480px) {
    .input {
      width: 120px;
    }
  }
</style>
