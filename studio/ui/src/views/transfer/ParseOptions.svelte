<!--
  Options for any file but a dump: where the documents go, and how the file is parsed. An unset
  option shows the value that the server detected.
-->
<script lang="ts">
  import type { ImportOptions, DryRun } from "./import";

  let { options = $bindable(), report, isCsv }: { options: ImportOptions; report?: DryRun; isCsv: boolean } = $props();

  // Each table maps the values of an option to their titles. An origin is the database system that
  // wrote the file. The option "from" sets it, and the report has it as Origin.
  const ORIGINS = {
    json: "Plain JSON",
    mongodb: "MongoDB",
    couchdb: "CouchDB",
    dynamodb: "DynamoDB",
    elasticsearch: "Elasticsearch",
    postgresql: "PostgreSQL",
    "postgresql-copy": "PostgreSQL COPY",
  };
  const CSV_ORIGINS = { postgresql: "PostgreSQL" };
  const ENCODINGS = {
    "utf-8": "UTF-8",
    "utf-16": "UTF-16",
    "windows-1252": "Windows-1252",
    "windows-1250": "Windows-1250",
    "windows-1251": "Windows-1251",
    "iso-8859-2": "ISO 8859-2",
    macintosh: "Mac Roman",
    shift_jis: "Shift JIS",
    gbk: "GBK",
    big5: "Big5",
    "euc-kr": "EUC-KR",
  };
  const DELIMITERS = { ",": "Comma", ";": "Semicolon", "\t": "Tab", "|": "Vertical bar", " ": "Space" };
  const DECIMALS = { ",": "Comma", ".": "Point" };
  const DATE_ORDERS = { dmy: "Day first", mdy: "Month first" };

  const detected = $derived(report?.Table); // how the server read a CSV file
  const isWorkbook = $derived(report?.Format === "xlsx");
  const isBson = $derived(report?.Format === "bson");
  const sheets = $derived(Object.fromEntries((detected?.Sheets ?? []).map((name) => [name, name])));
  const fields = $derived(Object.keys(report?.Preview?.[0] ?? {}).filter((name) => name !== "@metadata"));
  const headerPlaceholder = $derived(detected ? `${detected.HeaderLine > 0 ? detected.HeaderLine : "none"} (auto)` : "Automatic");
</script>

{#snippet choice(
  label: string,
  name: "from" | "encoding" | "delimiter" | "decimal" | "dateOrder" | "sheet",
  titles: Record<string, string>,
  detectedValue = "",
)}
  <label class="field">
    <span>{label}</span>
    <select class="input" bind:value={options[name]} onchange={() => name === "sheet" && (options.columns = [])}>
      <option value="">{detectedValue && !options[name] ? `${titles[detectedValue] ?? detectedValue} (auto)` : "Automatic"}</option>
      {#each Object.entries(titles) as [value, title] (value)}<option {value}>{title}</option>{/each}
    </select>
  </label>
{/snippet}

<div class="fields">
  <label class="field">
    <span>Collection</span>
    <input class="input" bind:value={options.collection} placeholder="Products" />
    <small class="muted">for documents without a collection</small>
  </label>
  <div class="field">
    <label class="field">
      <span>ID field</span>
      <input class="input" bind:value={options.id} list="import-fields" placeholder="none" />
    </label>
    <datalist id="import-fields">
      {#each fields as name (name)}<option value={name}></option>{/each}
    </datalist>
    <small class="muted">
      {#if report?.SuggestedID && !options.id}
        <button class="link" onclick={() => ([options.id, options.idPrefix] = [report.SuggestedID!, report.SuggestedIDPrefix ?? ""])}>
          Use {report.SuggestedID} as the ID
        </button>
      {:else}
        for documents without an ID
      {/if}
    </small>
  </div>
  <label class="field">
    <span>ID prefix</span>
    <input class="input" bind:value={options.idPrefix} placeholder="automatic" />
    <small class="muted">such as products/</small>
  </label>
</div>
<div class="fields narrow">
  {#if isCsv || isWorkbook}
    {#if isWorkbook}
      {@render choice("Sheet", "sheet", sheets, detected?.Sheet)}
    {:else}
      {@render choice("Delimiter", "delimiter", DELIMITERS, detected?.Delimiter)}
    {/if}
    {@render choice("Decimal separator", "decimal", DECIMALS, detected?.Decimal)}
    {@render choice("Date order", "dateOrder", DATE_ORDERS, detected?.DateOrder)}
    <label class="field">
      <span>Header line</span>
      <input class="input" bind:value={options.header} placeholder={headerPlaceholder} title="A line number, or none" />
    </label>
    <label class="field">
      <span>Null marker</span>
      <input class="input" bind:value={options.null} placeholder="such as NULL" />
    </label>
  {:else}
    <label class="field">
      <span>Path to the documents</span>
      <input class="input" bind:value={options.path} placeholder={isBson ? "database in an archive" : "such as hits.hits"} />
    </label>
    {#if report?.Origin === "dynamodb" || report?.Origin === "postgresql" || options.key}
      <label class="field">
        <span>Key</span>
        <input class="input" bind:value={options.key} placeholder="such as pk, sk" />
      </label>
    {/if}
  {/if}
  {#if !isWorkbook && !isBson}
    {@render choice("Source format", "from", isCsv ? CSV_ORIGINS : ORIGINS, report?.Origin)}
    {@render choice("Encoding", "encoding", ENCODINGS, detected?.Encoding)}
  {/if}
</div>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(200px, 100%), 1fr));
    gap: 12px 16px;
    align-items: start;
  }
  .narrow {
    grid-template-columns: repeat(auto-fill, minmax(160px, 1fr));
  }
  .input {
    width: 100%;
    min-width: 0;
  }
  .link {
    min-height: 24px;
  }
</style>
