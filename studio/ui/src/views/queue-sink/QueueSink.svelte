<!-- The view of a queue sink. -->
<script lang="ts">
  import TaskLoader from "../tasks/TaskLoader.svelte";
  import QueueSinkEditor, { newScript } from "./QueueSinkEditor.svelte";
</script>

<TaskLoader createNew={() => ({ Name: "", ConnectionStringName: "", BrokerType: "Kafka", Scripts: [newScript()] })}>
  {#snippet editor(draft)}<QueueSinkEditor {draft} />{/snippet}
</TaskLoader>
