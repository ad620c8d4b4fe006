<!--
  The editor for an ETL task: its scripts with a dry run, its settings, its status and its dead
  letters.
-->
<script lang="ts">
  import { tick, untrack } from "svelte";

  import Fields from "../../components/Fields.svelte";
  import ListInput from "../../components/ListInput.svelte";
  import { post } from "../../lib/api";
  import { setQuery } from "../../lib/router.svelte";
  import { current } from "../../lib/state.svelte";
  import Cron from "../backups/Cron.svelte";
  import type { Connection } from "../connections/connections";
  import { exampleCollection } from "../subscriptions/draft";
  import DeadLetters, { type Letter } from "../tasks/DeadLetters.svelte";
  import { route, type Definition, type Draft } from "../tasks/draft.svelte";
  import Frame from "../tasks/Frame.svelte";
  import Scripts from "../tasks/Scripts.svelte";
  import Stack from "../tasks/Stack.svelte";
  import { Marks } from "../tasks/trial.svelte";
  import DryRun from "./DryRun.svelte";
  import { followCollection, freshTransform, TYPES } from "./etl";
  import Status from "./Status.svelte";
  import Targets from "./Targets.svelte";

  let props: { draft: Draft } = $props();

  const draft = untrack(() => props.draft);
  const type = TYPES[draft.kind]!;
  const marks = new Marks();
  const id = $props.id();

  let chosen = $state(0);
  let dryRun = $state<DryRun>();

  const transforms = $derived<Definition[]>(draft.now.Transforms);
  const collections = $derived(Object.keys(current.collections).filter((name) => name[0] !== "@"));

  // The server requires a name, which an unsaved task may not have yet.
  const configuration = () => ({ ...draft.now, Name: draft.now.Name.trim() || "new", TaskId: draft.id });
  const check = async () => (await post(route("admin/etl/check"), { body: configuration() })).Results;

  function connected(c: Connection) {
    if (c.Type === "Queue") draft.now.BrokerType = c.BrokerType;
  }

  function fresh() {
    const unused = Object.entries(current.collections).filter(([name]) => !transforms.some((t) => t.Collections?.includes(name)));
    return freshTransform(draft.kind, exampleCollection(Object.fromEntries(unused)));
  }

  function refused(e: unknown) {
    const at = marks.refuse(e, transforms);
    if (at >= 0) show(at);
  }

  function show(transform: number) {
    chosen = transform;
    setQuery({ tab: null });
  }

  async function test(letter: Letter) {
    show(
      Math.max(
        0,
        transforms.findIndex((t) => t.Name === letter.Transform),
      ),
    );
    await tick();
    dryRun?.runOn(letter.Id, letter.Deleted);
  }

  // The server rejects a list of collections together with ApplyToAllDocuments.
  function applyToAll(t: Definition, all: boolean) {
    t.ApplyToAllDocuments = all;
    t.Collections = [];
  }
</script>

<Frame
  {draft}
  tabs={{ script: "Script", settings: "Settings" }}
  savedTabs={{ status: "Status", "dead-letters": "Dead letters" }}
  {check}
  chosen={connected}
  {refused}
>
  {#snippet panel(tab)}
    <Scripts
      bind:scripts={draft.now.Transforms}
      bind:chosen
      hidden={tab !== "script"}
      noun="transform"
      help="etl-scripts.md"
      hint="Without a script, documents go as they are"
      marks={marks.of(transforms[chosen])}
      {fresh}
      run={() => dryRun?.run()}
    >
      {#snippet source(t)}
        {#if !t.ApplyToAllDocuments}
          <label class="check collections">
            <span class="soft">Collections</span>
            <ListInput
              placeholder="Orders, Companies"
              list={id}
              onchange={() => draft.id || followCollection(draft.kind, draft.now)}
              bind:value={t.Collections}
            />
          </label>
          <datalist {id}>
            {#each collections as name (name)}<option value={name}></option>{/each}
          </datalist>
        {/if}
        <label class="check">
          <input type="checkbox" checked={t.ApplyToAllDocuments} onchange={(e) => applyToAll(t, e.currentTarget.checked)} /> All documents
        </label>
        <label class="check" title="Run the script on each revision, not only on the newest state of a document">
          <input type="checkbox" checked={t.Revisions} onchange={(e) => (t.Revisions = e.currentTarget.checked)} /> Revisions
        </label>
      {/snippet}
      {#snippet below()}
        {#if type.targets}<Targets
            of={type.targets}
            routes={draft.now.BrokerType === "RabbitMq"}
            {transforms}
            bind:list={draft.now[type.targets.member]}
          />{/if}
      {/snippet}
      {#snippet beside()}
        <DryRun {configuration} transform={transforms[chosen]} unit={type.unit} {marks} bind:this={dryRun} />
      {/snippet}
    </Scripts>
    {#if tab === "settings"}
      <Stack form>
        {#if draft.kind === "OlapEtl"}
          <section class="card">
            <Cron
              label="Schedule"
              bind:value={() => draft.now.RunFrequency ?? "", (cron) => (draft.now.RunFrequency = cron)}
              times={undefined}
            />
            <p class="soft small">Times are in UTC. Without a schedule, the task runs every hour.</p>
          </section>
        {/if}
        <section class="card"><Fields fields={type.options} bind:settings={draft.now} /></section>
      </Stack>
    {:else if tab === "status"}<Status name={draft.name} unit={type.unit} />
    {:else if tab === "dead-letters"}<DeadLetters {draft} {test} />{/if}
  {/snippet}
</Frame>

<style>
  .collections {
    flex: 1 1 220px;
  }
  .collections :global(input) {
    flex: 1;
    width: 0;
  }
</style>
