<!-- An input for a cron schedule, with the next run times as computed by the server. -->
<script lang="ts" module>
  // NextRuns is the server's response for one cron expression: its next run times, or why it is
  // invalid.
  export interface NextRuns {
    Next: string[] | null;
    Error: string | null;
  }
</script>

<script lang="ts">
  import { describeCron, PRESETS } from "./cron";
  import { formatLocal, parseTime } from "./times";

  let { label, value = $bindable(), nextRuns }: { label: string; value: string; nextRuns: NextRuns | undefined } = $props();

  const id = $props.id();
  // preset is the selected option of the drop-down list: one of PRESETS, "" for no schedule, or
  // "custom" for any other expression.
  const preset = $derived(value.trim() === "" || PRESETS.includes(value.trim()) ? value.trim() : "custom");
</script>

<div class="field">
  <span aria-hidden="true">{label}</span>
  <div class="input-group">
    <select class="input" aria-label={label} bind:value={() => preset, (cron) => (value = cron)}>
      <option value="">Not scheduled</option>
      {#each PRESETS as cron (cron)}<option value={cron}>{describeCron(cron)}</option>{/each}
      <option value="custom" disabled>Custom</option>
    </select>
    <input
      class="input mono"
      aria-label="Cron expression of {label.toLowerCase()}"
      aria-describedby={id}
      aria-invalid={!!nextRuns?.Error}
      placeholder="min hour day month weekday"
      autocomplete="off"
      spellcheck="false"
      bind:value
    />
  </div>
  <p {id} class="small {nextRuns?.Error ? 'error' : 'muted'}">
    {#if nextRuns?.Error}{nextRuns.Error}
    {:else if nextRuns?.Next?.length}Next, in your local time: {nextRuns.Next.slice(0, 3)
        .map((t) => formatLocal(parseTime(t)).slice(0, 16))
        .join(", ")}{/if}
  </p>
</div>

<style>
  .input-group {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(200px, 100%), 1fr));
    gap: 6px 12px;
  }
  p {
    min-height: 1.45em;
    overflow-wrap: anywhere;
  }
</style>
