<!--
  A dry run of an ETL transform, which is one script of an ETL task: shows what the transform would
  send for the chosen documents.
-->
<script lang="ts">
  import Flask from "@lucide/svelte/icons/flask-conical";

  import ListInput from "../../components/ListInput.svelte";
  import { send } from "../../lib/api";
  import { formatCount, pluralize } from "../../lib/format";
  import { formatShortcut } from "../../lib/shortcuts";
  import { apiPath, type Definition } from "../tasks/draft.svelte";
  import ScriptOutcome from "../tasks/ScriptOutcome.svelte";
  import DryRunResults from "../tasks/DryRunResults.svelte";
  import { TestRun, type ScriptMarkers } from "../tasks/test-run.svelte";
  import DryRunStep from "./DryRunStep.svelte";
  import { parseDryRunResult, type DryRunResult } from "./steps";

  // configuration returns the task's current definition. unit is the noun for what the script
  // produces, such as "row". markers receives the positions of errors in the script. An embeddings
  // task has neither a transform nor markers.
  let {
    configuration,
    transform,
    unit,
    markers,
  }: { configuration: () => Definition; transform?: Definition; unit: string; markers?: ScriptMarkers } = $props();

  const testRun = new TestRun<DryRunResult & { deleted: boolean }>();

  let ids = $state<string[]>([]);
  let deleted = $state(false); // run the script as if the documents had been deleted

  // testedDefinition contains only the selected transform, and enables it, so that an error in
  // another transform does not matter. Its JSON is compared with the last run's JSON to detect an
  // outdated result. Name and TaskId are blank, so that renaming or saving the task is not such a
  // change.
  const testedDefinition = $derived<Definition>({
    ...configuration(),
    Name: "",
    TaskId: 0,
    Transforms: transform ? [{ ...transform, Disabled: false }] : [],
  });

  export async function run() {
    const { Transforms } = testedDefinition;
    const body = { Configuration: { ...configuration(), Transforms }, DocumentIds: ids, Deleted: deleted };
    await testRun.run(JSON.stringify(testedDefinition), async (signal) => {
      if (!testedDefinition.ConnectionStringName)
        throw new Error("Choose a connection string first: it decides what the result looks like. Nothing is sent to it.");
      const response = await send("POST", apiPath("admin/etl/test"), { body, signal });
      return { ...parseDryRunResult(await response.text()), deleted: body.Deleted };
    });
    markers?.set(Transforms[0]?.Script, testRun.result?.Documents.map((d) => d.Error) ?? []);
    markers?.markError(testRun.failure, Transforms);
  }

  // runOn starts a dry run for one document.
  export function runOn(id: string, asDeleted: boolean) {
    [ids, deleted] = [[id], asDeleted];
    void run();
  }
</script>

<div class="view">
  <form class="toolbar" onsubmit={(e) => (e.preventDefault(), run())}>
    <button class="button" title={formatShortcut("mod+Enter")}><Flask size={15} /> Dry run</button>
    <label class="checkbox-label ids">
      on <span class="visually-hidden">document IDs</span>
      <ListInput placeholder="The first documents, or IDs with commas" bind:value={ids} />
    </label>
    <label class="checkbox-label"><input type="checkbox" bind:checked={deleted} /> As deleted</label>
  </form>
  <DryRunResults
    {testRun}
    inputKey={JSON.stringify(testedDefinition)}
    placeholder="A dry run shows exactly what the script produces from your documents. It sends nothing."
  >
    {#snippet summary({ Documents, deleted })}
      {const failed = $derived(Documents.filter((d) => d.Error).length)}
      {const passed = $derived(Documents.length - failed)}
      {const rows = $derived(Documents.reduce((sum, d) => sum + (d.Error ? 0 : d.Rows), 0))}
      <b>Nothing is sent.</b>
      <span class="muted">
        {#if Documents.length === 0}These collections have no documents.
        {:else if passed && deleted}This is what deleting {pluralize(passed, "document")} would send.
        {:else if passed}{pluralize(passed, "document")} {passed === 1 ? "becomes" : "become"} {pluralize(rows, unit)}.{/if}
        {#if failed}{formatCount(failed)} {failed === 1 ? "fails" : "fail"}.{/if}
      </span>
    {/snippet}
    {#snippet details({ Documents, Steps, deleted })}
      {#each Documents as d, i (i)}
        <ScriptOutcome title={d.Id} text={deleted && !d.Rows ? "deleted" : pluralize(d.Rows, unit)} error={d.Error} output={d.Output} />
      {/each}
      {#each Steps as step (step)}<DryRunStep {step} />{/each}
    {/snippet}
  </DryRunResults>
</div>

<style>
  .ids {
    position: relative;
    flex: 1 1 180px;
  }
  .ids :global(input) {
    flex: 1;
    width: 0;
  }
</style>
