package clustertx

import "time"

const (
	// transactionsLookEvery is how often rows of cluster-wide transactions are looked for: those that no request waits for are written then, and
	// those that were written go.
	transactionsLookEvery = 2 * time.Second

	// transactionsBytes and transactionsMax bound the cluster-wide transactions that are written together.
	transactionsBytes = 8 << 20
	transactionsMax   = 1024
)
