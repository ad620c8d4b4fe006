// The state of a timeline that the user can pan and zoom. It either follows the clock or is paused
// at a point in time. The visible range is stored in the URL: "span" is its length in seconds, and
// "at" is its end in Unix milliseconds.

import { send } from "./api";
import { currentRoute, setQuery } from "./router.svelte";

export interface TimeRange {
  from: number; // Unix milliseconds
  to: number;
}

// The server sends events in batches, twice per second. A live timeline ends this long before the
// present, so that all its events have arrived.
const LIVE_DELAY_MS = 700;
const RANGE_MS_MIN = 5; // the shortest visible range
const RANGE_MS_MAX = 24 * 3600e3;

export class Timeline {
  width = $state(800); // width of the canvases, in pixels
  recorded = $state(false); // the data comes from a file, so there is no live mode
  dragging = false; // the user is panning with the pointer
  #now = $state(Date.now()); // the current time on the server
  #clockOffset = 0; // milliseconds by which the server's clock is ahead of the browser's
  #dataRange: () => readonly [number, number] | undefined;

  // length is the duration of the visible range in milliseconds, one minute by default. It comes
  // from the URL parameter "span", whereas this.span is the range itself.
  length = $derived(Math.min(RANGE_MS_MAX, Math.max(RANGE_MS_MIN, Number(currentRoute.query.span) * 1000 || 60_000)));
  #pausedAt = $derived(Number(currentRoute.query.at) || 0); // 0 while following the clock
  paused = $derived(this.#pausedAt > 0);
  span = $derived<TimeRange>({
    from: (this.#pausedAt || this.#now - LIVE_DELAY_MS) - this.length,
    to: this.#pausedAt || this.#now - LIVE_DELAY_MS,
  });

  // dataRange returns the first and last time that have data. A view must create its Timeline
  // during component initialization.
  constructor(dataRange: () => readonly [number, number] | undefined) {
    this.#dataRange = dataRange;
    // The server's clock may differ from the browser's. The Date header of a response gives the
    // server's time, but only to the second, so a difference of up to 1.5 seconds is ignored.
    send("GET", "build/version").then(
      (response) => {
        const offset = new Date(response.headers.get("Date") ?? "").getTime() - Date.now();
        if (Math.abs(offset) > 1500) this.#clockOffset = offset;
      },
      () => {},
    );
    // Advance the timeline only by whole pixels.
    $effect(() => {
      if (this.paused) return;
      const step = () => {
        const time = Date.now() + this.#clockOffset;
        if (Math.abs(time - this.#now) >= this.length / this.width) this.#now = time;
        frame = requestAnimationFrame(step);
      };
      let frame = requestAnimationFrame(step);
      return () => cancelAnimationFrame(frame);
    });
  }

  // #end returns the latest time at which the visible range can end.
  #end = () => (this.recorded ? Infinity : Date.now() + this.#clockOffset - LIVE_DELAY_MS);

  // show stores a new visible range in the URL, given its end and its length in milliseconds. If
  // the range would extend into the future, the timeline follows the clock again.
  show(to: number, length = this.length) {
    length = Math.max(RANGE_MS_MIN, length);
    setQuery({ span: Number((length / 1000).toPrecision(6)), at: to >= this.#end() ? null : Math.round(to * 1000) / 1000 });
  }

  // pauseAt is like show, but always pauses the timeline: the range ends just before #end at the
  // latest.
  pauseAt(to: number, length: number) {
    this.show(Math.min(to, this.#end() - 1), length);
  }

  // zoom scales the visible range by factor. The time at anchor, a fraction of the width, stays in
  // place.
  zoom(factor: number, anchor = 0.5) {
    const newLength = Math.min(RANGE_MS_MAX, Math.max(RANGE_MS_MIN, this.length * factor));
    if (this.paused) this.show(this.span.from + this.length * anchor + newLength * (1 - anchor), newLength);
    else setQuery({ span: Number((newLength / 1000).toPrecision(6)) });
  }

  togglePause = () => setQuery({ at: this.paused ? null : Math.round(this.span.to) });

  resume = () => this.recorded || setQuery({ at: null });

  // showAll shows all data, with a margin of 1% on each side.
  showAll = () => {
    const dataRange = this.#dataRange();
    if (dataRange) this.pauseAt(dataRange[1] + (dataRange[1] - dataRange[0]) * 0.01, (dataRange[1] - dataRange[0]) * 1.02);
  };
}
