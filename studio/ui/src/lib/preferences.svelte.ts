// User preferences, stored in localStorage.

const PREFIX = "rookery.";

// loadPreference returns the value stored under name, or fallback if there is none.
export function loadPreference<T>(name: string, fallback: T): T {
  try {
    const text = localStorage.getItem(PREFIX + name);
    return text === null ? fallback : (JSON.parse(text) as T);
  } catch {
    return fallback; // storage may be disabled, or edited by hand
  }
}

export function savePreference(name: string, value: unknown) {
  try {
    localStorage.setItem(PREFIX + name, JSON.stringify(value));
  } catch {
    /* Storage is full or disabled. The preference is simply not saved. */
  }
}

export type Theme = "light" | "dark";

const prefersDark = matchMedia("(prefers-color-scheme: dark)");

// theme.current is the active theme: the user's choice, or else the system preference.
export const theme = $state({ current: loadPreference<Theme | null>("theme", null) ?? (prefersDark.matches ? "dark" : "light") });

prefersDark.addEventListener("change", () => {
  if (loadPreference("theme", null) === null) theme.current = prefersDark.matches ? "dark" : "light";
});

export function toggleTheme() {
  theme.current = theme.current === "dark" ? "light" : "dark";
  savePreference("theme", theme.current);
}
