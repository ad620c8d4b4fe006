<!--
  A virtualized table for any number of rows: only the visible rows are in the DOM. The parent
  supplies row i once it has loaded it, and learns the visible rows from onVisibleRange. Rows that
  are not loaded yet appear as placeholders.

  Keyboard: the arrow keys, Page Up, Page Down, Home and End move. Space selects, and Enter opens.
  Tab goes to the buttons in the header, and to the links in the cells of the active row.
-->
<script lang="ts" module>
  export interface Column {
    key: string;
    title: string;
    width: number; // in pixels
    number?: boolean; // right-aligns the column
    fills?: boolean; // the column takes the remaining width
    sortable?: boolean; // the header is a button, if the grid has a sort prop
  }
</script>

<script lang="ts" generics="Row">
  import type { Snippet } from "svelte";
  import ArrowDown from "@lucide/svelte/icons/arrow-down";
  import ArrowUp from "@lucide/svelte/icons/arrow-up";

  let {
    label,
    columns,
    count,
    row,
    onVisibleRange,
    cell,
    selected,
    toggle,
    open,
    openOnClick = false,
    resize,
    order,
    sort,
  }: {
    label: string; // the accessible name
    columns: Column[];
    count: number;
    row: (i: number) => Row | undefined;
    // onVisibleRange receives the rendered rows, [from, to), which include the overscan rows.
    onVisibleRange?: (from: number, to: number) => void;
    // cell renders one cell of row i. active is true in the row that the keyboard acts on.
    cell: Snippet<[row: Row, column: Column, i: number, active: boolean]>;
    selected?: (i: number) => boolean; // if set, each row has a checkbox
    // toggle is called when the user selects or deselects row i. extendRange is true if Shift is
    // held; the parent should then apply the change from the last toggled row through row i.
    toggle?: (i: number, extendRange: boolean) => void;
    open?: (i: number) => void;
    openOnClick?: boolean; // a single click opens a row, instead of a double click
    resize?: (column: Column, width: number) => void; // if set, column borders can be dragged
    order?: { key: string; descending: boolean }; // the order in which the parent supplies the rows
    sort?: (column: Column) => void;
  } = $props();

  const ROW_HEIGHT = 32; // in pixels
  const OVERSCAN_ROWS = 6; // extra rows rendered above and below the visible range
  // Browsers limit an element's height to between 17 and 33 million pixels. The element that
  // scrolls is therefore at most this tall (scrollHeight), even if all rows together are taller
  // (fullHeight). In that case, each scrolled pixel moves the rows by more than a pixel.
  const SCROLL_HEIGHT_MAX = 15_000_000;

  let gridHeight = $state(432); // in pixels, including the header
  // height is the height of the visible rows. The header is as tall as one row.
  const height = $derived(Math.max(ROW_HEIGHT, gridHeight - ROW_HEIGHT));
  let scrollTop = $state(0);
  let activeRow = $state(0);
  let viewport: HTMLDivElement;

  const fullHeight = $derived(count * ROW_HEIGHT);
  const scrollHeight = $derived(Math.min(fullHeight, SCROLL_HEIGHT_MAX));
  // top is scrollTop scaled from scrollHeight to fullHeight: the distance from the first row of the
  // whole list to the first visible pixel. It equals scrollTop unless scrollHeight is capped.
  const top = $derived(scrollHeight > height ? (scrollTop * Math.max(0, fullHeight - height)) / (scrollHeight - height) : 0);
  const from = $derived(Math.max(0, Math.floor(top / ROW_HEIGHT) - OVERSCAN_ROWS));
  const to = $derived(Math.min(count, Math.ceil((top + height) / ROW_HEIGHT) + OVERSCAN_ROWS));
  const indices = $derived(Array.from({ length: Math.max(0, to - from) }, (_, k) => from + k));
  const hasCheckboxes = $derived(selected !== undefined);
  // The column of checkboxes is 38 pixels wide.
  const columnTemplate = $derived(
    (hasCheckboxes ? "38px " : "") + columns.map((c) => (c.fills ? `minmax(${c.width}px, 1fr)` : `${c.width}px`)).join(" "),
  );
  const width = $derived(columns.reduce((sum, c) => sum + c.width, hasCheckboxes ? 38 : 0));

  $effect(() => onVisibleRange?.(from, to));

  // scrollToTop scrolls to the first row. Call it when the rows have been replaced.
  export function scrollToTop() {
    viewport.scrollTop = scrollTop = activeRow = 0;
  }

  // activateRow makes row i, clamped to the list, the active row, and scrolls it into view.
  function activateRow(i: number) {
    activeRow = Math.max(0, Math.min(count - 1, i));
    const rowTop = activeRow * ROW_HEIGHT;
    let newTop = top;
    if (rowTop < top) newTop = rowTop;
    else if (rowTop + ROW_HEIGHT > top + height) newTop = rowTop + ROW_HEIGHT - height;
    else return;
    viewport.scrollTop = fullHeight > height ? (newTop * (scrollHeight - height)) / (fullHeight - height) : 0;
  }

  function onKeydown(event: KeyboardEvent) {
    const rowsPerPage = Math.max(1, Math.floor(height / ROW_HEIGHT) - 1);
    const steps: Record<string, number> = {
      ArrowDown: 1,
      ArrowUp: -1,
      PageDown: rowsPerPage,
      PageUp: -rowsPerPage,
      Home: -count,
      End: count,
    };
    if (event.key in steps) {
      viewport.focus(); // a focused link may be removed along with its row
      activateRow(activeRow + steps[event.key]!);
    } else if (event.key === " " && toggle && !(event.target instanceof HTMLButtonElement)) toggle(activeRow, event.shiftKey);
    else if (event.key === "Enter" && event.target === viewport && open) open(activeRow);
    else return;
    event.preventDefault();
  }

  function onRowClick(i: number) {
    activeRow = i;
    // a user who has selected text wants to copy it, not open the row
    if (openOnClick && getSelection()?.isCollapsed !== false) open?.(i);
  }

  function startResize(event: PointerEvent, column: Column) {
    const handle = event.currentTarget as HTMLElement;
    const start = event.clientX - column.width;
    handle.setPointerCapture(event.pointerId);
    handle.onpointermove = (e) => resize!(column, Math.max(60, e.clientX - start));
    handle.onpointerup = () => (handle.onpointermove = null);
  }
</script>

<div
  class="grid"
  role="grid"
  tabindex="0"
  aria-label={label}
  aria-rowcount={count + 1}
  aria-activedescendant={count > 0 && activeRow >= from && activeRow < to ? `row-${activeRow}` : undefined}
  style:--columns={columnTemplate}
  bind:this={viewport}
  bind:clientHeight={gridHeight}
  onscroll={() => (scrollTop = viewport.scrollTop)}
  onkeydown={onKeydown}
>
  <div class="head" role="row" aria-rowindex={1} style:width="{width}px">
    {#if hasCheckboxes}<span class="checkbox-cell" role="columnheader" aria-label="Selected"></span>{/if}
    {#each columns as column (column.key)}
      {const direction = $derived(order?.key !== column.key ? undefined : order.descending ? "descending" : "ascending")}
      <span role="columnheader" class={{ number: column.number }} title={column.title} aria-sort={direction}>
        {#if sort && column.sortable}
          <button onclick={() => sort(column)}>
            {#if direction}{const Arrow = $derived(order!.descending ? ArrowDown : ArrowUp)}<Arrow size={12} />{/if}
            {column.title}
          </button>
        {:else}
          {column.title}
        {/if}
        {#if resize}<i role="presentation" onpointerdown={(event) => startResize(event, column)}></i>{/if}
      </span>
    {/each}
  </div>
  <div class="rows" role="rowgroup">
    <div class="scroll-spacer" role="presentation" style:height="{scrollHeight}px" style:width="{width}px">
      {#each indices as i (i)}
        {const value = $derived(row(i))}
        <!-- svelte-ignore a11y_click_events_have_key_events (the grid handles the keyboard) -->
        <div
          id="row-{i}"
          role="row"
          tabindex="-1"
          class={["row", { active: i === activeRow, clickable: openOnClick }]}
          aria-rowindex={i + 2}
          aria-selected={hasCheckboxes ? selected!(i) : undefined}
          style:transform="translateY({scrollTop + i * ROW_HEIGHT - top}px)"
          style:width="{width}px"
          onclick={() => onRowClick(i)}
          ondblclick={() => openOnClick || open?.(i)}
        >
          {#if hasCheckboxes}
            <span class="checkbox-cell" role="gridcell">
              <input
                type="checkbox"
                tabindex="-1"
                aria-label="Select row {i + 1}"
                checked={selected!(i)}
                disabled={value === undefined}
                onclick={(event) => toggle?.(i, event.shiftKey)}
              />
            </span>
          {/if}
          {#each columns as column (column.key)}
            <span role="gridcell" class={{ number: column.number }}>
              {#if value !== undefined}{@render cell(value, column, i, i === activeRow)}{:else}<i class="pending"></i>{/if}
            </span>
          {/each}
        </div>
      {/each}
    </div>
  </div>
</div>

<style>
  .grid {
    position: relative;
    height: 100%;
    overflow: auto;
    background: var(--surface);
    overflow-anchor: none;
  }
  .grid:focus-visible {
    outline-offset: -2px;
  }
  .head {
    position: sticky;
    top: 0;
    z-index: 1;
    display: grid;
    grid-template-columns: var(--columns);
    height: 32px;
    min-width: 100%;
    border-bottom: 1px solid var(--border);
    background: var(--surface);
    color: var(--muted);
    font-size: var(--font-size-sm);
    font-weight: 550;
  }
  .rows {
    min-height: calc(100% - 32px);
  }
  .scroll-spacer {
    position: relative;
    min-width: 100%;
  }
  .row {
    position: absolute;
    top: 0;
    left: 0;
    display: grid;
    grid-template-columns: var(--columns);
    height: 32px;
    min-width: 100%;
    border-bottom: 1px solid var(--border);
  }
  .row:hover {
    background: var(--hover-bg);
  }
  .row[aria-selected="true"] {
    background: var(--selected-bg);
  }
  .grid:focus .row.active {
    box-shadow: inset 3px 0 var(--accent);
  }
  span {
    position: relative;
    padding: 0 10px;
    overflow: hidden;
    line-height: 31px;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .clickable {
    cursor: pointer;
  }
  .checkbox-cell {
    padding-left: 14px;
  }
  .head button {
    display: block;
    width: 100%;
    padding: 0;
    overflow: hidden;
    border: 0;
    outline-offset: -2px;
    background: none;
    text-align: inherit;
    text-overflow: ellipsis;
    white-space: nowrap;
    cursor: pointer;
  }
  .head button:hover,
  [aria-sort] {
    color: var(--text);
  }
  .head :global(svg) {
    vertical-align: -2px;
  }
  .head i {
    position: absolute;
    top: 6px;
    right: 0;
    width: 7px;
    height: 20px;
    border-right: 1px solid var(--border);
    cursor: col-resize;
  }
  .pending {
    display: inline-block;
    width: 60%;
    height: 9px;
    border-radius: 4px;
    background: var(--hover-bg);
  }
</style>
