<!-- The view of a queue sink. -->
<script lang="ts">
  import Open from "../tasks/Open.svelte";
  import Editing, { freshScript } from "./Editing.svelte";
</script>

<Open fresh={() => ({ Name: "", ConnectionStringName: "", BrokerType: "Kafka", Scripts: [freshScript()] })}>
  {#snippet editor(draft)}<Editing {draft} />{/snippet}
</Open>
