package advisor

import "time"

const (
	// unusedAfterDefault is long enough for a weekly report to have run.
	unusedAfterDefault = 7 * 24 * time.Hour
	// checkInterval is the period of Service.Run. It is shorter than the hour after which a hint ends.
	checkInterval = 30 * time.Minute
)
