// Draws the timeline row of one storage environment. The row has one lane, a horizontal strip, for
// each track, which is a category of events (see TRACKS). Time runs to the right, and the height of
// a bar shows the size of the write.

import type { TimeRange } from "../../lib/timeline.svelte";
import { endTime, TRACKS, eventTrack, type Environment, type IoEvent, type Track } from "./recording";

export const LANE_HEIGHT = 20; // in pixels
const GAP = 3; // the space above each lane

const COLORS: Record<Track, string> = { journal: "--io-journal", flush: "--io-flush", sync: "--io-sync", other: "--muted" };

// visibleTracks returns the tracks to draw for env.
export const visibleTracks = (env: Environment): Track[] => TRACKS.filter((track) => track !== "other" || env.hasOtherEvents);

// laneAt returns the track whose lane is y pixels below the top of the row of env.
export const laneAt = (env: Environment, y: number): Track | undefined => visibleTracks(env)[Math.floor(y / LANE_HEIGHT)];

// barHeight returns the height of an event's bar in pixels. The scale is logarithmic, from 5 pixels
// at 4 KiB to the full height at 64 MiB, which is 14 doublings more. An event that writes no bytes
// itself, such as a sync, gets the full height.
function barHeight(e: IoEvent): number {
  const max = LANE_HEIGHT - GAP;
  if (e.size === 0) return max;
  return Math.round(Math.min(max, Math.max(5, 5 + ((max - 5) * Math.log2(e.size / 4096)) / 14)));
}

// visibleEvents yields the events that overlap the range, newest first.
export function* visibleEvents(env: Environment, { from, to }: TimeRange): Generator<IoEvent> {
  for (let i = env.events.length - 1; i >= 0; i--) {
    const e = env.events[i]!;
    if (endTime(e) < from) return; // events are sorted by end time
    if (e.start <= to) yield e;
  }
}

// draw paints the events of env that overlap span. color resolves the name of a CSS variable.
export function draw(canvas: HTMLCanvasElement, env: Environment, span: TimeRange, color: (colorName: string) => string) {
  const context = canvas.getContext("2d")!;
  const { width } = canvas;
  const pixelRatio = canvas.height / (visibleTracks(env).length * LANE_HEIGHT);
  const scale = width / (span.to - span.from);
  const pixelRange = (start: number, endMs: number) => {
    const first = Math.max(0, Math.floor((start - span.from) * scale));
    return [first, Math.min(width, Math.max(first + 1, Math.ceil((endMs - span.from) * scale)))] as const;
  };
  context.clearRect(0, 0, width, canvas.height);

  // Each lane has three arrays with one element per pixel column. bars holds the height of the
  // tallest event in the column. backdrop holds the height of a translucent band behind the bars,
  // which marks a whole flush or an operation that is still running. failed is 1 where an event
  // failed, and is drawn as a red mark 4 pixels high.
  const pixels = Object.fromEntries(
    visibleTracks(env).map((track) => [
      track,
      { bars: new Uint8Array(width), backdrop: new Uint8Array(width), failed: new Uint8Array(width) },
    ]),
  );
  for (const e of visibleEvents(env, span)) {
    const lane = pixels[eventTrack(e.type)]!;
    const [first, last] = pixelRange(e.start, endTime(e));
    const bars = e.type === "Flush" ? lane.backdrop : lane.bars;
    const height = e.type === "Flush" ? LANE_HEIGHT - GAP : barHeight(e);
    for (let x = first; x < last; x++) {
      if (bars[x]! < height) bars[x] = height;
      if (e.failed) lane.failed[x] = 1;
    }
  }
  // Operations that are still running are drawn up to the present.
  for (const r of env.running) {
    const lane = pixels[eventTrack(r.type)];
    if (lane) lane.backdrop.fill(LANE_HEIGHT - GAP, ...pixelRange(r.start, span.to));
  }

  visibleTracks(env).forEach((track, i) => {
    const { bars, backdrop, failed } = pixels[track]!;
    const bottom = (i + 1) * LANE_HEIGHT;
    // paint draws one rectangle for each run of columns that have the same height.
    const paint = (heights: Uint8Array, colorName: string, alpha: number) => {
      context.globalAlpha = alpha;
      context.fillStyle = color(colorName);
      for (let x = 0, next = 1; x < width; x = next, next++) {
        while (next < width && heights[next] === heights[x]) next++;
        if (heights[x]) context.fillRect(x, (bottom - heights[x]!) * pixelRatio, next - x, heights[x]! * pixelRatio);
      }
    };
    paint(backdrop, COLORS[track], 0.35);
    paint(bars, COLORS[track], 1);
    paint(
      failed.map((f) => f * 4),
      "--error",
      1,
    );
  });
}
