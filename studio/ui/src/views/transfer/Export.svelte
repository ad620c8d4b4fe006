<!--
  Exports all or part of the database to a file. The server streams the response, and the browser
  saves it as it arrives.
-->
<script lang="ts">
  import Download from "@lucide/svelte/icons/download";

  import Editor from "../../components/Editor.svelte";
  import Names, { list, listed } from "../../components/Names.svelte";
  import Operation from "../../components/Operation.svelte";
  import { address, get, of } from "../../lib/api";
  import { count } from "../../lib/format";
  import { done, finished, operations, problem } from "../../lib/notices.svelte";
  import { place, setQuery } from "../../lib/router.svelte";
  import { forSpreadsheet } from "../../lib/spreadsheet";
  import { current } from "../../lib/state.svelte";
  import { kinds } from "./transfer";

  const forms = [
    { name: "dump", title: "Full export (.ravendbdump)", ending: "ravendbdump" },
    { name: "lines", title: "Documents as JSON Lines", ending: "jsonl" },
    { name: "spreadsheet", title: "Documents as CSV for spreadsheets", ending: "csv" },
    { name: "csv", title: "Documents as exact CSV, to import again", ending: "csv" },
  ];

  const form = $derived(forms.find((f) => f.name === place.query.format) ?? forms[0]!);
  const chosenKinds = $derived(listed(place.query.kinds));
  const chosenCollections = $derived(listed(place.query.collections));
  let script = $state(place.query.script ?? "");
  let scripted = $state(place.query.script !== undefined);

  const collections = $derived(
    Object.entries(current.collections)
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([name, n]) => ({ name, title: `${name} (${count(n)})` })),
  );
  const shown = $derived(operations.list.filter((o) => o.database === place.database && o.Kind === "DatabaseExport").slice(0, 3));

  async function start() {
    const { database } = place;
    setQuery({ script });
    try {
      const { Id } = await get(of(database, "operations/next-operation-id"));
      const link = document.createElement("a");
      link.href = address(of(database, "smuggler/export"), {
        operationId: Id,
        ...(form.name === "spreadsheet" ? forSpreadsheet : { format: form.name }),
        collections: chosenCollections,
        operateOnTypes: form.name === "dump" ? chosenKinds.join(",") : "",
        options: scripted && script.trim() ? JSON.stringify({ TransformScript: script }) : "",
      }).href;
      link.download = `${database}.${form.ending}`;
      link.click();
      await finished(database, Id);
      done(`Export of ${database} completed.`);
    } catch (e) {
      problem(e, "Export");
    }
  }
</script>

<div class="view">
  <div class="bar">
    <button class="button main" onclick={start}><Download size={14} /> Export</button>
    <span class="soft">Exports the database as it is when you start.</span>
  </div>
  <div class="body">
    <div class="choices">
      <fieldset>
        <legend>Format</legend>
        {#each forms as f (f.name)}
          <label class="check">
            <input type="radio" name="form" checked={f === form} onchange={() => setQuery({ format: f.name })} />
            {f.title}
          </label>
        {/each}
      </fieldset>
      {#if form.name === "dump"}
        <Names title="Include" all="Everything" names={kinds} chosen={chosenKinds} choose={(names) => setQuery({ kinds: list(names) })} />
      {/if}
      <Names
        title="Collections"
        all="All collections"
        names={collections}
        chosen={chosenCollections}
        choose={(names) => setQuery({ collections: list(names) })}
      />
      <div class="script">
        <label class="check"><input type="checkbox" bind:checked={scripted} /> <b>Use transform script</b></label>
        {#if scripted}
          <p class="soft small">In the script, <code>this</code> is the document. <code>throw 'skip'</code> skips it.</p>
          <div class="editor">
            <Editor
              label="Script"
              language="javascript"
              bind:value={script}
              hint={"delete this.Password; if (this.Hidden) throw 'skip';"}
            />
          </div>
        {/if}
      </div>
    </div>
    {#if shown.length}
      <section aria-label="Exports" class="card">
        {#each shown as operation (operation.Id)}<Operation {operation} />{/each}
      </section>
    {/if}
  </div>
</div>

<style>
  .body {
    display: grid;
    grid-template-columns: minmax(0, 790px) minmax(240px, 340px);
    gap: 24px;
    align-content: start;
  }
  .choices {
    display: grid;
    gap: 22px;
    min-width: 0;
  }
  fieldset {
    display: grid;
    gap: 6px;
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0 0 6px;
    font-weight: 550;
  }
  .script {
    display: grid;
    gap: 6px;
  }
  .editor {
    height: 160px;
    border: 1px solid var(--line);
  }
  section {
    display: grid;
    gap: 14px;
    align-self: start;
  }
  @media (max-width: 1000px) {
    .body {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
