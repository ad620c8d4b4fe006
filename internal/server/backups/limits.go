package backups

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/cores"
)

const (
	// pinWaitMax is how long retention waits for a restore that is still listing its target, and so
	// has not yet chosen the backups to pin against deletion.
	pinWaitMax = 5 * time.Second

	// pinUnreachableMax is how long an unreachable node, whose pins are unknown, can postpone
	// retention. Without this limit, a lost node would cause the targets to fill up.
	pinUnreachableMax = time.Hour

	// unprotectedProblemLinger is how long the problem of unprotected writes (writes that a
	// continuous backup has not yet stored in its target) is still reported after the writes have
	// arrived. Without it, a target that is slightly too slow would flood the logs.
	unprotectedProblemLinger = time.Minute

	// unprovenCheckInterval is how often the watcher looks for databases without a proven backup,
	// that is, a backup that has passed a restore drill. It is also the delay before the first
	// check. The warning for the same databases is repeated every unprovenWarnInterval.
	unprovenCheckInterval = time.Hour
	unprovenWarnInterval  = 24 * time.Hour

	// unprovenNamesMax is the maximum number of databases that one such warning names.
	unprovenNamesMax = 5

	// unprovenGraceMax is how long a running or queued backup postpones the warning that the last
	// proven backup is too old.
	unprovenGraceMax = 24 * time.Hour

	// targetTestTimeout is how long the test of a backup target may take. scheduleTestTimes is the
	// number of upcoming times that the test of a schedule returns.
	targetTestTimeout = 20 * time.Second
	scheduleTestTimes = 5

	// abandonRetryInterval is how often a node retries deleting the database of an interrupted
	// restore.
	abandonRetryInterval = 2 * time.Second

	// restoreReadersMax limits the concurrent reads of a database that is being restored. Each can
	// have a request of several megabytes in progress, which competes with the restore itself.
	restoreReadersMax = 16

	// watchInterval is how often the backup tasks of this node are checked for problems.
	watchInterval = time.Second
)

// nodeBytesPerRestore limits the restores that run at once. Apart from what it reserves, each has an
// open database, and the compare-exchange values of its backup.
const nodeBytesPerRestore = 256 << 20

// concurrentRestoresMax returns the number of restores that may run at once on a node with the given
// memory. A restore keeps a core busy, so more restores than cores would only delay requests.
func concurrentRestoresMax(memoryBytes int64) int64 {
	return max(2, min(memoryBytes/nodeBytesPerRestore, int64(cores.Count())))
}
