import { get, isAborted, type Query } from "./api";

const PAUSE_MS = 3000;
export const LIVE_MS = 500; // the pause for what people watch while it happens

// Polled is an answer of the server that stays current while the component that created it is shown. After a failure the last answer stays.
export class Polled<T> {
  value = $state.raw<T | null>(null);
  failure = $state.raw<unknown>(null);
  seenAt = $state(0); // when value came, in milliseconds since 1970

  #path: string;
  #pause: number | ((last: T | null) => number);
  #query: () => Query;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #looking: AbortController | undefined;
  #over = false;

  // It asks again at once when query returns something else. The pause may depend on the last answer.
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
