package audit

import "time"

const (
	// textBytesMax bounds each text of an entry but its target, and that of a refusal, which a stranger chooses.
	textBytesMax = 200
	// TargetBytesMax leaves room for some dozens of names.
	TargetBytesMax = 2 << 10
	// lineBytesMax is more than any entry takes when all of its texts are escaped.
	lineBytesMax = 8 << 10
	// fileBytesMax is where a new file begins. Files are read whole, and deleted whole.
	fileBytesMax = 1 << 20
	// numberMax is far from an overflow, whatever a damaged file says.
	numberMax = 1<<60 - 1

	// BacklogMax is how many entries wait in memory, while the disk takes none, before actions are refused.
	BacklogMax = 1000
	// Refusals are dropped earlier, so that strangers cannot stall the log. What has happened or must happen is dropped later.
	refusalRoom, vitalRoom = BacklogMax / 2, 2 * BacklogMax
	// PageSizeMax bounds the entries that one call of Log.List returns.
	PageSizeMax = 1000
	// problemsMax bounds a report.
	problemsMax = 100

	// maintainEvery is how long an entry may be without an anchor. Each anchor is a decision of the cluster; an idle log needs none.
	maintainEvery = 10 * time.Second

	// sourcesMax is how many sources of refusals are told apart at a time, of known callers and of strangers each.
	sourcesMax = 100
	// newSourceEvery is the rate at which sources are added once a burst of sourcesMax is used up.
	newSourceEvery = time.Minute
	// A source that keeps being refused gets an entry after a minute, and then four times less often each time.
	summaryEveryFirst, summaryEveryMax = time.Minute, time.Hour
)
