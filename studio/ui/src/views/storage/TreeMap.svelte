<!-- A treemap of a part's children and grandchildren, with areas proportional to their sizes. -->
<script lang="ts">
  import { formatBytes } from "../../lib/format";
  import type { StoragePart } from "./parts";
  import { squarify, type Box } from "./squarify";

  // linkTo returns the URL of the part that a path of names leads to, starting below part.
  let { part, linkTo }: { part: StoragePart; linkTo: (...path: string[]) => string } = $props();

  const TITLE_HEIGHT = 20; // in pixels, above the children of a tile
  const LABEL_WIDTH_MIN = 34; // the width in pixels that a name needs

  interface Tile extends Box<StoragePart> {
    path: string[]; // the argument for linkTo
    inner: boolean; // the tile shows a grandchild, and is drawn inside the tile of its parent
  }

  let width = $state(0);
  let height = $state(0);

  // boxes holds a tile for each child. If that tile is large enough, the tiles of the grandchildren
  // follow, laid out below its title and within a margin of 3 pixels.
  const boxes = $derived.by(() => {
    const list: Tile[] = [];
    for (const box of squarify(part.children ?? [], { x: 0, y: 0, width, height })) {
      list.push({ ...box, path: [box.item.name], inner: false });
      if (!box.item.children || box.width < 2 * LABEL_WIDTH_MIN || box.height < TITLE_HEIGHT + LABEL_WIDTH_MIN) continue;
      const inside = { x: box.x + 3, y: box.y + TITLE_HEIGHT, width: box.width - 7, height: box.height - TITLE_HEIGHT - 4 };
      for (const b of squarify(box.item.children, inside)) list.push({ ...b, path: [box.item.name, b.item.name], inner: true });
    }
    return list;
  });
</script>

<div class="map" bind:clientWidth={width} bind:clientHeight={height}>
  {#each boxes as box (box.path.join("\n"))}
    <svelte:element
      this={box.item.children ? "a" : "div"}
      href={box.item.children ? linkTo(...box.path) : undefined}
      class={["box", box.item.kind, { inner: box.inner }]}
      title="{box.item.title}: {formatBytes(box.item.size)}"
      tabindex={box.inner ? -1 : undefined}
      style:transform="translate({box.x}px, {box.y}px)"
      style:width="{Math.max(0, box.width - 1)}px"
      style:height="{Math.max(0, box.height - 1)}px"
    >
      {#if box.width > LABEL_WIDTH_MIN && box.height > TITLE_HEIGHT}<span>{box.item.title} <i>{formatBytes(box.item.size)}</i></span>{/if}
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
    font-size: var(--font-size-sm);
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
    --tint: var(--io-flush);
  }
  .tree {
    --tint: var(--syntax-keyword);
  }
  .files {
    --tint: var(--io-journal);
  }
  .free,
  .metadata {
    --tint: var(--muted);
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
