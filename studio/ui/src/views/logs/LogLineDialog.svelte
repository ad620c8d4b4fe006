<!-- A dialog that shows one log line with all its fields, untruncated. -->
<script lang="ts">
  import Dialog from "../../components/Dialog.svelte";
  import { formatClock, formatTime } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import { LEVELS, parseLine, type LogLine } from "./line";

  let { line, close }: { line: LogLine; close: () => void } = $props();

  const parts = $derived(parseLine(line));
  const level = $derived(LEVELS[line.Level]);
</script>

<Dialog title={parts.message} width={760} {close}>
  <dl>
    <dt>time</dt>
    <dd>{formatTime(line.At).slice(0, 10)} {formatClock(Date.parse(line.At))}</dd>
    <dt>level</dt>
    <dd><span class="tag {level?.kind}">{level?.name ?? line.Level}</span></dd>
    {#each parts.fields as [name, value], i (i)}
      <dt>{name}</dt>
      <dd>
        {#if name === "db"}<a href={link("statistics", {}, value)}>{value}</a>{:else}<pre>{value}</pre>{/if}
      </dd>
    {/each}
  </dl>
  {#snippet actions()}
    <button type="button" class="button" onclick={() => navigator.clipboard.writeText(line.Text)}>Copy line</button>
  {/snippet}
</Dialog>

<style>
  dl {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 5px 18px;
    max-height: 60vh;
    margin: 0;
    overflow: auto;
  }
  dt {
    color: var(--muted);
  }
  dd {
    margin: 0;
  }
</style>
