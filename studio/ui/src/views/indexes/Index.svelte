<!--
  The editor for an index definition: maps, reduce and options. Without a name in the URL, it
  creates a new index.
-->
<script lang="ts">
  import { untrack } from "svelte";
  import FlaskConical from "@lucide/svelte/icons/flask-conical";

  import Editor, { type ErrorMarker } from "../../components/Editor.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { ApiError, get, databasePath, put } from "../../lib/api";
  import { formatJson } from "../../lib/json";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { navigate, guardUnsaved, link, currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import FieldOptions from "./FieldOptions.svelte";
  import IndexOptions from "./IndexOptions.svelte";
  import IndexTabs from "./IndexTabs.svelte";
  import IndexTest, { type IndexingError } from "./IndexTest.svelte";
  import { isAutoIndex, type Definition } from "./indexes";

  // STARTER_MAPS holds the map that a new index starts with, in each language. The user can switch
  // the language only while this map is unedited, because switching replaces the map.
  const STARTER_MAPS = {
    javascript: "map('Orders', d => ({\n  Company: d.Company\n}))",
    csharp: "from d in docs.Orders\nselect new {\n  d.Company\n}",
  };
  const NEW_DEFINITION: Definition = { Name: "", Maps: [STARTER_MAPS.javascript], Reduce: null, Fields: {} };

  let definition = $state<Definition | null>(null);
  let savedJson = $state(""); // the definition as loaded, to detect changes
  let failure = $state<ApiError | null>(null); // the error of the last save or test
  let indexingErrors = $state.raw<IndexingError[]>([]); // the documents that failed in the last test
  let loadError = $state<unknown>(null);
  let busy = $state(false);

  const name = $derived(currentRoute.query.name ?? "");
  const isAuto = $derived(isAutoIndex(name));
  // The test panel is open while the URL has the parameter "test". IndexTest stores its selected
  // tab in that parameter; the initial value "new" names no tab.
  const testing = $derived(currentRoute.query.test !== undefined);

  $effect(() => {
    const requested = name;
    untrack(() => void load(requested));
  });

  async function load(requested: string) {
    failure = loadError = null;
    try {
      const loaded: Definition = requested
        ? (await get(databasePath(currentRoute.database, "indexes"), { query: { name: requested } })).Results[0]
        : structuredClone(NEW_DEFINITION);
      if (requested !== name) return; // the user has opened another index
      definition = { ...loaded, Fields: loaded.Fields ?? {} };
      savedJson = JSON.stringify(definition);
    } catch (e) {
      loadError = e;
    }
  }

  guardUnsaved(() => may("write") && definition !== null && !isAuto && savedJson !== JSON.stringify(definition));

  // detectLanguage chooses the syntax highlighting for a map or a reduce. Text that starts like a
  // LINQ query is C#. For a missing reduce, the markup passes "from", which selects C#.
  const detectLanguage = (text: string) => (/^\s*(from|docs|timeSeries|counters)\b/.test(text) ? "csharp" : "javascript");

  const POSITION_PATTERN = /line (\d+), column (\d+): ([^\n]*)/.source;
  const toMarker = (match: string[]): ErrorMarker => ({ line: Number(match[1]), column: Number(match[2]), message: match[3]! });

  // findMarkers returns the error markers for the editor of one map, or of the reduce. If the
  // server rejected the definition, the marker comes from its error, such as "map 2 of 3: line 1,
  // column 5: …"; prefixPattern must match the text before the position. Otherwise the markers come
  // from the last test's indexing errors for the given action, without duplicates.
  function findMarkers(prefixPattern: RegExp, action: string): ErrorMarker[] {
    const match = new RegExp(`${prefixPattern.source}: ${POSITION_PATTERN}`).exec(failure?.message ?? "");
    if (match) return [toMarker(match)];
    // An indexing error does not say which of several maps failed.
    if (action === "Map" && definition!.Maps.length > 1) return [];
    const positions = indexingErrors.filter((f) => f.Action === action).map((f) => new RegExp(`^${POSITION_PATTERN}`).exec(f.Error));
    return [...new Map(positions.filter((p) => p !== null).map((p) => [p[0], toMarker(p)])).values()];
  }

  async function save() {
    if (busy || !definition?.Name || !may("write")) return;
    busy = true;
    failure = null;
    const sentJson = JSON.stringify(definition); // the user may edit the definition during the request
    try {
      await put(databasePath(currentRoute.database, "indexes"), {
        body: { Indexes: [{ ...definition, Reduce: definition.Reduce?.trim() || null }] },
      });
      savedJson = sentJson;
      notifySuccess(`${definition.Name} saved.`, { text: "View progress", to: link("indexes") });
      if (definition.Name !== name) navigate(link("index", { name: definition.Name }));
    } catch (e) {
      failure = e as ApiError;
    }
    busy = false;
  }
</script>

<div class="view">
  <div class="toolbar">
    {#if name}<IndexTabs />{:else}<b>New index</b>{/if}
    {#if !isAuto}
      <button class="button ml-auto" aria-pressed={testing} onclick={() => setQuery({ test: testing ? null : "new" })}>
        <FlaskConical size={14} /> Test
      </button>
      {#if may("write")}<button
          class="button primary"
          disabled={busy || !definition?.Name || savedJson === JSON.stringify(definition)}
          onclick={save}
        >
          Save
        </button>{:else}<span class="tag" title="You can test changes, but not save them">Read-only</span>{/if}
    {/if}
  </div>
  {#if loadError}<ErrorMessage error={loadError} />{/if}
  {#if failure}<ErrorMessage error={failure} />{/if}
  {#if definition && isAuto}
    <p class="note muted">Queries created this auto-index. The server extends or removes it as queries change.</p>
    <div class="json-view">
      <Editor label="Definition as JSON" language="json" readonly value={formatJson(JSON.stringify(definition))} />
    </div>
  {:else if definition}
    <div class="body">
      {#if !name}
        <div class="new-index-fields">
          <label class="field name">
            <span>Name</span><input class="input" placeholder="Orders/ByCompany" bind:value={definition.Name} />
          </label>
          <label class="field">
            <span>Language</span>
            <select
              class="input"
              disabled={!Object.values(STARTER_MAPS).includes(definition.Maps.join())}
              title="You can write maps in either language"
              value={detectLanguage(definition.Maps[0] ?? "")}
              onchange={(e) => (definition!.Maps = [STARTER_MAPS[e.currentTarget.value as keyof typeof STARTER_MAPS]])}
            >
              <option value="javascript">JavaScript</option>
              <option value="csharp">C# (LINQ)</option>
            </select>
          </label>
        </div>
      {/if}
      {#each definition.Maps as map, i (i)}
        <section>
          <h2>{definition.Maps.length > 1 ? `Map ${i + 1}` : "Map"}</h2>
          <div class="code">
            <Editor
              label="Map {i + 1}"
              language={detectLanguage(map)}
              bind:value={definition.Maps[i]!}
              markers={findMarkers(new RegExp(`map ${i + 1} of \\d+`), "Map")}
              submit={save}
            />
          </div>
          {#if definition.Maps.length > 1}
            <button class="button ghost" onclick={() => definition!.Maps.splice(i, 1)}>Remove map</button>
          {/if}
        </section>
      {/each}
      <button class="button" onclick={() => definition!.Maps.push("")}>Add map</button>
      <section>
        <h2>Reduce</h2>
        <div class="code small-code">
          <Editor
            label="Reduce"
            language={detectLanguage(definition.Reduce ?? "from")}
            bind:value={() => definition!.Reduce ?? "", (v) => (definition!.Reduce = v)}
            markers={findMarkers(/reduce/, "Reduce")}
            submit={save}
            hint="No reduce: one index entry per document"
          />
        </div>
      </section>
      <section>
        <h2>Fields</h2>
        <FieldOptions bind:fields={definition.Fields!} />
      </section>
      <section>
        <h2>Options</h2>
        <IndexOptions bind:definition />
      </section>
    </div>
    {#if testing}
      <IndexTest
        {definition}
        onResult={(e, errors) => {
          failure = e;
          indexingErrors = errors;
        }}
      />
    {/if}
  {/if}
</div>

<style>
  section {
    margin: 14px 0;
  }
  h2 {
    margin-bottom: 6px;
  }
  .new-index-fields {
    display: flex;
    flex-wrap: wrap;
    gap: 12px;
  }
  .name {
    width: min(420px, 100%);
  }
  .note {
    padding: 10px 16px;
  }
  .json-view {
    flex: 1;
    min-height: 0;
  }
  .code {
    height: 200px;
    min-height: 60px;
    overflow: hidden;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    resize: vertical;
  }
  .small-code {
    height: 110px;
  }
</style>
