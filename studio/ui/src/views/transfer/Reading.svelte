<!-- Where the documents of a plain file go, and how it is read. What is not chosen shows what the server has detected. -->
<script lang="ts">
  import type { Choices, DryRun } from "./reading";

  let { choices = $bindable(), report, table }: { choices: Choices; report?: DryRun; table: boolean } = $props();

  const ORIGINS = { json: "Plain JSON", mongodb: "MongoDB", couchdb: "CouchDB", dynamodb: "DynamoDB", postgresql: "PostgreSQL" };
  const ENCODINGS = { "utf-8": "UTF-8", "utf-16": "UTF-16", "windows-1252": "Windows-1252" };
  const DELIMITERS = { ",": "Comma", ";": "Semicolon", "\t": "Tab", "|": "Vertical bar", " ": "Space" };
  const DECIMALS = { ",": "1.234,5", ".": "1,234.5" };
  const DATE_ORDERS = { dmy: "Day/month/year", mdy: "Month/day/year" };

  const found = $derived(report?.Table);
  const fields = $derived(Object.keys(report?.Preview?.[0] ?? {}).filter((name) => name !== "@metadata"));
  const header = $derived(!found ? "" : found.HeaderLine > 0 ? `: ${found.HeaderLine}` : ": none");
</script>

{#snippet choice(
  label: string,
  name: "from" | "encoding" | "delimiter" | "decimal" | "dateOrder",
  titles: Record<string, string>,
  now = "",
)}
  <label class="field">
    <span>{label}</span>
    <select class="input" bind:value={choices[name]}>
      <option value="">Automatic{now && !choices[name] ? `: ${titles[now] ?? now}` : ""}</option>
      {#each Object.entries(titles) as [value, title] (value)}<option {value}>{title}</option>{/each}
    </select>
  </label>
{/snippet}

<div class="fields">
  <label class="field">
    <span>Collection</span>
    <input class="input" bind:value={choices.collection} placeholder="Products" />
    <small class="soft">for documents without a collection</small>
  </label>
  <div class="field">
    <label class="field">
      <span>ID field</span>
      <input class="input" bind:value={choices.id} list="import-fields" placeholder="none" />
    </label>
    <datalist id="import-fields">
      {#each fields as name (name)}<option value={name}></option>{/each}
    </datalist>
    <small class="soft">
      {#if report?.SuggestedID && !choices.id}
        <button class="link" onclick={() => ([choices.id, choices.idPrefix] = [report.SuggestedID!, report.SuggestedIDPrefix ?? ""])}>
          Use {report.SuggestedID} as the ID
        </button>
      {:else}
        for documents without an ID
      {/if}
    </small>
  </div>
  <label class="field">
    <span>ID prefix</span>
    <input class="input" bind:value={choices.idPrefix} placeholder="automatic" />
    <small class="soft">such as products/</small>
  </label>
</div>
<div class="fields narrow">
  {#if table}
    {@render choice("Delimiter", "delimiter", DELIMITERS, found?.Delimiter)}
    {@render choice("Number format", "decimal", DECIMALS, found?.Decimal)}
    {@render choice("Date order", "dateOrder", DATE_ORDERS, found?.DateOrder)}
    <label class="field">
      <span>Header line</span>
      <input class="input" bind:value={choices.header} placeholder="Automatic{header}" title="A line number, or none" />
    </label>
    <label class="field">
      <span>Text for null</span>
      <input class="input" bind:value={choices.null} placeholder="such as NULL" />
    </label>
  {:else}
    {@render choice("Origin", "from", ORIGINS, report?.Origin)}
    <label class="field">
      <span>Path to the documents</span>
      <input class="input" bind:value={choices.path} placeholder="such as hits.hits" />
    </label>
    {#if report?.Origin === "dynamodb" || choices.key}
      <label class="field">
        <span>Key attributes</span>
        <input class="input" bind:value={choices.key} placeholder="such as pk, sk" />
      </label>
    {/if}
  {/if}
  {@render choice("Encoding", "encoding", ENCODINGS, found?.Encoding)}
</div>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(200px, 100%), 1fr));
    gap: 12px 16px;
    align-items: start;
  }
  .narrow {
    grid-template-columns: repeat(auto-fill, minmax(150px, 1fr));
  }
  .input {
    width: 100%;
    min-width: 0;
  }
  .link {
    min-height: 24px;
  }
</style>
