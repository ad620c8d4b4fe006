package cluster

import "sync"

// transactionHolds counts the active holds (see HoldTransactions) by database ID.
type transactionHolds struct {
	mu     sync.Mutex // guards counts
	counts map[string]int
}

// HoldTransactions keeps a database's cluster-wide transactions from being removed from the value
// store; it does not pause them. The hold covers all transactions that this node's replica applies
// from now until release is called. A backup takes a hold before it takes its snapshot of the
// documents, and releases it after it has read the stored transactions. Calling release again has
// no effect.
//
// The value store removes a transaction only when every replica has confirmed that it has applied
// it (values.ConfirmTransactions), so a hold works by delaying this node's confirmation; see
// HasTransactionHold.
func (c *Cluster) HoldTransactions(databaseID string) (release func()) {
	c.transactionHolds.add(databaseID, 1)
	return sync.OnceFunc(func() { c.transactionHolds.add(databaseID, -1) })
}

// HasTransactionHold reports whether a hold currently forbids this node to confirm the transactions
// of a database.
//
// The caller must first read the index of the last transaction that the replica has applied, then
// call HasTransactionHold, and confirm only that index. A hold that is taken after the call needs
// only transactions that the replica applies later, so the confirmation cannot remove any of them.
func (c *Cluster) HasTransactionHold(databaseID string) bool {
	c.transactionHolds.mu.Lock()
	defer c.transactionHolds.mu.Unlock()
	return c.transactionHolds.counts[databaseID] > 0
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
