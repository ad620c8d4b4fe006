// The interface between RestoreDialog and the forms inside it: RestoreDatabase and
// RestoreDocuments.

// RestorePlan describes what the dialog's submit button does for the current input of the form.
export interface RestorePlan {
  submitLabel: string; // the label of the submit button
  ready: boolean; // the input is complete, so the submit button is enabled
  // start starts the restore, and throws if the server rejects the request at once. If the button
  // only loads a preview of the documents to restore, start resolves to undefined.
  start: () => Promise<StartedRestore | undefined>;
}

export interface StartedRestore {
  operationId?: number; // the ID of the server-level operation
  completion: Promise<{ text: string; notes: string[] }>; // the texts to show after the restore
  resultLink: { text: string; to: string }; // a link to the restored data
}
