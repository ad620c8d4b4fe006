package cluster

import "sync"

// transactionHolds counts the active holds (see HoldTransactions) by database ID.
type transactionHolds struct {
	mu     sync.Mutex // guards counts
	counts map[string]int
}

// HoldTransactions prevents the removal of the stored rows of a database's cluster-wide
// transactions, for all transactions that this node's replica applies from now until release is
// called. A backup takes a hold before it takes its snapshot of the documents, and releases it
// after it has read the rows. Calling release again has no effect.
//
// A row is removed only when every replica has confirmed it, so a hold works by delaying this
// node's confirmation; see HoldsTransactions.
func (c *Cluster) HoldTransactions(databaseID string) (release func()) {
	c.holds.add(databaseID, 1)
	return sync.OnceFunc(func() { c.holds.add(databaseID, -1) })
}

// HoldsTransactions reports whether a hold currently forbids this node to confirm the transactions
// of a database. The caller must read the index that it wants to confirm before calling
// HoldsTransactions. A hold that is taken after the call then protects only transactions after that
// index.
func (c *Cluster) HoldsTransactions(databaseID string) bool {
	c.holds.mu.Lock()
	defer c.holds.mu.Unlock()
	return c.holds.counts[databaseID] > 0
}

func (h *transactionHolds) add(databaseID string, delta int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.counts == nil {
		h.counts = map[string]int{}
	}
	h.counts[databaseID] += delta
	if h.counts[databaseID] == 0 {
		delete(h.counts, databaseID)
	}
}
