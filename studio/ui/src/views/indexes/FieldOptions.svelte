<!-- Edits the indexing options of individual fields. -->
<script lang="ts">
  import Trash from "@lucide/svelte/icons/trash-2";

  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { get, databasePath } from "../../lib/api";
  import { currentRoute } from "../../lib/router.svelte";

  type Options = Record<string, any>;
  let { fields = $bindable() }: { fields: Record<string, Options | null> } = $props();

  let name = $state(""); // the text of the input that adds a field
  let customAnalyzers = $state.raw<string[]>(); // the names of the custom analyzers

  const id = $props.id();
  const BUILT_IN_ANALYZERS = ["Standard", "Simple", "Stop", "Whitespace", "LowerCaseWhitespace", "Keyword", "LowerCaseKeyword", "NGram"];

  // loadAnalyzerNames loads the names of the custom analyzers, once. They are only offered for
  // completion in the Analyzer input, so a failure is ignored: the user can still type a name.
  const loadAnalyzerNames = async () =>
    (customAnalyzers ??= await get(databasePath(currentRoute.database, "analyzers")).then(
      ({ Analyzers }) => Analyzers.map((a: { Name: string }) => a.Name),
      () => undefined,
    ));

  // choices lists the options that are edited with a drop-down. key is the property in the options
  // of a field, and the first of the values is shown if that property is not set.
  const choices: { key: string; title: string; values: string[] }[] = [
    { key: "Indexing", title: "Indexing", values: ["Default", "Search", "Exact", "No"] },
    { key: "Storage", title: "Stored", values: ["No", "Yes"] },
    { key: "TermVector", title: "Term vector", values: ["No", "Yes", "WithPositions", "WithOffsets", "WithPositionsAndOffsets"] },
  ];

  const setOption = (field: string, key: string, value: unknown) => (fields = { ...fields, [field]: { ...fields[field], [key]: value } });

  function add() {
    if (name && !(name in fields)) fields = { ...fields, [name]: {} };
    name = "";
  }
</script>

<HorizontalScroll>
  <table class="data-table">
    <thead>
      <tr>
        <th>Field</th>{#each choices as c (c.key)}<th>{c.title}</th>{/each}<th>Analyzer</th><th>Suggestions</th>
        <th><span class="visually-hidden">Remove</span></th>
      </tr>
    </thead>
    <tbody>
      {#each Object.entries(fields) as [field, options] (field)}
        <tr>
          <td><b>{field}</b></td>
          {#each choices as c (c.key)}
            <td>
              <select
                class="input"
                aria-label="{c.title} of {field}"
                value={options?.[c.key] ?? c.values[0]}
                onchange={(e) => setOption(field, c.key, e.currentTarget.value)}
              >
                {#each c.values as v (v)}<option>{v}</option>{/each}
              </select>
            </td>
          {/each}
          <td>
            <input
              class="input"
              aria-label="Analyzer of {field}"
              list={id}
              onfocus={loadAnalyzerNames}
              value={options?.Analyzer ?? ""}
              onchange={(e) => setOption(field, "Analyzer", e.currentTarget.value || null)}
            />
          </td>
          <td>
            <input
              type="checkbox"
              aria-label="Suggestions for {field}"
              checked={options?.Suggestions ?? false}
              onchange={(e) => setOption(field, "Suggestions", e.currentTarget.checked)}
            />
          </td>
          <td>
            <button
              class="button ghost icon"
              aria-label="Remove the options of {field}"
              onclick={() => (fields = Object.fromEntries(Object.entries(fields).filter(([f]) => f !== field)))}
            >
              <Trash size={14} />
            </button>
          </td>
        </tr>
      {/each}
      <tr>
        <td colspan="7">
          <form onsubmit={(e) => (e.preventDefault(), add())}>
            <input class="input" placeholder="Field, or __all_fields" aria-label="New field" bind:value={name} />
            <button class="button" disabled={!name}>Add options</button>
          </form>
        </td>
      </tr>
    </tbody>
  </table>
</HorizontalScroll>
<datalist {id}>
  {#each [...(customAnalyzers ?? []), ...BUILT_IN_ANALYZERS.map((name) => `${name}Analyzer`)] as analyzer (analyzer)}<option
      value={analyzer}
    ></option>{/each}
</datalist>
