// Draws the timeline row of one storage environment, with one lane per track. Time runs to the
// right, and the height of a bar shows the size of the write.

import type { TimeRange } from "../../lib/timeline.svelte";
import { endTime, TRACKS, eventTrack, type Environment, type Event, type Track } from "./recording";

export const LANE_HEIGHT = 20; // in pixels
const GAP = 3; // the space above each lane

const COLORS: Record<Track, string> = { journal: "--journal", flush: "--flush", sync: "--sync", other: "--soft" };

// visibleTracks returns the tracks to draw for env.
export const visibleTracks = (env: Environment): Track[] => TRACKS.filter((track) => track !== "other" || env.hasOtherEvents);

export const laneAt = (env: Environment, y: number): Track | undefined => visibleTracks(env)[Math.floor(y / LANE_HEIGHT)];

// barHeight returns the height of an event's bar, on a logarithmic scale from 4 KiB to 64 MiB. A
// sync writes no bytes itself, and gets the full height.
function barHeight(e: Event): number {
  const max = LANE_HEIGHT - GAP;
  if (e.size === 0) return max;
  return Math.round(Math.min(max, Math.max(5, 5 + ((max - 5) * Math.log2(e.size / 4096)) / 14)));
}

// visibleEvents yields the events that overlap the range, newest first.
export function* visibleEvents(env: Environment, { from, to }: TimeRange): Generator<Event> {
  for (let i = env.events.length - 1; i >= 0; i--) {
    const e = env.events[i]!;
    if (endTime(e) < from) return; // events are sorted by end time
    if (e.start <= to) yield e;
  }
}

export function draw(canvas: HTMLCanvasElement, env: Environment, span: TimeRange, color: (colorName: string) => string) {
  const context = canvas.getContext("2d")!;
  const { width } = canvas;
  const ratio = canvas.height / (visibleTracks(env).length * LANE_HEIGHT);
  const scale = width / (span.to - span.from);
  const pixelRange = (start: number, endMs: number) => {
    const first = Math.max(0, Math.floor((start - span.from) * scale));
    return [first, Math.min(width, Math.max(first + 1, Math.ceil((endMs - span.from) * scale)))] as const;
  };
  context.clearRect(0, 0, width, canvas.height);

  // If several events share a pixel column, the tallest one wins.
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
    const paint = (heights: Uint8Array, colorName: string, alpha: number) => {
      context.globalAlpha = alpha;
      context.fillStyle = color(colorName);
      for (let x = 0, next = 1; x < width; x = next, next++) {
        while (next < width && heights[next] === heights[x]) next++;
        if (heights[x]) context.fillRect(x, (bottom - heights[x]!) * ratio, next - x, heights[x]! * ratio);
      }
    };
    paint(backdrop, COLORS[track], 0.35);
    paint(bars, COLORS[track], 1);
    paint(
      failed.map((f) => f * 4),
      "--bad",
      1,
    );
  });
}
