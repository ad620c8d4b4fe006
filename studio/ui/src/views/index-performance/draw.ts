// Draws the timeline row of one index. Each batch is a bar as long as its duration, divided into
// its steps. For merged small batches, the height shows the fraction of the time that they were
// busy.

import type { TimeRange } from "../../lib/timeline.svelte";
import { busyTime, visibleBatches, ORDER, STEPS, type Batch, type Index, type Step } from "./batches";

export const HEIGHT = 36; // in pixels
const GAP = 4; // the space above the bars
const HEIGHT_FRACTION_MIN = 0.2; // the lowest bar, as a fraction of the full height
const STEPS_WIDTH_MIN = 5; // in pixels; in a narrower bar the steps cannot be told apart

const slowestStep = (b: Batch): Step => ORDER.reduce((a, s) => ((b.steps[s] ?? 0) > (b.steps[a] ?? 0) ? s : a));

export function draw(canvas: HTMLCanvasElement, index: Index, span: TimeRange, color: (name: string) => string) {
  const context = canvas.getContext("2d")!;
  const { width, height } = canvas;
  const scale = width / (span.to - span.from);
  const gap = (GAP * height) / HEIGHT;
  context.clearRect(0, 0, width, height);
  for (const b of visibleBatches(index, span)) {
    const from = (b.start - span.from) * scale;
    const barWidth = Math.max(1, (b.end - b.start) * scale);
    const worked = busyTime(b);
    const barHeight = Math.round((height - gap) * Math.max(HEIGHT_FRACTION_MIN, Math.min(1, worked / Math.max(b.end - b.start, 1e-3))));
    const bar = (at: number, length: number, name: string) => {
      context.fillStyle = color(name);
      context.fillRect(at, height - barHeight, length, barHeight);
    };
    if (barWidth < STEPS_WIDTH_MIN) bar(from, barWidth, STEPS[slowestStep(b)][1]);
    else {
      let at = from;
      for (const s of ORDER) {
        const length = ((b.steps[s] ?? 0) / worked) * barWidth;
        if (length) bar(at, length, STEPS[s][1]);
        at += length;
      }
    }
    if (b.failed || b.error) {
      context.fillStyle = color("--bad");
      context.fillRect(from, 0, Math.max(2, barWidth), gap);
    }
  }
}
