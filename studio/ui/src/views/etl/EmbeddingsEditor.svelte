<!-- The editor for an embeddings task. It preserves the chunking options, which it does not show. -->
<script lang="ts">
  import { untrack } from "svelte";

  import FieldsForm from "../../components/FieldsForm.svelte";
  import ListInput from "../../components/ListInput.svelte";
  import type { FormField } from "../../lib/fields";
  import CardStack from "../tasks/CardStack.svelte";
  import DeadLetters from "../tasks/DeadLetters.svelte";
  import type { Definition, Draft } from "../tasks/draft.svelte";
  import TaskLayout from "../tasks/TaskLayout.svelte";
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

  const pathsOf = (task: Definition): Definition[] => task.EmbeddingsPathConfigurations ?? [];

  function setPaths(paths?: string[] | null) {
    draft.current.EmbeddingsPathConfigurations = paths?.map((Path) => pathsOf(draft.saved).find((p) => p.Path === Path) ?? { Path });
  }
</script>

<TaskLayout {draft} tabs={{ settings: "Settings" }} savedTabs={{ status: "Status", "dead-letters": "Dead letters" }}>
  {#snippet panel(tab)}
    {#if tab === "settings"}
      <CardStack form>
        <section class="card"><FieldsForm fields={FIELDS} bind:settings={draft.current} /></section>
        <section class="card">
          {#if draft.saved.EmbeddingsTransformation?.Script}
            <FieldsForm
              fields={[{ name: "Script", label: "Script", type: "lines" }]}
              bind:settings={draft.current.EmbeddingsTransformation}
            />
          {:else}
            <label class="field">
              <span>Fields to embed, separated by commas</span>
              <ListInput placeholder="Name, Reviews[].Text" bind:value={() => pathsOf(draft.current).map((p) => p.Path), setPaths} />
            </label>
          {/if}
        </section>
      </CardStack>
    {:else if tab === "status"}<TransformStatus name={draft.name} unit="document" />
    {:else if tab === "dead-letters"}<DeadLetters {draft} />{/if}
  {/snippet}
</TaskLayout>
