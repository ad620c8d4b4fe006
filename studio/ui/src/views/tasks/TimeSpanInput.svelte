<!-- An input for a property of a definition that is a time span, such as "1.00:00:00". -->
<script lang="ts">
  import { parseTimeSpan, formatTimeSpan } from "../subscriptions/draft";
  import DurationInput from "../subscriptions/DurationInput.svelte";

  let { label, placeholder, value = $bindable() }: { label: string; placeholder: string; value: string | null | undefined } = $props();

  // DurationInput writes its value when it mounts, which must not count as a change.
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
