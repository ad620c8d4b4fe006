// The state of a document that is being edited: the server's version, the editor's text, and any
// concurrent change.

import { untrack } from "svelte";

import type { ErrorMarker } from "../../components/Editor.svelte";
import { ApiError, isAborted, databasePath, send } from "../../lib/api";
import { formatJson } from "../../lib/json";
import { openFeed } from "../../lib/live";
import { loadDocument, type StoredDocument } from "./stored";

// The delay between a change notification and the reload. Changes come in bursts.
const RELOAD_DELAY_MS = 300;

export class Draft {
  readonly db: string;
  readonly id: string; // empty for a new document

  text = $state(""); // the text in the editor
  // The version that the edits are based on, or null if the document does not exist.
  stored = $state.raw<StoredDocument | null>(null);
  // The version that was written elsewhere after `stored` was loaded: null for a deletion, and
  // undefined if there is no such version.
  newerVersion = $state.raw<StoredDocument | null | undefined>();
  saveRejected = $state(false); // a save was rejected because of a newer version
  takenId = $state(""); // the ID that a new document could not use, because it already exists
  loaded = $state(false);
  busy = $state(false);
  failure = $state<unknown>(null);
  markers = $state.raw<ErrorMarker[]>([]); // where in the text the server found an error
  editorKey = $state(0); // incremented to recreate the editor with a new text
  // changeCount is incremented by each scheduled reload. The views of counters and time series
  // reload when it changes, because their data can change while the document stays the same.
  changeCount = $state(0);

  #savedText = $state(""); // the text as of the last load or save
  #controller = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #reloadCount = 0;

  constructor(db: string, id: string) {
    [this.db, this.id] = [db, id];
  }

  // dirty reports whether the editor has unsaved changes.
  get dirty() {
    return this.text !== this.#savedText;
  }

  // start puts a text into the editor and treats it as unmodified.
  start(text: string) {
    this.text = this.#savedText = text;
    this.loaded = true;
    this.editorKey++;
  }

  // reset shows the given server version and discards the user's edits.
  reset(version: StoredDocument | null) {
    this.stored = version;
    [this.newerVersion, this.saveRejected, this.failure, this.markers] = [undefined, false, null, []];
    this.start(version?.text ?? "");
  }

  // watch loads the document, and reloads it whenever the document, its counters or its time series
  // change, until the returned function is called. It runs untracked, so that an effect that calls
  // it does not run again whenever the state of the draft changes.
  watch = (): (() => void) => untrack(() => this.#watch());

  #watch(): () => void {
    const feed = openFeed(databasePath(this.db, "changes"), {
      onOpen: (feed) => {
        const commands = ["watch-doc", "watch-document-counters", "watch-all-document-timeseries"];
        commands.forEach((Command, i) => feed.send({ CommandId: i + 1, Command, Param: this.id }));
        this.scheduleReload(); // changes made while disconnected are not replayed
      },
      onMessage: (m) => {
        // Skip the server's confirmations of the commands above, and notifications about the
        // version that is already loaded, such as the user's own save.
        if (m.Type !== "Confirm" && m.Value?.ChangeVector !== this.stored?.metadata["@change-vector"]) this.scheduleReload();
      },
    });
    void this.reload();
    return () => {
      feed.close();
      clearTimeout(this.#timer);
      this.#controller.abort();
    };
  }

  // scheduleReload reloads after RELOAD_DELAY_MS. Further calls until then share that reload.
  scheduleReload() {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.changeCount++;
      void this.reload();
    }, RELOAD_DELAY_MS);
  }

  // reload fetches the document again. The result replaces the editor's text only on the first
  // load, or if the document did not exist and the user has typed nothing. If the server's text is
  // unchanged, for example because only a counter was added, the user continues editing on top of
  // the new version. Otherwise the result becomes newerVersion, and the user decides.
  async reload() {
    if (this.busy) return;
    const reloadId = ++this.#reloadCount;
    try {
      const version = await loadDocument(this.db, this.id, this.#controller.signal);
      // The response is outdated if a save or a later reload has started in the meantime.
      if (this.busy || reloadId !== this.#reloadCount) return;
      if (!this.loaded || (!this.stored && !this.dirty)) this.reset(version);
      else if (version?.text === this.stored?.text) [this.stored, this.newerVersion] = [version, undefined];
      else this.newerVersion = version;
    } catch (e) {
      if (!isAborted(e)) this.failure = e;
    }
  }

  // save stores the text under id if the document has not changed on the server, and returns the
  // document's ID, which the server may have completed or generated. It returns undefined if the
  // write fails, or if another save is in progress.
  async save(id = this.id): Promise<string | undefined> {
    if (this.busy) return;
    this.busy = true;
    [this.failure, this.markers, this.saveRejected] = [null, [], false];
    const text = this.text;
    const changeVector = this.stored?.metadata["@change-vector"];
    try {
      const headers: Record<string, string> = changeVector ? { "If-Match": `"${changeVector}"` } : { "If-None-Match": "*" };
      const result = await (await send("PUT", databasePath(this.db, "docs"), { query: { id }, body: text, headers })).json();
      this.#savedText = text;
      const version = await loadDocument(this.db, result.Id);
      if (version?.metadata["@change-vector"] === result.ChangeVector) [this.stored, this.newerVersion] = [version, undefined];
      else this.newerVersion = version; // another client wrote right after the save
      return result.Id;
    } catch (e) {
      await this.#handleSaveError(e, id);
    } finally {
      this.busy = false;
    }
  }

  // clearStaleErrors drops the server's error markers when the text changes. Run it as an effect.
  clearStaleErrors = () => {
    void this.text;
    untrack(() => {
      if (this.markers.length > 0) [this.failure, this.markers] = [null, []];
    });
  };

  // formatText pretty-prints the text. Invalid JSON is left unchanged.
  formatText() {
    try {
      JSON.parse(this.text);
      this.text = formatJson(this.text);
    } catch {
      /* The editor already marks the syntax error. */
    }
  }

  // overwrite saves the text over the version that was written elsewhere.
  overwrite() {
    this.stored = this.newerVersion ?? null;
    this.newerVersion = undefined;
    return this.save();
  }

  async #handleSaveError(e: unknown, id: string) {
    if (e instanceof ApiError && e.type === "ConcurrencyException") {
      if (!this.id) {
        this.takenId = id;
        return;
      }
      try {
        this.newerVersion = await loadDocument(this.db, id);
        this.saveRejected = true;
      } catch (reason) {
        // The newer version could not be loaded, for example because the document is in conflict.
        // Show that error, because a null newerVersion would claim that the document was deleted.
        this.failure = reason;
      }
      return;
    }
    this.failure = e;
    if (e instanceof ApiError && e.line) this.markers = [{ line: e.line, column: e.column!, message: e.message }];
  }
}
