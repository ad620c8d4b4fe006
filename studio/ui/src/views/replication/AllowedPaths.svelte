<!--
  Edits the document IDs and prefixes that may replicate in each direction between a hub and a sink.
-->
<script lang="ts">
  import ListInput from "../../components/ListInput.svelte";
  import type { Definition } from "../tasks/draft.svelte";
  import { parseMode } from "./replication";

  // definition is an access or a sink. mode is the replication direction (see parseMode).
  let { definition = $bindable(), mode }: { definition: Definition; mode: string | undefined } = $props();

  const { toSink, toHub } = $derived(parseMode(mode));
</script>

{#if toSink}
  <label class="field">
    <span>Paths from hub to sink</span><ListInput lines placeholder="products/*" bind:value={definition.AllowedHubToSinkPaths} />
  </label>
{/if}
{#if toHub}
  <label class="field">
    <span>Paths from sink to hub</span><ListInput lines placeholder="orders/oslo/*" bind:value={definition.AllowedSinkToHubPaths} />
  </label>
{/if}
<p class="muted small">One on each line: a document ID, or the beginning of one with <code>*</code> after it.</p>
