<!--
  Plots the locations in the first results on a world map. The map is bundled with the Studio, so it
  needs no network.
-->
<script lang="ts">
  import { feature } from "topojson-client";
  import world from "world-atlas/land-110m.json";

  import { pluralize } from "../../lib/format";
  import { link } from "../../lib/router.svelte";
  import type { GeoPoint } from "./locations";

  // rows is the number of results searched for locations.
  let { locations, rows }: { locations: GeoPoint[]; rows: number } = $props();

  // outline returns the SVG path of a polygon ring, whose points are [longitude, latitude]. Where
  // the ring crosses the 180th meridian, its longitude jumps by about 360 degrees. wrapOffset
  // undoes these jumps, so that the ring continues beyond the edge of the map, and a shifted copy
  // draws that part on the opposite side.
  function outline(ring: [number, number][]): string {
    let wrapOffset = 0;
    const line = ring.map(([x, y], i) => {
      const step = x - ring[Math.max(0, i - 1)]![0];
      if (Math.abs(step) > 180) wrapOffset -= Math.sign(step) * 360;
      return [x + wrapOffset, -y] as const;
    });
    // If the jumps do not cancel out, the ring circles the South Pole, as Antarctica does. It is
    // closed along the bottom edge of the map, so that it encloses the pole.
    if (wrapOffset) line.push([line.at(-1)![0], 90], [line[0]![0], 90]);
    const [west, east] = [Math.min(...line.map(([x]) => x)), Math.max(...line.map(([x]) => x))];
    return [-360, 0, 360]
      .filter((shift) => west + shift < 180 && east + shift > -180)
      .map((shift) => "M" + line.map(([x, y]) => `${(x + shift).toFixed(2)} ${y.toFixed(2)}`).join("L") + "Z")
      .join("");
  }

  // The map is an equirectangular projection in degrees: x is the longitude, and y is the negated
  // latitude, because y points down in SVG.
  const { features } = feature(world as any, (world as any).objects.land) as any;
  const land: string = features
    .flatMap((f: any) => (f.geometry.type === "Polygon" ? [f.geometry.coordinates] : f.geometry.coordinates))
    .flat()
    .map(outline)
    .join("");

  let zoomSteps = $state(0); // positive values zoom out, each step by a factor of 1.25

  // viewBox is centered on the locations, and twice as wide as high. Before zooming, it covers them
  // with a margin of 20%, and is at least 4 degrees wide.
  const viewBox = $derived.by(() => {
    const xs = locations.map((p) => p.longitude);
    const ys = locations.map((p) => -p.latitude);
    const [left, right, top, bottom] = [Math.min(...xs), Math.max(...xs), Math.min(...ys), Math.max(...ys)];
    const width = Math.min(360, Math.max(4, (right - left) * 1.2, (bottom - top) * 2.4) * 1.25 ** zoomSteps);
    return { x: (left + right) / 2 - width / 2, y: (top + bottom) / 2 - width / 4, width, height: width / 2 };
  });
</script>

<div class="map-container">
  <p class="muted small">
    {pluralize(locations.length, "location")} in the first {pluralize(rows, "result")}
    <button class="button ghost" onclick={() => zoomSteps--}>Zoom in</button>
    <button class="button ghost" onclick={() => zoomSteps++}>Zoom out</button>
  </p>
  <svg viewBox="{viewBox.x} {viewBox.y} {viewBox.width} {viewBox.height}" role="group" aria-label="Map">
    <path d={land} stroke-width={viewBox.width / 1200} />
    {#each locations as p, i (i)}
      <a href={link("document", { id: p.id })} tabindex="-1">
        <title>{p.id}</title>
        <circle cx={p.longitude} cy={-p.latitude} r={viewBox.width / 160} stroke-width={viewBox.width / 900} />
      </a>
    {/each}
  </svg>
</div>

<style>
  .map-container {
    display: flex;
    flex-direction: column;
    height: 100%;
    padding: 6px 12px 12px;
  }
  svg {
    flex: 1;
    min-height: 0;
    border: 1px solid var(--border);
    border-radius: var(--radius);
    background: var(--page-bg);
  }
  path {
    fill: var(--hover-bg);
    stroke: var(--muted);
  }
  circle {
    fill: var(--accent);
    stroke: var(--surface);
  }
</style>
