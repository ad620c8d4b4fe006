package taskapi

import "time"

// Limits of requests and responses.
const (
	// heartbeatEvery is the time between two empty lines to a worker. Clients count on it.
	heartbeatEvery = time.Second
	// lastLineWait is how long a worker whose stream has ended may take to read the rest.
	lastLineWait = time.Second
	// pollWaitMax bounds how long a request for a batch waits: nobody notices meanwhile that its host has vanished.
	pollWaitMax = 5 * time.Minute
	// deadLettersPageMax bounds a page of dead letters, which is made in memory.
	deadLettersPageMax = 10_000
	// silenceMax is how long the client of an import that was killed may say nothing. One that sends on hears why it ended: after a read that was interrupted nothing can be read, and the
	// connection breaks.
	silenceMax = time.Second
	// drainTimeMax is how long the rest of a file is read whose import has ended with an error.
	drainTimeMax = 30 * time.Second
)

// How many items a try of a subscription returns.
const (
	trialItemsDefault = 10
	trialItemsMax     = 1024
)
