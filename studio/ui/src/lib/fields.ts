// FormField describes one input of the form that components/FieldsForm.svelte renders.

export interface FormField {
  name: string; // the property of the settings object that the input edits
  label: string;
  hint?: string; // placeholder text
  // Without a type, the input is one line of text. "secret" is a password input, "lines" is a
  // multi-line string, "check" is a checkbox, and "list" is an array of strings, one per line.
  type?: "secret" | "lines" | "number" | "check" | "list";
  max?: number; // the largest value of a "number" field
  wide?: boolean; // the field takes a full row
  required?: boolean;
  advanced?: boolean; // the field is hidden under "More settings"
}

// SECRET_MASK is the value that the server returns in place of a secret. Sending it back keeps the
// stored secret.
export const SECRET_MASK = "***";
