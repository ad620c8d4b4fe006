// A compare-exchange value. Its JSON parts are kept as raw text.
export interface Exchange {
  key: string;
  index: string;
  value: string;
  metadata?: string;
}

// An atomic guard protects a document that is written by cluster-wide transactions.
export const isGuard = (key: string) => key.toLowerCase().startsWith("rvn-atomic/");
