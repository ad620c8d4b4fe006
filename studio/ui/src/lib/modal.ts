// modal is a Svelte action (use:modal) that opens a dialog as a modal. It focuses the first input,
// or else the first footer button, which is the harmless one. Closing the dialog restores the
// previous focus.

import { focused } from "./keys";

const FIRST = [":is(input, select, textarea):not(:disabled)", "footer button"];

export function modal(dialog: HTMLDialogElement) {
  const before = focused();
  dialog.showModal();
  const first = FIRST.map((selector) => dialog.querySelector<HTMLElement>(selector)).find(Boolean);
  first?.focus();
  return {
    destroy() {
      dialog.close();
      before?.focus();
    },
  };
}
