// The state of dry runs and connection tests, and the script errors that the server reports.

import type { ErrorMarker } from "../../components/Editor.svelte";
import { ApiError, isAborted } from "../../lib/api";
import type { Definition } from "./draft.svelte";

// TestRun holds the state of a dry run of a script or of a connection test: the latest result, and
// a key for the input that produced it. Starting a run aborts the previous one.
export class TestRun<T> {
  result = $state.raw<T | null>(null);
  failure = $state.raw<unknown>(null);
  busy = $state(false);
  inputKey = $state(""); // identifies the tested input, to detect when it has changed

  #controller: AbortController | undefined;

  async run(inputKey: string, request: (signal: AbortSignal) => Promise<T>) {
    this.#controller?.abort();
    const { signal } = (this.#controller = new AbortController());
    this.busy = true;
    try {
      [this.result, this.failure] = [await request(signal), null];
    } catch (e) {
      if (isAborted(e)) return;
      [this.result, this.failure] = [null, e];
    }
    [this.inputKey, this.busy] = [inputKey, false];
  }
}

export interface ScriptError {
  Message: string;
  Line?: number | null;
  Column?: number | null;
}

// ScriptMarkers holds the error positions that the server last reported for a script. They apply
// until the script's text changes.
export class ScriptMarkers {
  #last = $state.raw({ text: "", markers: [] as ErrorMarker[] });

  // forScript returns the markers for a script, or none if they were reported for another text.
  forScript = (script: Definition | undefined) => (script?.Script === this.#last.text ? this.#last.markers : []);

  // set records the errors of the script with the given text. It drops errors without a line, and
  // duplicates.
  set(text: string, errors: (ScriptError | null | undefined)[]) {
    const markers = errors.flatMap((e) => (e?.Line ? { line: e.Line, column: e.Column || 1, message: e.Message } : []));
    this.#last = { text, markers: [...new Map(markers.map((m) => [JSON.stringify(m), m])).values()] };
  }

  // markError marks the position of a server error in the script that it refers to, and returns the
  // index of that script. Among several scripts, this is the first whose quoted name occurs in the
  // message. markError returns -1 if the error has no line or names no script.
  markError(e: unknown, scripts: Definition[]): number {
    if (!(e instanceof ApiError) || !e.line) return -1;
    const index = scripts.length === 1 ? 0 : scripts.findIndex((s) => e.message.includes(JSON.stringify(s.Name)));
    if (index >= 0) this.set(scripts[index]!.Script, [{ Message: e.message.split("\n")[0]!, Line: e.line, Column: e.column }]);
    return index;
  }
}

// errorText returns the message of an error, after its line number if it has one. The server's
// message then starts with a position and is followed by an excerpt of the script. errorText omits
// both, because the script is shown next to the message.
export const errorText = ({ Message, Line }: ScriptError) =>
  Line ? `Line ${Line}: ${Message.split("\n")[0]!.replace(/^.*?line \d+, column \d+: /, "")}` : Message;
