// CodeMirror extensions that adjust how typed text is inserted.

import { pickedCompletion } from "@codemirror/autocomplete";
import { StateEffect, StateField, type Extension } from "@codemirror/state";
import { EditorView } from "@codemirror/view";

// spaceTyped marks the transaction that swallows a typed space. It resets completionSpace, so that
// only one space is swallowed.
const spaceTyped = StateEffect.define<null>();

// completionSpace is the position after the space that a completion has just inserted, or -1 if
// there is none.
const completionSpace = StateField.define<number>({
  create: () => -1,
  update(position, transaction) {
    const { head } = transaction.newSelection.main;
    if (transaction.annotation(pickedCompletion)) return transaction.newDoc.sliceString(head - 1, head) === " " ? head : -1;
    return transaction.docChanged || transaction.selection || transaction.effects.some((e) => e.is(spaceTyped)) ? -1 : position;
  },
});

// A completion may end with a space. If the user then types a space, skipDuplicateSpace swallows
// it.
export const skipDuplicateSpace: Extension = [
  completionSpace,
  EditorView.inputHandler.of((view, from, to, text) => {
    if (text !== " " || from !== to || from !== view.state.field(completionSpace)) return false;
    view.dispatch({ effects: spaceTyped.of(null) });
    return true;
  }),
];

// typeOverSelection handles typing while text is selected, instead of leaving that to the browser.
// The browser would copy the style of the replaced text into an inline style, which the Content
// Security Policy forbids. The editor's input handlers, such as the one that closes brackets, still
// get the typed text first.
export const typeOverSelection: Extension = EditorView.domEventHandlers({
  beforeinput(event, view) {
    const { data: text, inputType } = event;
    const { from, to, empty } = view.state.selection.main;
    if (inputType !== "insertText" || !text || empty || view.composing || view.state.readOnly) return false;
    const createTransaction = () => view.state.update(view.state.replaceSelection(text), { userEvent: "input.type", scrollIntoView: true });
    if (!view.state.facet(EditorView.inputHandler).some((handler) => handler(view, from, to, text, createTransaction)))
      view.dispatch(createTransaction());
    event.preventDefault();
    return true;
  },
});
