// A compare-exchange value. Its JSON parts are kept as raw text.
export interface CompareExchangeValue {
  key: string;
  index: string;
  value: string;
  metadata?: string;
}

// An atomic guard protects a document that is written by cluster-wide transactions.
export const isAtomicGuard = (key: string) => key.toLowerCase().startsWith("rvn-atomic/");
