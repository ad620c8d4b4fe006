// The state of a document that is being edited: the server's version, the editor's text, and any
// concurrent change.

import { untrack } from "svelte";

import type { Mark } from "../../components/Editor.svelte";
import { ApiError, isAborted, of, send } from "../../lib/api";
import { format } from "../../lib/json";
import { listen } from "../../lib/live";
import { read, type Stored } from "./stored";

// delay between a change notification and the reload, because changes come in bursts
const PAUSE_MS = 300;

export class Draft {
  readonly db: string;
  readonly id: string; // empty for a new document, until the server assigns an ID

  text = $state(""); // the text in the editor
  // the version that the edits are based on; null if the document does not exist
  stored = $state.raw<Stored | null>(null);
  // the version written elsewhere since then; null if the document was deleted
  newer = $state.raw<Stored | null | undefined>();
  refused = $state(false); // a save was rejected because of a newer version
  taken = $state(""); // the ID that a new document could not use, because it already exists
  known = $state(false);
  busy = $state(false);
  failure = $state<unknown>(null);
  marks = $state.raw<Mark[]>([]);
  beginning = $state(0); // incremented to recreate the editor with a new text
  beat = $state(0); // incremented when counters or time series change

  #clean = $state(""); // the text as of the last load or save
  #stop = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #looks = 0;

  constructor(db: string, id: string) {
    [this.db, this.id] = [db, id];
  }

  get dirty() {
    return this.text !== this.#clean;
  }

  // start puts a text into the editor and treats it as unmodified.
  start(text: string) {
    this.text = this.#clean = text;
    this.known = true;
    this.beginning++;
  }

  // reset shows the given server version and discards the user's edits.
  take(found: Stored | null) {
    this.stored = found;
    [this.newer, this.refused, this.failure, this.marks] = [undefined, false, null, []];
    this.start(found?.text ?? "");
  }

  // watch loads the document, and reloads it whenever the document or its extensions change, until
  // the returned function is called.
  // a calling effect must not depend on this state
  follow = (): (() => void) => untrack(() => this.#follow());

  #follow(): () => void {
    const feed = listen(of(this.db, "changes"), {
      opened: (feed) => {
        const commands = ["watch-doc", "watch-document-counters", "watch-all-document-timeseries"];
        commands.forEach((Command, i) => feed.send({ CommandId: i + 1, Command, Param: this.id }));
        this.soon(); // changes made while disconnected are not replayed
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

  // reload fetches the document again. If only its extensions, such as counters, have changed, the
  // user continues editing on top of the new version.
  async look() {
    if (this.busy) return;
    const mine = ++this.#looks;
    try {
      const found = await read(this.db, this.id, this.#stop.signal);
      if (this.busy || mine !== this.#looks) return; // a later reload has newer data
      if (!this.known || (!this.stored && !this.dirty)) this.take(found);
      else if (found?.text === this.stored?.text) [this.stored, this.newer] = [found, undefined];
      else this.newer = found;
    } catch (e) {
      if (!isAborted(e)) this.failure = e;
    }
  }

  // save stores the text if the document has not changed on the server, and returns the document's
  // ID. It returns undefined if the server rejects the write.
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
      else this.newer = found; // another write followed at once
      return put.Id;
    } catch (e) {
      await this.#explain(e, id);
    } finally {
      this.busy = false;
    }
  }

  // clearStaleErrors drops the server's error markers when the text changes. Run it as an effect.
  forget = () => {
    void this.text;
    untrack(() => {
      if (this.marks.length > 0) [this.failure, this.marks] = [null, []];
    });
  };

  // formatText pretty-prints the text. Invalid JSON is left unchanged.
  layOut() {
    try {
      JSON.parse(this.text);
      this.text = format(this.text);
    } catch {
      /* The editor already marks the syntax error. */
    }
  }

  // overwrite saves the text over the version that was written elsewhere.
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
        // for example a conflict, which does not mean that the document was deleted
        this.failure = reason;
      }
      return;
    }
    this.failure = e;
    if (e instanceof ApiError && e.line) this.marks = [{ line: e.line, column: e.column!, message: e.message }];
  }
}
