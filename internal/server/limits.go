package server

import "time"

const (
	// ticksPerElection is how many ticks of the cluster's clock make an election timeout.
	ticksPerElection = 10

	// retryEvery is how often a database that could not be opened is tried again, when the reason may pass by itself:
	// a full disk, or a reader of before that still has the files.
	retryEvery = 2 * time.Second

	// unlockRetryEvery is how often work on the files of a closed database looks whether its last reader has gone.
	unlockRetryEvery = 50 * time.Millisecond

	// unlockRetriesMax bounds that wait, to two minutes: no request should read longer.
	unlockRetriesMax = 2400

	// pulseSilence is after how many election timeouts without a word another node is connected to anew.
	pulseSilence = 3

	// handOverLookEvery is how often a copy that is to be deleted looks whether others have all that it has: mostly they have it at once.
	handOverLookEvery = 20 * time.Millisecond

	// peersLookEvery is how often who waits for other nodes looks whether they can be reached.
	peersLookEvery = 200 * time.Millisecond

	// keyWait is how long a new replica of an encrypted database waits for its key, before it reports that it has none and tries again later.
	keyWait = 5 * time.Second
)
