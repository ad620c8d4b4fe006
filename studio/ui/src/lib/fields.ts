// Field describes one input of the form that components/FieldsForm.svelte renders.

export interface Field {
  name: string;
  label: string;
  hint?: string; // placeholder text
  type?: "secret" | "lines" | "number" | "check" | "list";
  max?: number;
  wide?: boolean; // the field takes a full row
  required?: boolean;
  advanced?: boolean; // the field is hidden under "More settings"
}

// SECRET_MASK is the value that the server returns in place of a secret. Sending it back keeps the
// stored secret.
export const SECRET_MASK = "***";
