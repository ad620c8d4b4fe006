<!--
  An input for a time span in a task definition. The value has the form "1.00:00:00" (one day), and
  is null when the input is empty.
-->
<script lang="ts">
  import { parseTimeSpan, formatTimeSpan } from "../subscriptions/draft";
  import DurationInput from "../subscriptions/DurationInput.svelte";

  let { label, placeholder, value = $bindable() }: { label: string; placeholder: string; value: string | null | undefined } = $props();

  // DurationInput writes its value back when it mounts. set() ignores an unchanged duration,
  // because formatting it again could yield another string, and the draft would count as edited.
  function set(ms: number | null) {
    if (ms !== parseTimeSpan(value)) value = ms ? formatTimeSpan(ms) : null;
  }
</script>

<div><DurationInput {label} {placeholder} bind:value={() => parseTimeSpan(value), set} /></div>

<style>
  div {
    max-width: 260px;
  }
</style>
