package audit

import "time"

const (
	// textBytesMax limits every string of an entry except Target. It also limits the Target of a
	// refusal, which an unauthenticated caller controls.
	textBytesMax = 200
	// TargetBytesMax limits Entry.Target. It is enough for a few dozen names.
	TargetBytesMax = 2 << 10
	// lineBytesMax exceeds the size of any encoded entry, even if all its strings need escaping.
	lineBytesMax = 8 << 10
	// fileBytesMax is the size at which the log starts a new file. Files are always read and
	// deleted as a whole.
	fileBytesMax = 1 << 20
	// numberMax limits entry numbers, so that a number from a damaged file cannot cause an
	// overflow.
	numberMax = 1<<60 - 1

	// BacklogMax is the number of entries that may wait in memory while the disk is not writable.
	// When it is reached, Log.Begin refuses new actions.
	BacklogMax = 1000
	// refusalBacklogMax is the backlog at which refusals are dropped. It is below BacklogMax, so
	// that unauthenticated callers cannot fill the backlog and block actions. criticalBacklogMax is
	// the backlog at which the outcomes of actions are dropped, and also the starts of critical
	// actions, which Log.Begin never refuses.
	refusalBacklogMax, criticalBacklogMax = BacklogMax / 2, 2 * BacklogMax
	// PageSizeMax limits the number of entries that one call to Log.List returns.
	PageSizeMax = 1000
	// problemsMax limits the number of problems in a Report.
	problemsMax = 100

	// maintainInterval is how long an entry may remain unanchored. Each anchor costs a cluster
	// command; an idle log stores no anchors.
	maintainInterval = 10 * time.Second

	// sourcesMax is the number of refusal sources that are tracked at a time. (The type source
	// defines which refusals have the same source.) Authenticated and unauthenticated callers each
	// have this many.
	sourcesMax = 100
	// newSourceInterval limits the rate at which new refusal sources are tracked: after a burst of
	// sourcesMax, one more is admitted per interval.
	newSourceInterval = time.Minute
	// A source that keeps being refused gets a summary entry after initialSummaryInterval. The
	// interval then quadruples each time, up to summaryIntervalMax.
	initialSummaryInterval, summaryIntervalMax = time.Minute, time.Hour
)
