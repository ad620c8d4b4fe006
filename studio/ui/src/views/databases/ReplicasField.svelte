<!--
  An input for the number of replicas of a new database. If the value prop is undefined, it gets the
  default number as soon as the number of nodes is known.
-->
<script lang="ts">
  import { errorMessage } from "../../lib/api";
  import { countNodes, defaultReplicas } from "./replicas";

  let { value = $bindable() }: { value?: number } = $props();

  let nodeCount = $state<number>();
  let failure = $state("");

  countNodes().then(
    (n) => {
      nodeCount = n;
      value ??= defaultReplicas(n);
    },
    (e) => (failure = errorMessage(e)),
  );
</script>

<div class="field">
  <label class="field">
    <span>Replicas</span>
    <input class="input" type="number" required min="1" max={nodeCount} bind:value />
  </label>
  {#if failure}<p class="error">Couldn't count the nodes: {failure}</p>
  {:else if nodeCount === 1}<p class="muted">This server runs alone. Add nodes to keep more replicas.</p>
  {:else if value === 1}<p class="warning">With one replica, the database won't survive the loss of its node.</p>{/if}
</div>
