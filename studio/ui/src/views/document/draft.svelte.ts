// A document while somebody edits it: what the server has, what the editor shows, and what others did meanwhile.

import { untrack } from "svelte";

import type { Mark } from "../../components/Editor.svelte";
import { ApiError, isAborted, of, send } from "../../lib/api";
import { format } from "../../lib/json";
import { listen } from "../../lib/live";
import { read, type Stored } from "./stored";

const PAUSE_MS = 300; // between a change and the look at it: many come together

export class Draft {
  readonly db: string;
  readonly id: string; // empty: the server gives one

  text = $state(""); // in the editor
  stored = $state.raw<Stored | null>(null); // what the text began with; null: the document is not there
  newer = $state.raw<Stored | null | undefined>(); // what others made of it since then; null: it was deleted
  refused = $state(false); // a save, because of newer
  taken = $state(""); // the ID that a new document could not have, because another one has it
  known = $state(false);
  busy = $state(false);
  failure = $state<unknown>(null);
  marks = $state.raw<Mark[]>([]);
  beginning = $state(0); // another number, another text from the start
  beat = $state(0); // grows when counters or time series change

  #clean = $state(""); // the text when it was loaded or saved
  #stop = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #looks = 0;

  constructor(db: string, id: string) {
    [this.db, this.id] = [db, id];
  }

  get dirty() {
    return this.text !== this.#clean;
  }

  // start shows a text that is not stored yet.
  start(text: string) {
    this.text = this.#clean = text;
    this.known = true;
    this.beginning++;
  }

  // take shows what the server has, and forgets what was edited.
  take(found: Stored | null) {
    this.stored = found;
    [this.newer, this.refused, this.failure, this.marks] = [undefined, false, null, []];
    this.start(found?.text ?? "");
  }

  // follow shows the document, and looks again whenever it or what belongs to it changes, until the returned function is called.
  follow = (): (() => void) => untrack(() => this.#follow()); // an effect that calls it depends on nothing here

  #follow(): () => void {
    const feed = listen(of(this.db, "changes"), {
      opened: (feed) => {
        const commands = ["watch-doc", "watch-document-counters", "watch-all-document-timeseries"];
        commands.forEach((Command, i) => feed.send({ CommandId: i + 1, Command, Param: this.id }));
        this.soon(); // what happened without a connection is not told
      },
      message: (m) => {
        if (m.Type !== "Confirm" && m.Value?.ChangeVector !== this.stored?.metadata["@change-vector"]) this.soon();
      },
    });
    void this.look();
    return () => {
      feed.close();
      clearTimeout(this.#timer);
      this.#stop.abort();
    };
  }

  soon() {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.beat++;
      void this.look();
    }, PAUSE_MS);
  }

  // look reads the document again. When only what belongs to it has changed, such as its counters, the user may go on with the new version.
  async look() {
    if (this.busy) return;
    const mine = ++this.#looks;
    try {
      const found = await read(this.db, this.id, this.#stop.signal);
      if (this.busy || mine !== this.#looks) return; // somebody looked later, and sees more
      if (!this.known || (!this.stored && !this.dirty)) this.take(found);
      else if (found?.text === this.stored?.text) [this.stored, this.newer] = [found, undefined];
      else this.newer = found;
    } catch (e) {
      if (!isAborted(e)) this.failure = e;
    }
  }

  // save stores the text if the document is still what it began with, and returns the document's id; undefined when the server refused.
  async save(id = this.id): Promise<string | undefined> {
    if (this.busy) return;
    this.busy = true;
    [this.failure, this.marks, this.refused] = [null, [], false];
    const text = this.text;
    const vector = this.stored?.metadata["@change-vector"];
    try {
      const headers: Record<string, string> = vector ? { "If-Match": `"${vector}"` } : { "If-None-Match": "*" };
      const put = await (await send("PUT", of(this.db, "docs"), { query: { id }, body: text, headers })).json();
      this.#clean = text;
      const found = await read(this.db, put.Id);
      if (found?.metadata["@change-vector"] === put.ChangeVector) [this.stored, this.newer] = [found, undefined];
      else this.newer = found; // somebody was quick
      return put.Id;
    } catch (e) {
      await this.#explain(e, id);
    } finally {
      this.busy = false;
    }
  }

  // forget drops what the server said of a text that is another one now.
  forget = () => {
    void this.text;
    untrack(() => {
      if (this.marks.length > 0) [this.failure, this.marks] = [null, []];
    });
  };

  // layOut formats the text; one that is no JSON stays as it is, with the marks of the editor.
  layOut() {
    try {
      JSON.parse(this.text);
      this.text = format(this.text);
    } catch {
      /* it is marked */
    }
  }

  // overwrite saves the text in the place of what others wrote.
  overwrite() {
    this.stored = this.newer ?? null;
    this.newer = undefined;
    return this.save();
  }

  async #explain(e: unknown, id: string) {
    if (e instanceof ApiError && e.type === "ConcurrencyException") {
      if (!this.id) {
        this.taken = id;
        return;
      }
      try {
        this.newer = await read(this.db, id);
        this.refused = true;
      } catch (reason) {
        this.failure = reason; // such as a conflict: the document is not deleted
      }
      return;
    }
    this.failure = e;
    if (e instanceof ApiError && e.line) this.marks = [{ line: e.line, column: e.column!, message: e.message }];
  }
}
