<!--
  Rows of canvases on a shared time axis, which the user pans and zooms with the keyboard, the wheel
  and the pointer. Each child is a TimelineRow.
-->
<script lang="ts" module>
  // HoverPoint is the position of the pointer in the window, and the time at that position.
  export interface Over {
    x: number;
    y: number;
    at: number;
  }
</script>

<script lang="ts">
  import type { Snippet } from "svelte";

  import { clock } from "../lib/format";
  import type { Timeline } from "../lib/timeline.svelte";
  import Axis from "./Axis.svelte";

  let {
    line,
    legend,
    children,
    over = $bindable(),
    told,
  }: {
    line: Timeline;
    legend: [colour: string, name: string][]; // the colors are CSS variables from app.css
    children: Snippet;
    over: Over | null; // set by the parent while the pointer is over a row
    told: Snippet; // describes what is under the pointer
  } = $props();

  let pictures: HTMLDivElement;

  const shareAt = (event: MouseEvent) => {
    const box = pictures.getBoundingClientRect();
    return (event.clientX - (box.right - line.width)) / line.width;
  };

  // find returns the HoverPoint of a mouse event.
  export const find = (event: MouseEvent): Over => ({
    x: event.clientX,
    y: event.clientY,
    at: line.span.from + shareAt(event) * line.length,
  });

  function press(event: KeyboardEvent) {
    const acts: Record<string, () => void> = {
      ArrowLeft: () => line.show(line.span.to - line.length / 8),
      ArrowRight: () => line.show(line.span.to + line.length / 8),
      "+": () => line.zoom(1 / 1.5),
      "=": () => line.zoom(1 / 1.5),
      "-": () => line.zoom(1.5),
      Home: line.all,
      End: line.goOn,
      " ": line.hold,
    };
    if (event.ctrlKey || event.metaKey || event.altKey || !acts[event.key]) return;
    event.preventDefault();
    acts[event.key]!();
  }

  function wheel(event: WheelEvent) {
    if (shareAt(event) < 0) return; // over the row titles, the wheel scrolls the page
    event.preventDefault();
    const along = event.shiftKey ? event.deltaY || event.deltaX : Math.abs(event.deltaX) > Math.abs(event.deltaY) ? event.deltaX : 0;
    if (along) line.show(line.span.to + (along * line.length) / line.width);
    else line.zoom(Math.exp(event.deltaY / 400), shareAt(event));
  }

  function drag(event: PointerEvent) {
    if (event.button !== 0 || shareAt(event) < 0) return;
    const [x, to] = [event.clientX, line.span.to];
    pictures.setPointerCapture(event.pointerId);
    pictures.onpointermove = (e) => {
      line.dragging ||= Math.abs(e.clientX - x) > 3;
      if (line.dragging) line.show(to - ((e.clientX - x) * line.length) / line.width);
    };
    pictures.onpointerup = pictures.onpointercancel = () => {
      pictures.onpointermove = null;
      line.dragging = false;
    };
  }
</script>

<!--
  svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions (the
  timeline has keyboard controls)
-->
<div
  class="pictures"
  role="group"
  tabindex="0"
  aria-label="Timeline. Use the arrow keys to move, plus and minus to zoom, Home to show all, Space to pause"
  bind:this={pictures}
  onkeydown={press}
  onwheel={wheel}
  onpointerdown={drag}
  onpointerleave={() => (over = null)}
>
  <div class="legend small">
    {#each legend as [colour, name] (colour)}<span><i style:background="var({colour})"></i> {name}</span>{/each}
  </div>
  <div bind:clientWidth={line.width}><Axis span={line.span} /></div>
  {@render children()}
</div>

{#if over}
  <div class="over" role="tooltip" style:left="{Math.min(over.x + 14, innerWidth - 290)}px" style:top="{over.y + 16}px">
    <p class="soft small">{clock(over.at)}</p>
    {@render told()}
  </div>
{/if}

<style>
  .pictures {
    position: relative;
    display: grid;
    overflow: hidden;
    grid-template-columns: 250px minmax(0, 1fr);
    background: var(--surface);
    cursor: grab;
    touch-action: pan-y;
    user-select: none;
  }
  .pictures:focus-visible {
    outline-offset: -2px;
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 10px;
    padding: 0 12px;
    border-bottom: 1px solid var(--line);
  }
  .legend i {
    display: inline-block;
    width: 9px;
    height: 9px;
    border-radius: 2px;
  }
  .over {
    position: fixed;
    z-index: 6;
    display: grid;
    gap: 4px;
    width: 276px;
    padding: 8px 12px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow: var(--shadow);
    overflow-wrap: anywhere;
    pointer-events: none;
  }
  @media (max-width: 760px) {
    .pictures {
      grid-template-columns: 130px minmax(0, 1fr);
    }
  }
</style>
