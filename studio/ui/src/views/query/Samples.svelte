<!-- Shown before the first query: sample queries that work on this database. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import { collectionNames } from "../documents/Collections.svelte";
  import EmptyDatabase from "../documents/EmptyDatabase.svelte";
  import { loadSchema } from "../schema/schema";
  import { buildSamples } from "./samples";

  let { onSelect }: { onSelect: (text: string) => void } = $props();

  // How many documents the server examines to find fields and example values.
  const SAMPLE_SIZE = 100;

  const db = currentRoute.database;
  let selected = $state(""); // the collection for which queries are shown

  const names = $derived(collectionNames().filter((name) => currentDatabase.collections[name]! > 0));
  // weight is the number of documents in a collection, but 0 for a system collection ("@…").
  const weight = (name: string) => (name[0] === "@" ? 0 : currentDatabase.collections[name]!);
  // Select the collection with the highest weight, but only while there is no valid selection. The
  // selection therefore stays when another collection becomes the largest.
  $effect(() => {
    if (!names.includes(selected)) selected = names.reduce((a, b) => (weight(b) > weight(a) ? b : a), names[0] ?? "");
  });
</script>

<div class="body no-padding">
  {#if selected}
    <section aria-label="Sample queries">
      <header>
        <h2>Sample queries</h2>
        <select class="input" aria-label="Collection" bind:value={selected}>
          {#each names as name (name)}<option>{name}</option>{/each}
        </select>
        <span class="muted">A query that filters, sorts or groups creates an auto-index if it needs one.</span>
      </header>
      {#await loadSchema(db, selected, SAMPLE_SIZE) then schema}
        <div class="samples">
          {#each buildSamples(schema) as { title, text } (title)}
            <button class="card" onclick={() => onSelect(text)}><b>{title}</b> <code>{text}</code></button>
          {/each}
        </div>
      {:catch e}
        <ErrorMessage error={e} />
      {/await}
    </section>
  {:else if currentDatabase.stats}
    <EmptyDatabase />
    <section>
      <p class="muted">Once it has documents, this page suggests queries for them. A query looks like this:</p>
      <pre class="card">{"from Orders\nwhere ShipTo.Country = 'France' and Freight > 100\norder by OrderedAt desc"}</pre>
    </section>
  {/if}
</div>

<style>
  section {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
    padding: 0 16px 16px;
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 6px 12px;
    padding-top: 14px;
  }
  select {
    max-width: 100%;
  }
  .samples {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(300px, 100%), 1fr));
    gap: 10px;
  }
  button {
    display: grid;
    align-content: start;
    gap: 4px;
    padding: 10px 14px;
    text-align: left;
    cursor: pointer;
  }
  button:hover {
    border-color: var(--accent);
  }
  b {
    color: var(--accent);
    font-weight: 550;
  }
  code {
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
</style>
