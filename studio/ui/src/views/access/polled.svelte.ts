import { get, isAborted, type Query } from "../../lib/api";

const PAUSE_MS = 3000;

// Polled is an answer of the server that stays current while the component that created it is shown. After a failure the last answer stays.
export class Polled<T> {
  value = $state.raw<T | null>(null);
  failure = $state.raw<unknown>(null);

  #path: string;
  #query: () => Query;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #looking: AbortController | undefined;
  #over = false;

  // It asks again at once when query returns something else.
  constructor(path: string, query: () => Query = () => ({})) {
    [this.#path, this.#query] = [path, query];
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
    } catch (e) {
      if (!isAborted(e)) this.failure = e;
    }
    if (!signal.aborted) this.#later();
  };

  #later() {
    this.#timer = setTimeout(() => (document.hidden ? this.#later() : this.refresh()), PAUSE_MS);
  }
}
