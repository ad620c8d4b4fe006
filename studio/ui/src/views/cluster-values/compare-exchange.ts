// CompareExchangeValue is a key-value item that is consistent across the cluster. value and
// metadata are raw JSON text.
export interface CompareExchangeValue {
  key: string;
  index: string; // the Raft index of the last write, which serves as the version
  value: string;
  metadata?: string;
}

// isAtomicGuard reports whether key belongs to an atomic guard: the compare-exchange value that the
// server keeps for each document that cluster-wide transactions write, to detect concurrent
// transactions on that document.
export const isAtomicGuard = (key: string) => key.toLowerCase().startsWith("rvn-atomic/");
