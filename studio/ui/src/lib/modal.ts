// modal is a Svelte attachment that opens a dialog as a modal. It focuses the first input,
// or else the first button in the footer. Dialogs put Cancel or Close there, so that an accidental
// Enter does no harm. Closing the dialog restores the previous focus.

import { focusedElement } from "./shortcuts";

const FOCUS_SELECTORS = [":is(input, select, textarea):not(:disabled)", "footer button"];

export function modal(dialog: HTMLDialogElement) {
  const previousFocus = focusedElement();
  dialog.showModal();
  const first = FOCUS_SELECTORS.map((selector) => dialog.querySelector<HTMLElement>(selector)).find(Boolean);
  first?.focus();
  return () => {
    dialog.close();
    previousFocus?.focus();
  };
}
