// The languages that editors support, and the CodeMirror extensions of each.

import { javascript } from "@codemirror/lang-javascript";
import { json } from "@codemirror/lang-json";
import { StreamLanguage, syntaxTree } from "@codemirror/language";
import { csharp } from "@codemirror/legacy-modes/mode/clike";
import { linter, type Diagnostic } from "@codemirror/lint";
import type { Extension } from "@codemirror/state";
import type { EditorView } from "@codemirror/view";

import { rql } from "./rql";

export type Language = "json" | "javascript" | "csharp" | "rql" | "text";

// lintJson marks the first JSON syntax error. The message comes from the browser and the position
// from the syntax tree, because many browsers report no position.
function lintJson({ state }: EditorView): Diagnostic[] {
  try {
    JSON.parse(state.doc.toString());
    return [];
  } catch (e) {
    let [from, to] = [state.doc.length, state.doc.length];
    syntaxTree(state).iterate({
      enter(node) {
        if (node.type.isError && node.from < from) [from, to] = [node.from, node.to];
      },
    });
    // An empty range means that something is missing at this position, so mark the preceding
    // character.
    if (to === from) from = Math.max(0, from - 1);
    // Some browsers append a quoted excerpt of the text to the message. Remove it.
    return [{ from, to, severity: "error", message: (e as Error).message.replace(/, \.{0,3}".*/s, "") }];
  }
}

export const languages: Record<Language, () => Extension> = {
  json: () => [json(), linter((view) => (view.state.doc.length === 0 ? [] : lintJson(view)), { delay: 300 })],
  javascript: () => javascript(),
  csharp: () => StreamLanguage.define(csharp),
  rql,
  text: () => [],
};
