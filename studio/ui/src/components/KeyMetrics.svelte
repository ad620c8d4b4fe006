<!-- The most important numbers of a view in large type, each below its name. -->
<script lang="ts" module>
  export interface KeyMetric {
    name: string;
    value: string;
    note?: string; // small text after the value
    warn?: boolean; // shows the note as a warning
  }
</script>

<script lang="ts">
  let { metrics }: { metrics: KeyMetric[] } = $props();
</script>

<dl>
  {#each metrics as { name, value, note, warn } (name)}
    <div>
      <dt>{name}</dt>
      <dd>
        {value}
        {#if note}<span class={["small", { muted: !warn, warning: warn }]}>{note}</span>{/if}
      </dd>
    </div>
  {/each}
</dl>

<style>
  dl {
    display: flex;
    flex-wrap: wrap;
    gap: 8px 40px;
    margin: 0 0 16px;
  }
  dt {
    color: var(--muted);
    font-size: var(--font-size-sm);
  }
  dd {
    margin: 0;
    font-size: 19px;
    font-variant-numeric: tabular-nums;
  }
</style>
