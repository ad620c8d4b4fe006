<!-- A dry run of an ETL transform: shows what it would send for the chosen documents. -->
<script lang="ts">
  import Flask from "@lucide/svelte/icons/flask-conical";

  import ListInput from "../../components/ListInput.svelte";
  import { send } from "../../lib/api";
  import { count, many } from "../../lib/format";
  import { readable } from "../../lib/keys";
  import { route, type Definition } from "../tasks/draft.svelte";
  import Outcome from "../tasks/Outcome.svelte";
  import Results from "../tasks/Results.svelte";
  import { Trial, type Marks } from "../tasks/trial.svelte";
  import Step from "./Step.svelte";
  import { outcomeOf, type Outcome as Answer } from "./steps";

  let {
    configuration,
    transform,
    unit,
    marks,
  }: { configuration: () => Definition; transform: Definition | undefined; unit: string; marks: Marks } = $props();

  const trial = new Trial<Answer & { deleted: boolean }>();

  let ids = $state<string[]>([]);
  let deleted = $state(false);

  // Test only the selected transform, and enable it. An error in another transform does not matter
  // here.
  const tried = $derived<Definition>({ ...configuration(), Name: "", TaskId: 0, Transforms: [{ ...transform, Disabled: false }] });

  export async function run() {
    const { Transforms } = tried;
    const body = { Configuration: { ...configuration(), Transforms }, DocumentIds: ids, Deleted: deleted };
    await trial.run(JSON.stringify(tried), async (signal) => {
      if (!tried.ConnectionStringName)
        throw new Error("Choose a connection string first: it decides what the result looks like. Nothing is sent to it.");
      const answer = await send("POST", route("admin/etl/test"), { body, signal });
      return { ...outcomeOf(await answer.text()), deleted: body.Deleted };
    });
    marks.set(Transforms[0].Script, trial.result?.Documents.map((d) => d.Error) ?? []);
    marks.refuse(trial.failure, Transforms);
  }

  export function runOn(id: string, asDeleted: boolean) {
    [ids, deleted] = [[id], asDeleted];
    void run();
  }
</script>

<div class="view">
  <form class="bar" onsubmit={(e) => (e.preventDefault(), run())}>
    <button class="button" title={readable("mod+Enter")}><Flask size={15} /> Dry run</button>
    <label class="check ids">
      on <span class="hidden-text">document IDs</span>
      <ListInput placeholder="The first documents, or IDs with commas" bind:value={ids} />
    </label>
    <label class="check"><input type="checkbox" bind:checked={deleted} /> As deleted</label>
  </form>
  <Results {trial} of={JSON.stringify(tried)} before="A dry run shows exactly what the script makes of your documents. It sends nothing.">
    {#snippet summary({ Documents, deleted })}
      {@const failed = Documents.filter((d) => d.Error).length}
      {@const passed = Documents.length - failed}
      {@const rows = Documents.reduce((sum, d) => sum + (d.Error ? 0 : d.Rows), 0)}
      <b>Nothing is sent.</b>
      <span class="soft">
        {#if Documents.length === 0}These collections have no documents.
        {:else if passed && deleted}This is what deleting {many(passed, "document")} would send.
        {:else if passed}{many(passed, "document")} {passed === 1 ? "becomes" : "become"} {many(rows, unit)}.{/if}
        {#if failed}{count(failed)} {failed === 1 ? "fails" : "fail"}.{/if}
      </span>
    {/snippet}
    {#snippet shown({ Documents, Steps, deleted })}
      {#each Documents as d, i (i)}
        <Outcome title={d.Id} text={deleted && !d.Rows ? "deleted" : many(d.Rows, unit)} error={d.Error} output={d.Output} />
      {/each}
      {#each Steps as step (step)}<Step {step} />{/each}
    {/snippet}
  </Results>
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
