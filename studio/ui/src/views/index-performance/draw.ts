// Draws the timeline row of one index. Each batch is a bar as long as its duration, divided into
// its steps. The server merges small batches that ran close together into one, which then includes
// the idle time between them. The height of a bar therefore shows the fraction of its duration in
// which the index was busy.

import type { TimeRange } from "../../lib/timeline.svelte";
import { busyTime, visibleBatches, STEP_ORDER, STEPS, type Batch, type Index, type Step } from "./batches";

export const HEIGHT = 36; // in pixels
const GAP = 4; // the space above the bars, in which a red strip marks a batch with errors
const HEIGHT_FRACTION_MIN = 0.2; // the lowest bar, as a fraction of the full height
const STEPS_WIDTH_MIN = 5; // in pixels; in a narrower bar the steps cannot be told apart

const slowestStep = (batch: Batch): Step => STEP_ORDER.reduce((a, s) => ((batch.steps[s] ?? 0) > (batch.steps[a] ?? 0) ? s : a));

// draw paints the batches of index that overlap span. color resolves the name of a CSS variable,
// such as the second element of an entry of STEPS. A bar that is too narrow to be divided has the
// color of its slowest step.
export function draw(canvas: HTMLCanvasElement, index: Index, span: TimeRange, color: (colorName: string) => string) {
  const context = canvas.getContext("2d")!;
  const { width, height } = canvas;
  const scale = width / (span.to - span.from);
  const gap = (GAP * height) / HEIGHT;
  context.clearRect(0, 0, width, height);
  for (const batch of visibleBatches(index, span)) {
    const from = (batch.start - span.from) * scale;
    const barWidth = Math.max(1, (batch.end - batch.start) * scale);
    const busyMs = busyTime(batch);
    const barHeight = Math.round(
      (height - gap) * Math.max(HEIGHT_FRACTION_MIN, Math.min(1, busyMs / Math.max(batch.end - batch.start, 1e-3))),
    );
    const drawBar = (x: number, length: number, colorName: string) => {
      context.fillStyle = color(colorName);
      context.fillRect(x, height - barHeight, length, barHeight);
    };
    if (barWidth < STEPS_WIDTH_MIN) drawBar(from, barWidth, STEPS[slowestStep(batch)][1]);
    else {
      let x = from;
      for (const s of STEP_ORDER) {
        const length = ((batch.steps[s] ?? 0) / busyMs) * barWidth;
        if (length) drawBar(x, length, STEPS[s][1]);
        x += length;
      }
    }
    if (batch.failed || batch.error) {
      context.fillStyle = color("--error");
      context.fillRect(from, 0, Math.max(2, barWidth), gap);
    }
  }
}
