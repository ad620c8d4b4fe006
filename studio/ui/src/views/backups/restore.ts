// The interface between the restore dialog and each kind of restore.

export interface RestorePlan {
  submitLabel: string; // the label of the submit button
  ready: boolean;
  // Resolves to undefined after a preview. Throws if the server rejects the request at once.
  start: () => Promise<StartedRestore | undefined>;
}

export interface StartedRestore {
  operationId?: number; // the ID of the server-level operation
  completion: Promise<{ text: string; notes: string[] }>;
  resultLink: { text: string; to: string }; // a link to the restored data
}
