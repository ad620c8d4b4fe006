<!--
  The editor for an ETL task: its transforms with a dry run, its settings, its status and its dead
  letters. A transform is a script with the collections that it reads. A dead letter records a
  document that the task failed to process.
-->
<script lang="ts">
  import { tick, untrack } from "svelte";

  import FieldsForm from "../../components/FieldsForm.svelte";
  import ListInput from "../../components/ListInput.svelte";
  import { post } from "../../lib/api";
  import { setQuery } from "../../lib/router.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import CronInput from "../backups/CronInput.svelte";
  import type { Connection } from "../connections/connections";
  import { exampleCollection } from "../subscriptions/draft";
  import DeadLetters, { type DeadLetter } from "../tasks/DeadLetters.svelte";
  import { apiPath, type Definition, type Draft } from "../tasks/draft.svelte";
  import TaskLayout from "../tasks/TaskLayout.svelte";
  import Scripts from "../tasks/Scripts.svelte";
  import CardStack from "../tasks/CardStack.svelte";
  import { ScriptMarkers } from "../tasks/test-run.svelte";
  import DryRun from "./DryRun.svelte";
  import { updateStarterScript, newTransform, ETL_TYPES } from "./etl";
  import TransformStatus from "./TransformStatus.svelte";
  import TargetList from "./TargetList.svelte";

  let props: { draft: Draft } = $props();

  const draft = untrack(() => props.draft);
  const type = ETL_TYPES[draft.kind]!;
  const markers = new ScriptMarkers();
  const id = $props.id(); // the element ID of the list of suggested collections

  let selected = $state(0); // the index of the transform that is shown
  let dryRun = $state<DryRun>();

  const transforms = $derived<Definition[]>(draft.current.Transforms);
  const collections = $derived(Object.keys(currentDatabase.collections).filter((name) => name[0] !== "@"));

  // configuration returns the definition to send for a dry run or a connection test. The server
  // requires a name, which an unsaved task may not have yet.
  const configuration = () => ({ ...draft.current, Name: draft.current.Name.trim() || "new", TaskId: draft.id });
  const checkTarget = async () => (await post(apiPath("admin/etl/check"), { body: configuration() })).Results;

  // A queue task has its own BrokerType, Kafka or RabbitMq, which follows its connection string.
  function onConnectionSelected(c: Connection) {
    if (c.Type === "Queue") draft.current.BrokerType = c.BrokerType;
  }

  // createNew returns a new transform, preferably for a collection that no transform reads yet.
  function createNew() {
    const unused = Object.entries(currentDatabase.collections).filter(
      ([name]) => !transforms.some((transform) => transform.Collections?.includes(name)),
    );
    return newTransform(draft.kind, exampleCollection(Object.fromEntries(unused)));
  }

  function onSaveError(e: unknown) {
    const index = markers.markError(e, transforms);
    if (index >= 0) showTransform(index);
  }

  // showTransform selects the transform with this index, and returns to the default tab, Script.
  function showTransform(transform: number) {
    selected = transform;
    setQuery({ tab: null });
  }

  // testDeadLetter starts a dry run of the dead letter's document with the transform that failed on
  // it, or with the first transform if that one no longer exists.
  async function testDeadLetter(deadLetter: DeadLetter) {
    showTransform(
      Math.max(
        0,
        transforms.findIndex((transform) => transform.Name === deadLetter.Transform),
      ),
    );
    await tick();
    dryRun?.runOn(deadLetter.Id, deadLetter.Deleted);
  }

  // applyToAll sets whether a transform reads all documents. It clears the list of collections,
  // because the server rejects such a list together with ApplyToAllDocuments.
  function applyToAll(transform: Definition, all: boolean) {
    transform.ApplyToAllDocuments = all;
    transform.Collections = [];
  }
</script>

<TaskLayout
  {draft}
  tabs={{ script: "Script", settings: "Settings" }}
  savedTabs={{ status: "Status", "dead-letters": "Dead letters" }}
  check={checkTarget}
  {onConnectionSelected}
  {onSaveError}
>
  {#snippet panel(tab)}
    <Scripts
      bind:scripts={draft.current.Transforms}
      bind:selected
      hidden={tab !== "script"}
      noun="transform"
      help="integrate/etl.md#scripts"
      hint="Without a script, documents go as they are"
      markers={markers.forScript(transforms[selected])}
      {createNew}
      run={() => dryRun?.run()}
    >
      {#snippet source(transform)}
        {#if !transform.ApplyToAllDocuments}
          <label class="checkbox-label collections">
            <span class="muted">Collections</span>
            <ListInput
              placeholder="Orders, Companies"
              list={id}
              onchange={() => draft.id || updateStarterScript(draft.kind, draft.current)}
              bind:value={transform.Collections}
            />
          </label>
          <datalist {id}>
            {#each collections as name (name)}<option value={name}></option>{/each}
          </datalist>
        {/if}
        <label class="checkbox-label">
          <input type="checkbox" checked={transform.ApplyToAllDocuments} onchange={(e) => applyToAll(transform, e.currentTarget.checked)} /> All
          documents
        </label>
        <label class="checkbox-label" title="Run the script on each revision, not only on the newest state of a document">
          <input type="checkbox" checked={transform.Revisions} onchange={(e) => (transform.Revisions = e.currentTarget.checked)} /> Revisions
        </label>
      {/snippet}
      {#snippet below()}
        {#if type.targets}<TargetList
            spec={type.targets}
            hasRouting={draft.current.BrokerType === "RabbitMq"}
            {transforms}
            bind:targets={draft.current[type.targets.property]}
          />{/if}
      {/snippet}
      {#snippet dryRunPanel()}
        <DryRun {configuration} transform={transforms[selected]} unit={type.unit} {markers} bind:this={dryRun} />
      {/snippet}
    </Scripts>
    {#if tab === "settings"}
      <CardStack form>
        {#if draft.kind === "OlapEtl"}
          <section class="card">
            <CronInput
              label="Schedule"
              bind:value={() => draft.current.RunFrequency ?? "", (cron) => (draft.current.RunFrequency = cron)}
              nextRuns={undefined}
            />
            <p class="muted small">Times are in UTC. Without a schedule, the task runs every hour.</p>
          </section>
        {/if}
        <section class="card"><FieldsForm fields={type.options} bind:settings={draft.current} /></section>
      </CardStack>
    {:else if tab === "status"}<TransformStatus name={draft.name} unit={type.unit} />
    {:else if tab === "dead-letters"}<DeadLetters {draft} test={testDeadLetter} />{/if}
  {/snippet}
</TaskLayout>

<style>
  .collections {
    flex: 1 1 220px;
  }
  .collections :global(input) {
    flex: 1;
    width: 0;
  }
</style>
