<!--
  The editor for a queue sink: its scripts with a dry run, its settings, its status and its dead
  letters.
-->
<script lang="ts" module>
  export const newScript = () => ({
    Name: "orders",
    Queues: ["orders"],
    Script: `// Runs for each message, whose body is "this".
// $message has its Id, Key, Headers and Queue.
put("orders/" + this.Id, {
  ...this,
  "@metadata": { "@collection": "Orders" },
});
`,
  });
</script>

<script lang="ts">
  import { tick, untrack } from "svelte";

  import FieldsForm from "../../components/FieldsForm.svelte";
  import ListInput from "../../components/ListInput.svelte";
  import { setQuery } from "../../lib/router.svelte";
  import { ALLOW_UNENCRYPTED } from "../etl/etl";
  import { parseTimeSpan } from "../subscriptions/draft";
  import DeadLetters, { type DeadLetter } from "../tasks/DeadLetters.svelte";
  import type { Definition, Draft } from "../tasks/draft.svelte";
  import TaskDetails from "../tasks/TaskDetails.svelte";
  import TaskLayout from "../tasks/TaskLayout.svelte";
  import Scripts from "../tasks/Scripts.svelte";
  import TimeSpanInput from "../tasks/TimeSpanInput.svelte";
  import CardStack from "../tasks/CardStack.svelte";
  import { ScriptMarkers } from "../tasks/test-run.svelte";
  import DryRun from "./DryRun.svelte";

  let props: { draft: Draft } = $props();

  const draft = untrack(() => props.draft);
  const markers = new ScriptMarkers();

  let selected = $state(0); // the index of the script that is shown
  let dryRun = $state<DryRun>();

  const scripts = $derived<Definition[]>(draft.current.Scripts);

  // The sink skips a message whose ID it has already seen within DeduplicationWindow. If that
  // property is not set, the server uses its default. A time span of zero, for which parseTimeSpan
  // returns null, turns deduplication off.
  const deduplicates = $derived(!draft.current.DeduplicationWindow || parseTimeSpan(draft.current.DeduplicationWindow) !== null);

  // showScript selects the script with the given index, and switches to the first tab, "Script".
  function showScript(script: number) {
    selected = script;
    setQuery({ tab: null });
  }

  function onSaveError(e: unknown) {
    const index = markers.markError(e, scripts);
    if (index >= 0) showScript(index);
  }

  // testDeadLetter opens the script that failed on a message, and dry-runs it on that message.
  async function testDeadLetter(deadLetter: DeadLetter) {
    showScript(
      Math.max(
        0,
        scripts.findIndex((s) => s.Name === deadLetter.Transform),
      ),
    );
    await tick();
    dryRun?.runOn(deadLetter.Input ?? "");
  }
</script>

<TaskLayout
  {draft}
  tabs={{ script: "Script", settings: "Settings" }}
  savedTabs={{ status: "Status", "dead-letters": "Dead letters" }}
  onConnectionSelected={(c) => (draft.current.BrokerType = c.BrokerType)}
  {onSaveError}
>
  {#snippet panel(tab, row)}
    <Scripts
      bind:scripts={draft.current.Scripts}
      bind:selected
      hidden={tab !== "script"}
      noun="script"
      help="integrate/brokers.md"
      markers={markers.forScript(scripts[selected])}
      createNew={newScript}
      run={() => dryRun?.run()}
    >
      {#snippet source(s)}
        <label class="checkbox-label queues">
          <span class="muted">{draft.current.BrokerType === "Kafka" ? "Topics" : "Queues"}</span>
          <ListInput placeholder="orders, returns" bind:value={s.Queues} />
        </label>
        {#if draft.current.BrokerType === "Kafka"}
          <label class="checkbox-label" title="Run the script for messages without a value too">
            <input type="checkbox" checked={s.Tombstones} onchange={(e) => (s.Tombstones = e.currentTarget.checked)} /> Tombstones
          </label>
        {/if}
      {/snippet}
      {#snippet dryRunPanel()}<DryRun definition={draft.current} script={scripts[selected]} {markers} bind:this={dryRun} />{/snippet}
    </Scripts>
    {#if tab === "settings"}
      <CardStack form>
        <section class="card">
          <label class="checkbox-label">
            <input
              type="checkbox"
              checked={deduplicates}
              onchange={(e) => (draft.current.DeduplicationWindow = e.currentTarget.checked ? null : "00:00:00")}
            /> Skip a message that has the ID of an earlier one
          </label>
          {#if deduplicates}<TimeSpanInput
              label="Deduplication window"
              placeholder="24 h"
              bind:value={draft.current.DeduplicationWindow}
            />{/if}
        </section>
        <section class="card"><FieldsForm fields={[ALLOW_UNENCRYPTED]} bind:settings={draft.current} /></section>
      </CardStack>
    {:else if tab === "status" && row}
      <CardStack><section class="card"><TaskDetails status={{ ...row.task, ...row.task.Details }} now={Date.now()} /></section></CardStack>
    {:else if tab === "dead-letters"}<DeadLetters {draft} test={testDeadLetter} />{/if}
  {/snippet}
</TaskLayout>

<style>
  .queues {
    flex: 1 1 220px;
  }
  .queues :global(input) {
    flex: 1;
    width: 0;
  }
</style>
