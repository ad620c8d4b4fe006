package etl

import "time"

// Of batches.
const (
	// visitMax is how long one snapshot is read, so that the writer can reuse its pages.
	visitMax = 5 * time.Millisecond
	// gatherTime is the least time between two batches that are not full. A write after a rest goes at once; a steady trickle costs ten loads a second.
	gatherTime = 100 * time.Millisecond
	// firstSize is the size of a first batch, in documents. It doubles while a full one takes less than fastLoad, and shrinks down to slowSize while one takes more than slowLoad.
	firstSize = 512
	slowSize  = 64
	fastLoad  = time.Second
	slowLoad  = 5 * time.Second
	// batchBytesMin is what a batch gets when the budget of the node has run out.
	batchBytesMin = 256 << 10
	// itemBytes is about what a document takes in a batch besides its rows.
	itemBytes = 256
	// retriesMax bounds a batch of retried dead letters, which its checkpoint lists.
	retriesMax = 256
	// retriesRest is the time between two looks at retries that have to wait for the feed.
	retriesRest = time.Second
	// rereadsMax is how often in a row a batch is read again at once for an attachment that has changed. By then it has one document, whose content is missing.
	rereadsMax = 24
	// batchesKept is how many batches of each transform the owner tells of.
	batchesKept = 32
)

// Of destinations that fail.
const (
	// backoffMin is the first pause after a failure.
	backoffMin = time.Second
	// outageAfter is how many failures in a row make an event: a destination that drops a connection now and then must not fill the log.
	outageAfter = 3
	// beginTimeout, loadTimeout and fileTimeout end calls that a driver does not end itself. The last is for Parquet files.
	beginTimeout = 2 * time.Minute
	loadTimeout  = 10 * time.Minute
	fileTimeout  = time.Hour
	// checkTimeout ends the check of a destination, for which somebody waits.
	checkTimeout = 30 * time.Second
	// grace is how long a call may go on after its context before it is left behind.
	grace = time.Second
)

// Of documents that fail.
const (
	// A task pauses when more than the threshold of its last windowSize documents have failed; at the end of the feed, windowMin documents are enough to tell.
	windowSize = 500
	windowMin  = 20
	// DeadLettersMax is how many dead letters of one transform pause the task, however rare they are.
	DeadLettersMax = 50_000
	// InputBytesMax bounds the copy of the document in a dead letter.
	InputBytesMax = 8 << 10
	// writesMax bounds the dead letters or deletes of one transaction, so that other writers get their turn.
	writesMax = 256
)

// Of the progress, which has to fit state.TaskProgressBytesMax with definition.TransformsMax transforms.
const (
	// positionsBytesMax bounds the positions of all transforms together, and messageBytesMax each note and error as JSON.
	positionsBytesMax = 30 << 10
	messageBytesMax   = 512
)

// Of dry runs.
const (
	// TrialDocumentsMax bounds the documents of a dry run; trialSample is how many it takes if none are named.
	TrialDocumentsMax = 100
	trialSample       = 3
	// trialBytesMax bounds what the scripts of one transform may make in a dry run.
	trialBytesMax = 16 << 20
)
