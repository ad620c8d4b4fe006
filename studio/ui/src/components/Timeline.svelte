<!--
  Rows of canvases on a shared time axis, which the user pans and zooms with the keyboard, the wheel
  and the pointer. Each child is a TimelineRow.
-->
<script lang="ts" module>
  // HoverPoint is the position of the pointer in the window, and the time at that position.
  export interface HoverPoint {
    x: number;
    y: number;
    at: number;
  }
</script>

<script lang="ts">
  import type { Snippet } from "svelte";

  import { formatClock } from "../lib/format";
  import type { Timeline } from "../lib/timeline.svelte";
  import TimeAxis from "./TimeAxis.svelte";

  let {
    timeline,
    legend,
    children,
    hover = $bindable(),
    tooltip,
  }: {
    timeline: Timeline;
    legend: [color: string, name: string][]; // the colors are CSS variables from app.css
    children: Snippet;
    // The parent sets hover while the pointer is over a row, and this component clears it when the
    // pointer leaves. The tooltip is shown while hover is set.
    hover: HoverPoint | null;
    tooltip: Snippet; // describes what is under the pointer
  } = $props();

  let container: HTMLDivElement;

  // fractionAt returns the horizontal position of the pointer as a fraction of the width of the
  // canvases: 0 at their left edge, and 1 at their right edge. It is negative over the row titles.
  const fractionAt = (event: MouseEvent) => {
    const box = container.getBoundingClientRect();
    return (event.clientX - (box.right - timeline.width)) / timeline.width;
  };

  // hoverPointAt returns the HoverPoint of a mouse event.
  export const hoverPointAt = (event: MouseEvent): HoverPoint => ({
    x: event.clientX,
    y: event.clientY,
    at: timeline.span.from + fractionAt(event) * timeline.length,
  });

  function onKeydown(event: KeyboardEvent) {
    const actions: Record<string, () => void> = {
      ArrowLeft: () => timeline.show(timeline.span.to - timeline.length / 8),
      ArrowRight: () => timeline.show(timeline.span.to + timeline.length / 8),
      "+": () => timeline.zoom(1 / 1.5),
      "=": () => timeline.zoom(1 / 1.5),
      "-": () => timeline.zoom(1.5),
      Home: timeline.showAll,
      End: timeline.resume,
      " ": timeline.togglePause,
    };
    if (event.ctrlKey || event.metaKey || event.altKey || !actions[event.key]) return;
    event.preventDefault();
    actions[event.key]!();
  }

  // onWheel pans if Shift is held or the movement is mostly horizontal. Otherwise it zooms around
  // the time under the pointer.
  function onWheel(event: WheelEvent) {
    if (fractionAt(event) < 0) return; // over the row titles, the wheel scrolls the page
    event.preventDefault();
    const panDelta = event.shiftKey ? event.deltaY || event.deltaX : Math.abs(event.deltaX) > Math.abs(event.deltaY) ? event.deltaX : 0;
    if (panDelta) timeline.show(timeline.span.to + (panDelta * timeline.length) / timeline.width);
    else timeline.zoom(Math.exp(event.deltaY / 400), fractionAt(event));
  }

  // startDrag pans the timeline while the primary button is held. A movement of up to 3 pixels does
  // not start a drag yet.
  function startDrag(event: PointerEvent) {
    if (event.button !== 0 || fractionAt(event) < 0) return;
    const [x, to] = [event.clientX, timeline.span.to];
    container.setPointerCapture(event.pointerId);
    container.onpointermove = (e) => {
      timeline.dragging ||= Math.abs(e.clientX - x) > 3;
      if (timeline.dragging) timeline.show(to - ((e.clientX - x) * timeline.length) / timeline.width);
    };
    container.onpointerup = container.onpointercancel = () => {
      container.onpointermove = null;
      timeline.dragging = false;
    };
  }
</script>

<!--
  svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions (the
  timeline has keyboard controls)
-->
<div
  class="tracks"
  role="group"
  tabindex="0"
  aria-label="Timeline. Use the arrow keys to move, plus and minus to zoom, Home to show all, Space to pause"
  bind:this={container}
  onkeydown={onKeydown}
  onwheel={onWheel}
  onpointerdown={startDrag}
  onpointerleave={() => (hover = null)}
>
  <div class="legend small">
    {#each legend as [color, name] (color)}<span><i style:background="var({color})"></i> {name}</span>{/each}
  </div>
  <div bind:clientWidth={timeline.width}><TimeAxis span={timeline.span} /></div>
  {@render children()}
</div>

{#if hover}
  <div class="tooltip" role="tooltip" style:left="{Math.min(hover.x + 14, innerWidth - 290)}px" style:top="{hover.y + 16}px">
    <p class="muted small">{formatClock(hover.at)}</p>
    {@render tooltip()}
  </div>
{/if}

<style>
  .tracks {
    position: relative;
    display: grid;
    overflow: hidden;
    grid-template-columns: 250px minmax(0, 1fr);
    background: var(--surface);
    cursor: grab;
    touch-action: pan-y;
    user-select: none;
  }
  .tracks:focus-visible {
    outline-offset: -2px;
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 10px;
    padding: 0 12px;
    border-bottom: 1px solid var(--border);
  }
  .legend i {
    display: inline-block;
    width: 9px;
    height: 9px;
    border-radius: 2px;
  }
  .tooltip {
    position: fixed;
    z-index: 6;
    display: grid;
    gap: 4px;
    width: 276px;
    padding: 8px 12px;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    background: var(--surface-raised);
    box-shadow: var(--shadow);
    overflow-wrap: anywhere;
    pointer-events: none;
  }
  @media (max-width: 760px) {
    .tracks {
      grid-template-columns: 130px minmax(0, 1fr);
    }
  }
</style>
