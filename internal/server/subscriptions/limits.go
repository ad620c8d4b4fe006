package subscriptions

import "time"

const (
	// historyLagTimeMax is how long one round of samples counts the lag of subscriptions: 2% of a core. Those that come later have a gap.
	historyLagTimeMax = 100 * time.Millisecond

	// subscriptionTriesMax is how often a change of a subscription is tried while others change it too.
	subscriptionTriesMax = 8
)
