<!-- An input for a property of a definition that is a time span, such as "1.00:00:00". -->
<script lang="ts">
  import { millisecondsOf, timeSpan } from "../subscriptions/draft";
  import Duration from "../subscriptions/Duration.svelte";

  let { label, empty, value = $bindable() }: { label: string; empty: string; value: string | null | undefined } = $props();

  // DurationInput writes its value when it mounts, which must not count as a change.
  function set(ms: number | null) {
    if (ms !== millisecondsOf(value)) value = ms ? timeSpan(ms) : null;
  }
</script>

<div><Duration {label} {empty} bind:value={() => millisecondsOf(value), set} /></div>

<style>
  div {
    max-width: 260px;
  }
</style>
