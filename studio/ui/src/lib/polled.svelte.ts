import { get, isAborted, type Query } from "./api";

const PAUSE_MS = 3000;
export const LIVE_MS = 500; // polling interval for views that users watch in real time

// Polled keeps a server response up to date by polling, as long as the component that created it is
// mounted. After a failure, value keeps the last response.
export class Polled<T> {
  value = $state.raw<T | null>(null);
  failure = $state.raw<unknown>(null);
  seenAt = $state(0); // when value arrived, in Unix milliseconds

  #path: string;
  #pause: number | ((last: T | null) => number);
  #query: () => Query;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #looking: AbortController | undefined;
  #over = false;

  // A change in the result of query triggers a request at once. The interval can be a function of
  // the last response.
  constructor(path: string, query: () => Query = () => ({}), pause: number | ((last: T | null) => number) = PAUSE_MS) {
    [this.#path, this.#query, this.#pause] = [path, query, pause];
    $effect(() => {
      this.#over = false;
      void this.refresh();
      return () => {
        this.#over = true;
        this.#stop();
      };
    });
  }

  #stop() {
    clearTimeout(this.#timer);
    this.#looking?.abort();
  }

  refresh = async () => {
    if (this.#over) return;
    this.#stop();
    const { signal } = (this.#looking = new AbortController());
    try {
      this.value = await get<T>(this.#path, { query: this.#query(), signal });
      this.failure = null;
      this.seenAt = Date.now();
    } catch (e) {
      if (!isAborted(e)) this.failure = e;
    }
    if (!signal.aborted) this.#later();
  };

  #later() {
    const pause = typeof this.#pause === "number" ? this.#pause : this.#pause(this.value);
    this.#timer = setTimeout(() => (document.hidden ? this.#later() : this.refresh()), pause);
  }
}
