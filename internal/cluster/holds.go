package cluster

import "sync"

// transactionHolds counts the callers of HoldTransactions by database ID.
type transactionHolds struct {
	mu     sync.Mutex // guards counts
	counts map[string]int
}

// HoldTransactions keeps the rows of cluster-wide transactions that this node's replica applies
// from now on, until release is called. A backup holds them from before it fixes the state of the
// documents until it has read the rows. Calling release again has no effect.
//
// A row is removed only when every replica has confirmed it, so a hold works by delaying this
// node's confirmation; see HoldsTransactions.
func (c *Cluster) HoldTransactions(id string) (release func()) {
	c.holds.add(id, 1)
	return sync.OnceFunc(func() { c.holds.add(id, -1) })
}

// HoldsTransactions reports whether this node must not confirm transactions of a database now. The
// caller reads the index that it wants to confirm before it asks.
func (c *Cluster) HoldsTransactions(id string) bool {
	c.holds.mu.Lock()
	defer c.holds.mu.Unlock()
	return c.holds.counts[id] > 0
}

func (h *transactionHolds) add(id string, n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.counts == nil {
		h.counts = map[string]int{}
	}
	h.counts[id] += n
	if h.counts[id] == 0 {
		delete(h.counts, id)
	}
}
