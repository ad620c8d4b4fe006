<!-- A treemap of a part's children and grandchildren, with areas proportional to their sizes. -->
<script lang="ts">
  import { bytes } from "../../lib/format";
  import type { Part } from "./parts";
  import { squarify, type Box } from "./squarify";

  let { part, to }: { part: Part; to: (...path: string[]) => string } = $props();

  const TITLE = 20; // in pixels, above the children of a tile
  const ROOM = 34; // the width in pixels that a name needs

  interface Shown extends Box<Part> {
    path: string[];
    inner: boolean;
  }

  let width = $state(0);
  let height = $state(0);

  const boxes = $derived.by(() => {
    const list: Shown[] = [];
    for (const box of squarify(part.parts ?? [], { x: 0, y: 0, width, height })) {
      list.push({ ...box, path: [box.of.name], inner: false });
      if (!box.of.parts || box.width < 2 * ROOM || box.height < TITLE + ROOM) continue;
      const inside = { x: box.x + 3, y: box.y + TITLE, width: box.width - 7, height: box.height - TITLE - 4 };
      for (const b of squarify(box.of.parts, inside)) list.push({ ...b, path: [box.of.name, b.of.name], inner: true });
    }
    return list;
  });
</script>

<div class="map" bind:clientWidth={width} bind:clientHeight={height}>
  {#each boxes as box (box.path.join("\n"))}
    <svelte:element
      this={box.of.parts ? "a" : "div"}
      href={box.of.parts ? to(...box.path) : undefined}
      class="box {box.of.kind}"
      class:inner={box.inner}
      title="{box.of.title}: {bytes(box.of.size)}"
      tabindex={box.inner ? -1 : undefined}
      style:transform="translate({box.x}px, {box.y}px)"
      style:width="{Math.max(0, box.width - 1)}px"
      style:height="{Math.max(0, box.height - 1)}px"
    >
      {#if box.width > ROOM && box.height > TITLE}<span>{box.of.title} <i>{bytes(box.of.size)}</i></span>{/if}
    </svelte:element>
  {/each}
</div>

<style>
  .map {
    position: relative;
    height: 100%;
    overflow: hidden;
  }
  .box {
    --tint: var(--accent);
    position: absolute;
    overflow: hidden;
    border-radius: 3px;
    background: color-mix(in srgb, var(--tint) 16%, var(--surface));
    color: var(--text);
    font-size: var(--small);
    line-height: 18px;
  }
  .box.inner {
    background: color-mix(in srgb, var(--tint) 26%, var(--surface));
  }
  a.box:hover {
    background: color-mix(in srgb, var(--tint) 36%, var(--surface));
    text-decoration: none;
  }
  .index {
    --tint: var(--flush);
  }
  .tree {
    --tint: var(--key);
  }
  .files {
    --tint: var(--journal);
  }
  .free,
  .upkeep {
    --tint: var(--soft);
  }
  span {
    display: block;
    overflow: hidden;
    padding: 0 5px;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  i {
    font-style: normal;
    opacity: 0.8;
  }
</style>
