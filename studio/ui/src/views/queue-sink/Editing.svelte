<!--
  The editor for a queue sink: its scripts with a dry run, its settings, its status and its dead
  letters.
-->
<script lang="ts" module>
  export const freshScript = () => ({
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

  import Fields from "../../components/Fields.svelte";
  import ListInput from "../../components/ListInput.svelte";
  import { setQuery } from "../../lib/router.svelte";
  import { PLAIN } from "../etl/etl";
  import { millisecondsOf } from "../subscriptions/draft";
  import DeadLetters, { type Letter } from "../tasks/DeadLetters.svelte";
  import type { Definition, Draft } from "../tasks/draft.svelte";
  import Facts from "../tasks/Facts.svelte";
  import Frame from "../tasks/Frame.svelte";
  import Scripts from "../tasks/Scripts.svelte";
  import Span from "../tasks/Span.svelte";
  import Stack from "../tasks/Stack.svelte";
  import { Marks } from "../tasks/trial.svelte";
  import DryRun from "./DryRun.svelte";

  let props: { draft: Draft } = $props();

  const draft = untrack(() => props.draft);
  const marks = new Marks();

  let chosen = $state(0);
  let dryRun = $state<DryRun>();

  const scripts = $derived<Definition[]>(draft.now.Scripts);

  // Without a window, the server uses its default. A window of zero turns deduplication off.
  const deduplicates = $derived(!draft.now.DeduplicationWindow || millisecondsOf(draft.now.DeduplicationWindow) !== null);

  function show(script: number) {
    chosen = script;
    setQuery({ tab: null });
  }

  function refused(e: unknown) {
    const at = marks.refuse(e, scripts);
    if (at >= 0) show(at);
  }

  async function test(letter: Letter) {
    show(
      Math.max(
        0,
        scripts.findIndex((s) => s.Name === letter.Transform),
      ),
    );
    await tick();
    dryRun?.runOn(letter.Input ?? "");
  }
</script>

<Frame
  {draft}
  tabs={{ script: "Script", settings: "Settings" }}
  savedTabs={{ status: "Status", "dead-letters": "Dead letters" }}
  chosen={(c) => (draft.now.BrokerType = c.BrokerType)}
  {refused}
>
  {#snippet panel(tab, row)}
    <Scripts
      bind:scripts={draft.now.Scripts}
      bind:chosen
      hidden={tab !== "script"}
      noun="script"
      help="brokers.md"
      marks={marks.of(scripts[chosen])}
      fresh={freshScript}
      run={() => dryRun?.run()}
    >
      {#snippet source(s)}
        <label class="check queues">
          <span class="soft">{draft.now.BrokerType === "Kafka" ? "Topics" : "Queues"}</span>
          <ListInput placeholder="orders, returns" bind:value={s.Queues} />
        </label>
        {#if draft.now.BrokerType === "Kafka"}
          <label class="check" title="Run the script for messages without a value too">
            <input type="checkbox" checked={s.Tombstones} onchange={(e) => (s.Tombstones = e.currentTarget.checked)} /> Tombstones
          </label>
        {/if}
      {/snippet}
      {#snippet beside()}<DryRun definition={draft.now} script={scripts[chosen]} {marks} bind:this={dryRun} />{/snippet}
    </Scripts>
    {#if tab === "settings"}
      <Stack form>
        <section class="card">
          <label class="check">
            <input
              type="checkbox"
              checked={deduplicates}
              onchange={(e) => (draft.now.DeduplicationWindow = e.currentTarget.checked ? null : "00:00:00")}
            /> Skip a message that has the ID of an earlier one
          </label>
          {#if deduplicates}<Span label="Deduplication window" empty="24 h" bind:value={draft.now.DeduplicationWindow} />{/if}
        </section>
        <section class="card"><Fields fields={[PLAIN]} bind:settings={draft.now} /></section>
      </Stack>
    {:else if tab === "status" && row}
      <Stack><section class="card"><Facts of={{ ...row.task, ...row.task.Details }} now={Date.now()} /></section></Stack>
    {:else if tab === "dead-letters"}<DeadLetters {draft} {test} />{/if}
  {/snippet}
</Frame>

<style>
  .queues {
    flex: 1 1 220px;
  }
  .queues :global(input) {
    flex: 1;
    width: 0;
  }
</style>
