package subscriptions

import "time"

const (
	// historyLagTimeMax bounds the time that one round of samples spends computing the lag of
	// subscriptions. With a round every samples.Interval, that is 2% of a CPU. The remaining
	// subscriptions get a gap in their lag history.
	historyLagTimeMax = 100 * time.Millisecond

	// editAttemptsMax bounds the attempts to change a subscription that other requests change
	// concurrently.
	editAttemptsMax = 8
)
