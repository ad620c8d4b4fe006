package quarantine

import "time"

const (
	// recordTime is how long a Guard records its items after a crash, from its first item on. Work
	// resumes where it has crashed, so it meets the cause early.
	recordTime = time.Minute
	// crashesBeforeTest is the number of crashes on one item after which it is tested. After that
	// many crashes without progress, batches also shrink to one item.
	crashesBeforeTest = 2
	// A test waits for testDelayFactor times the longest time between two starts, within these bounds.
	// A node that is killed regularly thus never begins it.
	testDelayFactor = 3
	testDelayMin    = 10 * time.Second
	testDelayMax    = 10 * time.Minute

	// slotBytes is the room of one Guard in the file of running items. It fits the longest names and
	// document ID, even if JSON escapes each byte.
	slotBytes = 16 << 10
)
