// Draws the timeline row of one index. Each batch is a bar as long as its duration, divided into
// its steps. For merged small batches, the height shows the fraction of the time that they were
// busy.

import type { Span } from "../../lib/timeline.svelte";
import { busy, inSight, ORDER, STEPS, type Batch, type Index, type Step } from "./batches";

export const HEIGHT = 36; // in pixels
const GAP = 4; // the space above the bars
const LEAST = 0.2; // the lowest bar, as a fraction of the full height
const NARROW = 5; // in pixels; in a narrower bar the steps cannot be told apart

const longest = (b: Batch): Step => ORDER.reduce((a, s) => ((b.steps[s] ?? 0) > (b.steps[a] ?? 0) ? s : a));

export function draw(canvas: HTMLCanvasElement, index: Index, span: Span, colour: (name: string) => string) {
  const context = canvas.getContext("2d")!;
  const { width, height } = canvas;
  const scale = width / (span.to - span.from);
  const gap = (GAP * height) / HEIGHT;
  context.clearRect(0, 0, width, height);
  for (const b of inSight(index, span)) {
    const from = (b.start - span.from) * scale;
    const wide = Math.max(1, (b.end - b.start) * scale);
    const worked = busy(b);
    const tall = Math.round((height - gap) * Math.max(LEAST, Math.min(1, worked / Math.max(b.end - b.start, 1e-3))));
    const bar = (at: number, length: number, name: string) => {
      context.fillStyle = colour(name);
      context.fillRect(at, height - tall, length, tall);
    };
    if (wide < NARROW) bar(from, wide, STEPS[longest(b)][1]);
    else {
      let at = from;
      for (const s of ORDER) {
        const length = ((b.steps[s] ?? 0) / worked) * wide;
        if (length) bar(at, length, STEPS[s][1]);
        at += length;
      }
    }
    if (b.failed || b.error) {
      context.fillStyle = colour("--bad");
      context.fillRect(from, 0, Math.max(2, wide), gap);
    }
  }
}
