<!--
  The view of a queue sink: a task that consumes messages from a broker, such as Kafka, and runs a
  script that turns them into documents.
-->
<script lang="ts">
  import TaskLoader from "../tasks/TaskLoader.svelte";
  import QueueSinkEditor, { newScript } from "./QueueSinkEditor.svelte";
</script>

<TaskLoader createNew={() => ({ Name: "", ConnectionStringName: "", BrokerType: "Kafka", Scripts: [newScript()] })}>
  {#snippet editor(draft)}<QueueSinkEditor {draft} />{/snippet}
</TaskLoader>
