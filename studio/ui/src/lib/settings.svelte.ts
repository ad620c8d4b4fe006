// User preferences, stored in localStorage.

const PREFIX = "rookery.";

// loadPreference returns the value stored under name, or fallback if there is none.
export function recall<T>(name: string, otherwise: T): T {
  try {
    const text = localStorage.getItem(PREFIX + name);
    return text === null ? otherwise : (JSON.parse(text) as T);
  } catch {
    return otherwise; // storage may be disabled, or edited by hand
  }
}

export function remember(name: string, value: unknown) {
  try {
    localStorage.setItem(PREFIX + name, JSON.stringify(value));
  } catch {
    /* Storage is full or disabled. The preference is simply not saved. */
  }
}

export type Theme = "light" | "dark";

const system = matchMedia("(prefers-color-scheme: dark)");

// theme.current is the active theme: the user's choice, or else the system preference.
export const theme = $state({ now: recall<Theme | null>("theme", null) ?? (system.matches ? "dark" : "light") });

system.addEventListener("change", () => {
  if (recall("theme", null) === null) theme.now = system.matches ? "dark" : "light";
});

export function switchTheme() {
  theme.now = theme.now === "dark" ? "light" : "dark";
  remember("theme", theme.now);
}
