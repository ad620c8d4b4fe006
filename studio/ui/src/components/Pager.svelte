<!-- Pagination controls for a list. They are hidden while the list fits on one page. -->
<script lang="ts" module>
  // clampPageStart returns the first index of the page that contains row `start`, or of the last
  // page if the list has become shorter.
  export const clampPageStart = (start: number, size: number, total: number) =>
    Math.max(0, Math.floor(Math.min(start || 0, total - 1) / size)) * size;
</script>

<script lang="ts">
  import { formatCount } from "../lib/format";

  // label names the list for screen readers. start is the index of the first row on the page, size
  // is the number of rows per page, and total is the number of rows in the list.
  let {
    label,
    start,
    size,
    total,
    onMove,
  }: { label: string; start: number; size: number; total: number; onMove: (start: number) => void } = $props();

  const lastPageStart = $derived(clampPageStart(total, size, total));
  const buttons = $derived([
    { name: "First", to: 0 },
    { name: "Previous", to: Math.max(0, start - size) },
    { name: "Next", to: Math.min(lastPageStart, start + size) },
    { name: "Last", to: lastPageStart },
  ]);
</script>

{#if total > size}
  <nav aria-label="Pages of {label}">
    <span class="muted">{formatCount(start + 1)}–{formatCount(Math.min(start + size, total))} of {formatCount(total)}</span>
    <!--
      The buttons use aria-disabled, because a disabled button would lose the focus at the end of
      the list.
    -->
    {#each buttons as { name, to } (name)}
      <button class="button ghost" aria-disabled={to === start} onclick={() => onMove(to)}>{name}</button>
    {/each}
  </nav>
{/if}

<style>
  nav {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    padding: 8px 0 0 12px;
  }
  span {
    margin-right: auto;
    font-variant-numeric: tabular-nums;
  }
  .button[aria-disabled="true"] {
    color: var(--muted);
    cursor: default;
  }
</style>
