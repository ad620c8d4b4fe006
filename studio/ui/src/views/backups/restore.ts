// What the dialog of a restore needs of each kind of restore.

export interface Plan {
  act: string; // what the button says
  ready: boolean;
  start: () => Promise<Started | undefined>; // undefined after a preview; throws what the server refuses at once
}

export interface Started {
  operation?: number; // of the server
  end: Promise<{ text: string; notes: string[] }>;
  open: { text: string; to: string }; // leads to what was restored
}
