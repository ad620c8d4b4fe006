<!-- One row of a Timeline: a title and a canvas. -->
<script lang="ts">
  import { theme } from "../lib/preferences.svelte";

  let {
    name,
    title = name,
    note = "",
    hint = "",
    label,
    height,
    draw,
    onHover,
  }: {
    name: string; // identifies the row; tests find the canvas by it
    title?: string; // the visible text; defaults to name
    note?: string; // shown below the title
    hint?: string; // the tooltip of the title
    label: string; // the accessible name of the canvas
    height: number; // in pixels
    // Called again whenever reactive state that it reads changes. color resolves a CSS variable
    // from app.css.
    draw: (canvas: HTMLCanvasElement, color: (name: string) => string) => void;
    onHover: (event: PointerEvent) => void;
  } = $props();

  let canvas: HTMLCanvasElement;
  let width = $state(0);
  const pixelRatio = Math.min(2, devicePixelRatio);

  // color returns the value of a CSS variable, and caches it. A change of the theme creates a new
  // function with an empty cache, which also redraws the canvas.
  const color = $derived.by(() => {
    void theme.current;
    const style = getComputedStyle(document.documentElement);
    const cache = new Map<string, string>();
    return (name: string) => {
      if (!cache.has(name)) cache.set(name, style.getPropertyValue(name).trim());
      return cache.get(name)!;
    };
  });

  $effect(() => {
    const [w, h] = [Math.max(1, Math.round(width * pixelRatio)), Math.round(height * pixelRatio)];
    if (canvas.width !== w) canvas.width = w;
    if (canvas.height !== h) canvas.height = h;
    draw(canvas, color);
  });
</script>

<div class="name" title={[title, hint].filter(Boolean).join("\n")}>
  <b>{title}</b>
  {#if note}<span class="muted small">{note}</span>{/if}
</div>
<div class="track" role="img" aria-label={label} bind:clientWidth={width} style:height="{height}px">
  <canvas bind:this={canvas} data-name={name} onpointermove={onHover}></canvas>
</div>

<style>
  .name,
  .track {
    border-bottom: 1px solid var(--border);
  }
  .name {
    display: grid;
    align-content: center;
    padding: 2px 12px;
    overflow: hidden;
  }
  .name b {
    overflow: hidden;
    font-weight: 550;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .track {
    box-sizing: content-box;
    min-width: 0;
    overflow: hidden;
  }
  canvas {
    display: block;
    width: 100%;
    height: 100%;
  }
</style>
