import { showToast, notifyError } from "./notifications.svelte";

// copy writes text to the clipboard and shows a toast. Browsers allow this only on pages served
// from localhost or over TLS.
export async function copy(text: string) {
  try {
    await navigator.clipboard.writeText(text);
    showToast("Copied.");
  } catch {
    notifyError("Couldn't copy to the clipboard. Select the text and copy it manually.");
  }
}
