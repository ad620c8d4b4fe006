<!-- The view of an ETL task. -->
<script lang="ts">
  import { get } from "../../lib/api";
  import { exampleCollection } from "../subscriptions/draft";
  import { apiPath } from "../tasks/draft.svelte";
  import TaskLoader from "../tasks/TaskLoader.svelte";
  import EmbeddingsEditor from "./EmbeddingsEditor.svelte";
  import EtlEditor from "./EtlEditor.svelte";
  import { newEtlDefinition } from "./etl";

  const EMBEDDINGS = "EmbeddingsGeneration";

  async function createNew(kind: string) {
    const collection = exampleCollection((await get(apiPath("collections/stats"))).Collections);
    if (kind === EMBEDDINGS) return { Name: "", ConnectionStringName: "", EtlType: kind, Collection: collection };
    return newEtlDefinition(kind, collection);
  }
</script>

<TaskLoader {createNew}>
  {#snippet editor(draft)}{#if draft.kind === EMBEDDINGS}<EmbeddingsEditor {draft} />{:else}<EtlEditor {draft} />{/if}{/snippet}
</TaskLoader>
