// Keyboard shortcuts that are not tied to a particular element.

export interface Shortcut {
  keys: string; // for example "?", "mod+k" (Ctrl, or Cmd on a Mac) or "g d" (a sequence)
  description: string; // shown in the list of shortcuts
  run: () => void;
}

const active = new Set<Shortcut>();
let pendingKey = ""; // the first key of a two-key sequence
let timer: ReturnType<typeof setTimeout>;

// registerShortcuts enables the shortcuts until the returned function is called. An $effect can
// return that function as its cleanup.
export function registerShortcuts(...shortcuts: Shortcut[]): () => void {
  shortcuts.forEach((s) => active.add(s));
  return () => shortcuts.forEach((s) => active.delete(s));
}

export const allShortcuts = () => [...active];

// focusedElement returns the element that has the focus, even inside a shadow root.
export function focusedElement(): HTMLElement | null {
  let element = document.activeElement;
  while (element?.shadowRoot?.activeElement) element = element.shadowRoot.activeElement;
  return element as HTMLElement | null;
}

// isTyping reports whether the event comes from a form control or an editor. It uses the composed
// path, because editors are in shadow roots.
function isTyping(event: Event) {
  const [target] = event.composedPath();
  return target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName));
}

// Shortcuts are ignored while a dialog is open. While the user is typing, only those with Ctrl or
// Cmd work. A plain key that matches no shortcut is remembered for one second, because it may start
// a sequence.
addEventListener("keydown", (event) => {
  const mod = event.ctrlKey || event.metaKey;
  if (event.defaultPrevented || event.altKey || event.isComposing || (!mod && isTyping(event)) || document.querySelector("dialog[open]"))
    return;
  const key = (mod ? "mod+" : "") + (event.key.length === 1 ? event.key.toLowerCase() : event.key);
  const shortcuts = [...active].reverse(); // the most recently registered shortcut wins
  const shortcut = shortcuts.find((s) => s.keys === `${pendingKey} ${key}`) ?? shortcuts.find((s) => s.keys === key);
  clearTimeout(timer);
  pendingKey = shortcut || mod ? "" : key;
  timer = setTimeout(() => (pendingKey = ""), 1000);
  if (!shortcut) return;
  event.preventDefault();
  shortcut.run();
});

// formatShortcut returns keys for display: "mod+k" becomes "Ctrl K", or "⌘K" on a Mac.
export const formatShortcut = (keys: string) =>
  keys.replace("mod+", /Mac/.test(navigator.platform) ? "⌘" : "Ctrl ").replace(/\b[a-z]$/, (k) => k.toUpperCase());
