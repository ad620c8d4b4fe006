<!-- The editor for an embeddings task. It preserves the chunking options, which it does not show. -->
<script lang="ts">
  import { tick, untrack } from "svelte";

  import FieldsForm from "../../components/FieldsForm.svelte";
  import ListInput from "../../components/ListInput.svelte";
  import type { FormField } from "../../lib/fields";
  import { setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { registerShortcuts } from "../../lib/shortcuts";
  import CardStack from "../tasks/CardStack.svelte";
  import DeadLetters, { type DeadLetter } from "../tasks/DeadLetters.svelte";
  import type { Definition, Draft } from "../tasks/draft.svelte";
  import TaskLayout from "../tasks/TaskLayout.svelte";
  import DryRun from "./DryRun.svelte";
  import { ALLOW_UNENCRYPTED } from "./etl";
  import TransformStatus from "./TransformStatus.svelte";

  let props: { draft: Draft } = $props();

  const draft = untrack(() => props.draft);
  const FIELDS: FormField[] = [
    { name: "Collection", label: "Collection", required: true },
    { name: "Identifier", label: "Identifier in queries", hint: "Derived from the name" },
    { name: "Quantization", label: "Quantization: Single, Int8 or Binary", hint: "Single" },
    ALLOW_UNENCRYPTED,
  ];

  let dryRun = $state<DryRun>();

  const configuration = () => ({ ...draft.current, Name: draft.current.Name.trim() || "new", TaskId: draft.id });
  const pathsOf = (task: Definition): Definition[] => task.EmbeddingsPathConfigurations ?? [];

  function setPaths(paths?: string[] | null) {
    draft.current.EmbeddingsTransformation = null;
    draft.current.EmbeddingsPathConfigurations = paths?.map((Path) => pathsOf(draft.saved).find((p) => p.Path === Path) ?? { Path });
  }

  const usesScript = $derived(Boolean(draft.current.EmbeddingsTransformation) && !pathsOf(draft.current).length);

  // setUsesScript switches between fields and a script, because the server accepts only one of them.
  function setUsesScript(script: boolean) {
    const saved = structuredClone(draft.saved);
    const Script = saved.EmbeddingsTransformation?.Script || "embeddings.generate({ Name: this.Name });";
    draft.current.EmbeddingsTransformation = script ? { ...saved.EmbeddingsTransformation, Script } : null;
    draft.current.EmbeddingsPathConfigurations = script ? null : pathsOf(saved);
  }

  async function testDeadLetter(deadLetter: DeadLetter) {
    setQuery({ tab: null });
    await tick();
    dryRun?.runOn(deadLetter.Id, deadLetter.Deleted);
  }

  $effect(() => dryRun && registerShortcuts({ keys: "mod+Enter", description: "Start a dry run", run: () => dryRun?.run() }));
</script>

<TaskLayout {draft} tabs={{ settings: "Settings" }} savedTabs={{ status: "Status", "dead-letters": "Dead letters" }}>
  {#snippet panel(tab)}
    {#if tab === "settings"}
      <CardStack form>
        <section class="card"><FieldsForm fields={FIELDS} bind:settings={draft.current} /></section>
        <section class="card">
          <label class="checkbox-label">
            <input type="checkbox" bind:checked={() => usesScript, setUsesScript} /> Choose the texts with JavaScript
          </label>
          {#if usesScript}
            <FieldsForm
              fields={[{ name: "Script", label: "Script", type: "lines" }]}
              bind:settings={draft.current.EmbeddingsTransformation}
            />
          {:else}
            <label class="field">
              <span>Fields to embed, one on each line</span>
              <ListInput
                lines
                required
                form="task"
                placeholder="Reviews[].Text"
                bind:value={() => pathsOf(draft.current).map((p) => p.Path), setPaths}
              />
            </label>
          {/if}
        </section>
        {#if may("admin")}<section class="card flush" style:overflow="hidden">
            <DryRun {configuration} unit="embeddings document" bind:this={dryRun} />
          </section>{/if}
      </CardStack>
    {:else if tab === "status"}<TransformStatus name={draft.name} unit="document" />
    {:else if tab === "dead-letters"}<DeadLetters {draft} test={testDeadLetter} />{/if}
  {/snippet}
</TaskLayout>
