package constraint

import "time"

const (
	// updateInterval is the pause between updates of the indexes, so that one commit covers many
	// writes of other nodes. A replica that takes over the writes lags by about this much.
	updateInterval = 50 * time.Millisecond

	// takeoverDelay is how long a replica that has built an index leaves the declaration to the
	// request. Any value is safe. A short one makes writes wait on nodes that build more slowly.
	takeoverDelay = 5 * time.Second

	// retryDelay is the pause after an error, such as a full disk.
	retryDelay = 5 * time.Second
)
