import { get, isAborted, type QueryParams } from "./api";

const POLL_MS = 3000;
export const LIVE_POLL_MS = 500; // polling interval for views that users watch in real time

// PolledResource keeps a server response up to date by polling, as long as the component that
// created it is mounted. After a failure, value keeps the last response.
export class PolledResource<T> {
  value = $state.raw<T | null>(null);
  failure = $state.raw<unknown>(null);
  receivedAt = $state(0); // when value arrived, in Unix milliseconds

  #path: string;
  #interval: number | ((last: T | null) => number);
  #query: () => QueryParams;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #controller: AbortController | undefined;
  #destroyed = false;

  // `query` returns the URL query parameters. If reactive state that it reads changes, a new
  // request is sent at once. interval is the pause between requests in milliseconds, or a function
  // that computes the pause from the last response.
  constructor(path: string, query: () => QueryParams = () => ({}), interval: number | ((last: T | null) => number) = POLL_MS) {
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

  // refresh sends a request now, in place of any pending one, and then continues polling. It
  // records an error in this.failure instead of throwing it.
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

  // #scheduleNext sets the timer for the next request. No request is sent while the page is hidden.
  #scheduleNext() {
    const interval = typeof this.#interval === "number" ? this.#interval : this.#interval(this.value);
    this.#timer = setTimeout(() => (document.hidden ? this.#scheduleNext() : this.refresh()), interval);
  }
}
