<!-- The view of an ETL task. -->
<script lang="ts">
  import { get } from "../../lib/api";
  import { exampleCollection } from "../subscriptions/draft";
  import { apiPath } from "../tasks/draft.svelte";
  import TaskLoader from "../tasks/TaskLoader.svelte";
  import EtlEditor from "./EtlEditor.svelte";
  import { newEtlDefinition } from "./etl";

  const createNew = async (kind: string) =>
    newEtlDefinition(kind, exampleCollection((await get(apiPath("collections/stats"))).Collections));
</script>

<TaskLoader {createNew}>
  {#snippet editor(draft)}<EtlEditor {draft} />{/snippet}
</TaskLoader>
