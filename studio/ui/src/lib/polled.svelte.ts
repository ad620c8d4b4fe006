import { get, isAborted, type Query } from "./api";

const POLL_MS = 3000;
export const LIVE_POLL_MS = 500; // polling interval for views that users watch in real time

// Polled keeps a server response up to date by polling, as long as the component that created it is
// mounted. After a failure, value keeps the last response.
export class Polled<T> {
  value = $state.raw<T | null>(null);
  failure = $state.raw<unknown>(null);
  receivedAt = $state(0); // when value arrived, in Unix milliseconds

  #path: string;
  #interval: number | ((last: T | null) => number);
  #query: () => Query;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #controller: AbortController | undefined;
  #destroyed = false;

  // A change in the result of query triggers a request at once. The interval can be a function of
  // the last response.
  constructor(path: string, query: () => Query = () => ({}), interval: number | ((last: T | null) => number) = POLL_MS) {
    [this.#path, this.#query, this.#interval] = [path, query, interval];
    $effect(() => {
      this.#destroyed = false;
      void this.refresh();
      return () => {
        this.#destroyed = true;
        this.#stop();
      };
    });
  }

  #stop() {
    clearTimeout(this.#timer);
    this.#controller?.abort();
  }

  refresh = async () => {
    if (this.#destroyed) return;
    this.#stop();
    const { signal } = (this.#controller = new AbortController());
    try {
      this.value = await get<T>(this.#path, { query: this.#query(), signal });
      this.failure = null;
      this.receivedAt = Date.now();
    } catch (e) {
      if (!isAborted(e)) this.failure = e;
    }
    if (!signal.aborted) this.#scheduleNext();
  };

  #scheduleNext() {
    const interval = typeof this.#interval === "number" ? this.#interval : this.#interval(this.value);
    this.#timer = setTimeout(() => (document.hidden ? this.#scheduleNext() : this.refresh()), interval);
  }
}
