package backups

import "time"

const (
	// pinWait is how long retention waits for a restore that is still listing its target.
	pinWait = 5 * time.Second

	// pinAwayMax is how long a node that is away postpones retention. A lost node must not fill the targets.
	pinAwayMax = time.Hour

	// backupProblemStays is how long unprotected writes stay a problem after they are safe, so that a target which is just too slow does not flood the logs.
	backupProblemStays = time.Minute

	// unprovenLookEvery is how often, and how long after the start first, databases without a proven backup are looked for. The same ones are told of every unprovenTellEvery.
	unprovenLookEvery = time.Hour
	unprovenTellEvery = 24 * time.Hour

	// unprovenNamesMax is how many of them one warning names.
	unprovenNamesMax = 5

	// provingMax is how long a backup that runs, or waits for its turn, puts off the warning that the last proven one is too old.
	provingMax = 24 * time.Hour

	// trialWait is how long the test of a backup target may take, and trialTimes how many due times of a schedule it shows.
	trialWait  = 20 * time.Second
	trialTimes = 5

	// retryEvery is how often a node retries to delete the database of an interrupted restore.
	retryEvery = 2 * time.Second

	// watchEvery is how often the backup tasks of this node are checked for problems.
	watchEvery = time.Second
)
