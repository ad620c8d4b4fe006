<!-- A dry run of a queue sink script on a message that the user types. -->
<script lang="ts">
  import Flask from "@lucide/svelte/icons/flask-conical";

  import Editor from "../../components/Editor.svelte";
  import { send } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { rawProperties } from "../../lib/json";
  import { formatShortcut } from "../../lib/shortcuts";
  import DryRunStep from "../etl/DryRunStep.svelte";
  import { rawArray, type Step as Command } from "../etl/steps";
  import { apiPath, type Definition } from "../tasks/draft.svelte";
  import ScriptOutcome from "../tasks/ScriptOutcome.svelte";
  import DryRunResults from "../tasks/DryRunResults.svelte";
  import { TestRun, type ScriptMarkers, type ScriptError } from "../tasks/test-run.svelte";

  // definition is the queue sink as edited, and `script` is the script to run. markers receives the
  // position of an error, so that the script editor can show it.
  let { definition, script, markers }: { definition: Definition; script: Definition | undefined; markers: ScriptMarkers } = $props();

  const testRun = new TestRun<{ commands: Command[]; output: string[] | null; error: ScriptError | null }>();

  let message = $state('{ "Id": 1, "Company": "companies/1-A" }');

  let messageProps = $state({ Id: "", Key: "" });

  // inputKey changes with the input, so that a result can be recognized as outdated.
  const inputKey = $derived(JSON.stringify([script, message, messageProps]));

  // parseCommand converts one write that the script made, such as a put, to the form of a step of
  // an ETL dry run, so that DryRunStep can display it.
  function parseCommand(text: string): Command {
    const { Type, Id, Document } = JSON.parse(text);
    return {
      Action: Type,
      Target: Id,
      Text: Document ? rawProperties(text).get("Document") : "",
      Parameters: rawArray(text, "Args"),
      Rows: [],
    };
  }

  export async function run() {
    const Scripts: Definition[] = [{ ...script, Disabled: false }];
    const body = {
      Configuration: { ...definition, Name: definition.Name.trim() || "new", Scripts },
      Script: script?.Name,
      Message: message,
      ...messageProps,
    };
    await testRun.run(inputKey, async (signal) => {
      const text = await (await send("POST", apiPath("admin/queue-sink/test"), { body, signal })).text();
      const { Output, Error } = JSON.parse(text);
      return { commands: rawArray(text, "Commands").map(parseCommand), output: Output, error: Error };
    });
    markers.set(Scripts[0]!.Script, [testRun.result?.error]);
    markers.markError(testRun.failure, Scripts);
  }

  // runOn replaces the message with text, such as the input of a dead letter, and runs the script.
  export function runOn(text: string) {
    message = text;
    void run();
  }
</script>

<div class="view">
  <div class="toolbar">
    <button class="button" title={formatShortcut("mod+Enter")} onclick={run}><Flask size={15} /> Dry run</button> on this message:
    <input class="input" aria-label="ID of the message" placeholder="ID" autocomplete="off" bind:value={messageProps.Id} />
    {#if definition.BrokerType === "Kafka"}<input
        class="input"
        aria-label="Key of the message"
        placeholder="Key"
        autocomplete="off"
        bind:value={messageProps.Key}
      />{/if}
  </div>
  <div class="message"><Editor label="Message" language="json" bind:value={message} submit={run} /></div>
  <DryRunResults
    {testRun}
    {inputKey}
    placeholder="A dry run shows the documents that the script creates from a message. It stores nothing."
  >
    {#snippet summary()}<b>Nothing is stored.</b>{/snippet}
    {#snippet details({ commands, output, error })}
      <ScriptOutcome title="Message" text={pluralize(commands.length, "command")} {error} {output} />
      {#each commands as step (step)}<DryRunStep {step} />{/each}
    {/snippet}
  </DryRunResults>
</div>

<style>
  input {
    flex: 1;
    width: 80px;
  }
  .message {
    flex: none;
    height: 150px;
    overflow: hidden;
    border-bottom: 1px solid var(--border);
    resize: vertical;
  }
</style>
