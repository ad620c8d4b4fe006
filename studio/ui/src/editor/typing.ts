// CodeMirror extensions that adjust how typed text is inserted.

import { pickedCompletion } from "@codemirror/autocomplete";
import { StateEffect, StateField, type Extension } from "@codemirror/state";
import { EditorView } from "@codemirror/view";

const typed = StateEffect.define<null>();

// completionSpace is the position after the space that a completion has just inserted, or -1 if
// there is none.
const completed = StateField.define<number>({
  create: () => -1,
  update(at, step) {
    const { head } = step.newSelection.main;
    if (step.annotation(pickedCompletion)) return step.newDoc.sliceString(head - 1, head) === " " ? head : -1;
    return step.docChanged || step.selection || step.effects.some((e) => e.is(typed)) ? -1 : at;
  },
});

// A completion may end with a space. If the user then types a space, skipDuplicateSpace swallows
// it.
export const oneBlank: Extension = [
  completed,
  EditorView.inputHandler.of((view, from, to, text) => {
    if (text !== " " || from !== to || from !== view.state.field(completed)) return false;
    view.dispatch({ effects: typed.of(null) });
    return true;
  }),
];

// typeOverSelection replaces a selection with the typed text itself. The browser would copy the
// style of the old text inline, which the Content Security Policy forbids.
export const overSelection: Extension = EditorView.domEventHandlers({
  beforeinput(event, view) {
    const { data: text, inputType } = event;
    const { from, to, empty } = view.state.selection.main;
    if (inputType !== "insertText" || !text || empty || view.composing || view.state.readOnly) return false;
    const write = () => view.state.update(view.state.replaceSelection(text), { userEvent: "input.type", scrollIntoView: true });
    if (!view.state.facet(EditorView.inputHandler).some((take) => take(view, from, to, text, write))) view.dispatch(write());
    event.preventDefault();
    return true;
  },
});
