// The state of a timeline that the user can pan and zoom. It either follows the clock or is paused
// at a point in time. The visible range is stored in the URL: "span" is its length in seconds, and
// "at" is its end in Unix milliseconds.

import { send } from "./api";
import { place, setQuery } from "./router.svelte";

export interface Span {
  from: number; // Unix milliseconds
  to: number;
}

// The server sends events in batches, twice per second. This far behind the present, all events
// have arrived.
const LATE_MS = 700;
const SHORTEST = 5; // the shortest visible range
const LONGEST = 24 * 3600e3;

export class Timeline {
  width = $state(800); // width of the canvases, in pixels
  recorded = $state(false); // the data comes from a file, so there is no live mode
  dragging = false;
  #now = $state(Date.now()); // the current time on the server
  #ahead = 0; // milliseconds by which the server's clock is ahead of the browser's
  #whole: () => readonly [number, number] | undefined;

  length = $derived(Math.min(LONGEST, Math.max(SHORTEST, Number(place.query.span) * 1000 || 60_000)));
  #held = $derived(Number(place.query.at) || 0);
  still = $derived(this.#held > 0);
  span = $derived<Span>({ from: (this.#held || this.#now - LATE_MS) - this.length, to: this.#held || this.#now - LATE_MS });

  // dataRange returns the first and last time that have data. A view must create its Timeline
  // during component initialization.
  constructor(whole: () => readonly [number, number] | undefined) {
    this.#whole = whole;
    // The server's clock may differ from the browser's. The Date header of a response gives the
    // server's time to the second.
    send("GET", "build/version").then(
      (answer) => {
        const difference = new Date(answer.headers.get("Date") ?? "").getTime() - Date.now();
        if (Math.abs(difference) > 1500) this.#ahead = difference;
      },
      () => {},
    );
    // Advance the timeline only by whole pixels.
    $effect(() => {
      if (this.still) return;
      const step = () => {
        const time = Date.now() + this.#ahead;
        if (Math.abs(time - this.#now) >= this.length / this.width) this.#now = time;
        frame = requestAnimationFrame(step);
      };
      let frame = requestAnimationFrame(step);
      return () => cancelAnimationFrame(frame);
    });
  }

  #end = () => (this.recorded ? Infinity : Date.now() + this.#ahead - LATE_MS);

  // show stores the visible range in the URL. A range that would extend into the future resumes
  // following the clock.
  show(to: number, length = this.length) {
    length = Math.max(SHORTEST, length);
    setQuery({ span: Number((length / 1000).toPrecision(6)), at: to >= this.#end() ? null : Math.round(to * 1000) / 1000 });
  }

  // zoom scales the visible range by factor. The time at anchor, a fraction of the width, stays in
  // place.
  zoom(factor: number, share = 0.5) {
    const wanted = Math.min(LONGEST, Math.max(SHORTEST, this.length * factor));
    if (this.still) this.show(this.span.from + this.length * share + wanted * (1 - share), wanted);
    else setQuery({ span: Number((wanted / 1000).toPrecision(6)) });
  }

  hold = () => setQuery({ at: this.still ? null : Math.round(this.span.to) });

  goOn = () => this.recorded || setQuery({ at: null });

  all = () => {
    const whole = this.#whole();
    if (whole) this.show(Math.min(whole[1] + (whole[1] - whole[0]) * 0.01, this.#end() - 1), (whole[1] - whole[0]) * 1.02);
  };
}
