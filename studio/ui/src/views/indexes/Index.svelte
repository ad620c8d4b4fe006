<!--
  The editor for an index definition: maps, reduce and options. Without a name in the URL, it
  creates a new index.
-->
<script lang="ts">
  import { untrack } from "svelte";
  import FlaskConical from "@lucide/svelte/icons/flask-conical";

  import Editor, { type Mark } from "../../components/Editor.svelte";
  import Problem from "../../components/Problem.svelte";
  import { ApiError, get, of, put } from "../../lib/api";
  import { format } from "../../lib/json";
  import { done } from "../../lib/notices.svelte";
  import { go, guard, link, place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Fields from "./Fields.svelte";
  import Options from "./Options.svelte";
  import Parts from "./Parts.svelte";
  import Test, { type Failed } from "./Test.svelte";
  import { isAutomatic, type Definition } from "./indexes";

  const BEGINNINGS = {
    javascript: "map('Orders', d => ({\n  Company: d.Company\n}))",
    csharp: "from d in docs.Orders\nselect new {\n  d.Company\n}",
  };
  const EMPTY: Definition = { Name: "", Maps: [BEGINNINGS.javascript], Reduce: null, Fields: {} };

  let definition = $state<Definition | null>(null);
  let before = $state(""); // the definition as loaded, to detect changes
  let failure = $state<ApiError | null>(null); // the error of the last save or test
  let failed = $state.raw<Failed[]>([]); // the documents that failed in the last test
  let missing = $state<unknown>(null);
  let busy = $state(false);

  const name = $derived(place.query.name ?? "");
  const automatic = $derived(isAutomatic(name));
  const testing = $derived(place.query.test !== undefined);

  $effect(() => {
    const wanted = name;
    untrack(() => void load(wanted));
  });

  async function load(wanted: string) {
    failure = missing = null;
    try {
      const read: Definition = wanted
        ? (await get(of(place.database, "indexes"), { query: { name: wanted } })).Results[0]
        : structuredClone(EMPTY);
      definition = { ...read, Fields: read.Fields ?? {} };
      before = JSON.stringify(definition);
    } catch (e) {
      missing = e;
    }
  }

  guard(() => may("write") && definition !== null && !automatic && before !== JSON.stringify(definition));

  const languageOf = (text: string) => (/^\s*(from|docs|timeSeries|counters)\b/.test(text) ? "csharp" : "javascript");

  const PLACE = /line (\d+), column (\d+): ([^\n]*)/.source;
  const markOf = (found: string[]): Mark => ({ line: Number(found[1]), column: Number(found[2]), message: found[3]! });

  // markersFor returns the markers for one part of the definition. They come from the server's
  // error ("map 2 of 3: line 1, column 5: …"), or else from the documents that failed in that step.
  function marksOf(part: RegExp, step: string): Mark[] {
    const found = new RegExp(`${part.source}: ${PLACE}`).exec(failure?.message ?? "");
    if (found) return [markOf(found)];
    // the error does not say which map failed
    if (step === "Map" && definition!.Maps.length > 1) return [];
    const places = failed.filter((f) => f.Action === step).map((f) => new RegExp(`^${PLACE}`).exec(f.Error));
    return [...new Map(places.filter((p) => p !== null).map((p) => [p[0], markOf(p)])).values()];
  }

  async function save() {
    if (busy || !definition?.Name || !may("write")) return;
    busy = true;
    failure = null;
    try {
      await put(of(place.database, "indexes"), { body: { Indexes: [{ ...definition, Reduce: definition.Reduce?.trim() || null }] } });
      before = JSON.stringify(definition);
      done(`${definition.Name} saved.`, { text: "View progress", to: link("indexes") });
      if (definition.Name !== name) go(link("index", { name: definition.Name }));
    } catch (e) {
      failure = e as ApiError;
    }
    busy = false;
  }
</script>

<div class="view">
  <div class="bar">
    {#if name}<Parts />{:else}<b>New index</b>{/if}
    {#if !automatic}
      <button class="button push" aria-pressed={testing} onclick={() => setQuery({ test: testing ? null : "new" })}>
        <FlaskConical size={14} /> Test
      </button>
      {#if may("write")}<button
          class="button main"
          disabled={busy || !definition?.Name || before === JSON.stringify(definition)}
          onclick={save}
        >
          Save
        </button>{:else}<span class="tag" title="You can test changes, but not save them">Read-only</span>{/if}
    {/if}
  </div>
  {#if missing}<Problem error={missing} />{/if}
  {#if failure}<Problem error={failure} />{/if}
  {#if definition && automatic}
    <p class="note soft">Queries created this auto-index. The server extends or removes it as queries change.</p>
    <div class="whole"><Editor label="Definition as JSON" language="json" readonly value={format(JSON.stringify(definition))} /></div>
  {:else if definition}
    <div class="body">
      {#if !name}
        <div class="new">
          <label class="field name">
            <span>Name</span><input class="input" placeholder="Orders/ByCompany" bind:value={definition.Name} />
          </label>
          <label class="field">
            <span>Language</span>
            <select
              class="input"
              disabled={!Object.values(BEGINNINGS).includes(definition.Maps.join())}
              title="You can write maps in either language"
              value={languageOf(definition.Maps[0] ?? "")}
              onchange={(e) => (definition!.Maps = [BEGINNINGS[e.currentTarget.value as keyof typeof BEGINNINGS]])}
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
              language={languageOf(map)}
              bind:value={definition.Maps[i]!}
              marks={marksOf(new RegExp(`map ${i + 1} of \\d+`), "Map")}
              submit={save}
            />
          </div>
          {#if definition.Maps.length > 1}
            <button class="button bare" onclick={() => definition!.Maps.splice(i, 1)}>Remove map</button>
          {/if}
        </section>
      {/each}
      <button class="button" onclick={() => definition!.Maps.push("")}>Add map</button>
      <section>
        <h2>Reduce</h2>
        <div class="code small-code">
          <Editor
            label="Reduce"
            language={languageOf(definition.Reduce ?? "from")}
            bind:value={() => definition!.Reduce ?? "", (v) => (definition!.Reduce = v)}
            marks={marksOf(/reduce/, "Reduce")}
            submit={save}
            hint="No reduce: one index entry per document"
          />
        </div>
      </section>
      <section>
        <h2>Fields</h2>
        <Fields bind:fields={definition.Fields!} />
      </section>
      <section>
        <h2>Options</h2>
        <Options bind:definition />
      </section>
    </div>
    {#if testing}
      <Test
        {definition}
        told={(e, list) => {
          failure = e;
          failed = list;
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
  .new {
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
  .whole {
    flex: 1;
    min-height: 0;
  }
  .code {
    height: 200px;
    min-height: 60px;
    overflow: hidden;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    resize: vertical;
  }
  .small-code {
    height: 110px;
  }
</style>
