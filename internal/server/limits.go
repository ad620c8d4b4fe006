package server

import "time"

const (
	// filesRequestTimeout limits how long a replica without files waits for each other node before
	// it opens.
	filesRequestTimeout = time.Second

	// ticksPerElection is the number of Raft ticks in an election timeout.
	ticksPerElection = 10

	// retryInterval is how often the server retries after a transient failure, for example to open
	// a database when the disk is full or an earlier reader still has its files open.
	retryInterval = 2 * time.Second

	// unlockRetryInterval is how often offline work checks whether the last reader of a closed
	// database has finished and released the lock on its files. A new replica requests its
	// encryption key at the same interval.
	unlockRetryInterval = 50 * time.Millisecond

	// unlockRetriesMax limits the wait for the last reader to two minutes. No request should read
	// for longer.
	unlockRetriesMax = 2400

	// heartbeatIdleElections is the number of election timeouts without a message from another node
	// after which the server reconnects to that node.
	heartbeatIdleElections = 3

	// handoverPollInterval is how often a leaving replica checks whether another replica has all of
	// its changes. It is short because the other replicas usually have them almost at once.
	handoverPollInterval = 20 * time.Millisecond

	// peerPollInterval is how often a caller that waits for other nodes checks whether they are
	// reachable.
	peerPollInterval = 200 * time.Millisecond

	// peerReportAgeMax is the age up to which a node's health report shows that it can take over clients.
	peerReportAgeMax = 5 * time.Second

	// keyWaitMax is how long a new replica of an encrypted database waits for its key. After that,
	// it reports that the key is missing and retries later.
	keyWaitMax = 5 * time.Second
)
