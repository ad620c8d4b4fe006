// What components/Fields.svelte makes a form of.

export interface Field {
  name: string;
  label: string;
  hint?: string; // shown while it is empty
  type?: "secret" | "lines" | "number" | "check" | "list";
  max?: number;
  wide?: boolean; // it has a row of its own
  required?: boolean;
  rare?: boolean; // behind "More settings"
}

// STORED is what the server shows for a secret. Sent back, it keeps that secret.
export const STORED = "***";
