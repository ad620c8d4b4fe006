<!-- A dry run of a queue sink script on a message that the user types. -->
<script lang="ts">
  import Flask from "@lucide/svelte/icons/flask-conical";

  import Editor from "../../components/Editor.svelte";
  import { send } from "../../lib/api";
  import { many } from "../../lib/format";
  import { members } from "../../lib/json";
  import { readable } from "../../lib/keys";
  import Step from "../etl/Step.svelte";
  import { listIn, type Step as Command } from "../etl/steps";
  import { route, type Definition } from "../tasks/draft.svelte";
  import Outcome from "../tasks/Outcome.svelte";
  import Results from "../tasks/Results.svelte";
  import { Trial, type Marks, type ScriptError } from "../tasks/trial.svelte";

  let { definition, script, marks }: { definition: Definition; script: Definition | undefined; marks: Marks } = $props();

  const trial = new Trial<{ commands: Command[]; output: string[] | null; error: ScriptError | null }>();

  let message = $state('{ "Id": 1, "Company": "companies/1-A" }');

  let about = $state({ Id: "", Key: "" });

  const tried = $derived(JSON.stringify([script, message, about]));

  function commandOf(text: string): Command {
    const { Type, Id, Document } = JSON.parse(text);
    return { Action: Type, Target: Id, Text: Document ? members(text).get("Document") : "", Parameters: listIn(text, "Args"), Rows: [] };
  }

  export async function run() {
    const Scripts: Definition[] = [{ ...script, Disabled: false }];
    const body = {
      Configuration: { ...definition, Name: definition.Name.trim() || "new", Scripts },
      Script: script?.Name,
      Message: message,
      ...about,
    };
    await trial.run(tried, async (signal) => {
      const text = await (await send("POST", route("admin/queue-sink/test"), { body, signal })).text();
      const { Output, Error } = JSON.parse(text);
      return { commands: listIn(text, "Commands").map(commandOf), output: Output, error: Error };
    });
    marks.set(Scripts[0]!.Script, [trial.result?.error]);
    marks.refuse(trial.failure, Scripts);
  }

  export function runOn(text: string) {
    message = text;
    void run();
  }
</script>

<div class="view">
  <div class="bar">
    <button class="button" title={readable("mod+Enter")} onclick={run}><Flask size={15} /> Dry run</button> on this message:
    <input class="input" aria-label="ID of the message" placeholder="ID" autocomplete="off" bind:value={about.Id} />
    {#if definition.BrokerType === "Kafka"}<input
        class="input"
        aria-label="Key of the message"
        placeholder="Key"
        autocomplete="off"
        bind:value={about.Key}
      />{/if}
  </div>
  <div class="message"><Editor label="Message" language="json" bind:value={message} submit={run} /></div>
  <Results {trial} of={tried} before="A dry run shows the documents that the script makes of a message. It stores nothing.">
    {#snippet summary()}<b>Nothing is stored.</b>{/snippet}
    {#snippet shown({ commands, output, error })}
      <Outcome title="Message" text={many(commands.length, "command")} {error} {output} />
      {#each commands as step (step)}<Step {step} />{/each}
    {/snippet}
  </Results>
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
    border-bottom: 1px solid var(--line);
    resize: vertical;
  }
</style>
