package index

import "time"

const (
	// nameRunesMax bounds the name of an index. Clients know this bound.
	nameRunesMax = 256

	// batchBytesMax is how much the rows of one batch take, unless Options say otherwise: enough that a term that many documents have is written once for thousands of them.
	batchBytesMax = 16 << 20
	// aheadDocuments are written while the next are mapped: as many as a block of a term has rows, so that few blocks are written twice. Small batches have parts of one
	// document for each aheadDocumentBytes.
	aheadDocuments     = 8192
	aheadDocumentBytes = 256
	// batchTimeMax bounds the time in which a batch keeps one state of the documents, and in which nothing new is seen.
	batchTimeMax = time.Second
	// clockEvery is how many documents are taken in between two looks at the clock, but for the first ones of a batch.
	clockEvery = 64

	// HistoryMax is how many entries the history of an index has, of some 250 bytes each. joinedMax is how much time one takes that stands for several batches.
	HistoryMax = 256
	joinedMax  = 100 * time.Millisecond

	// trialsMax is how many definitions are tried at once: each takes a processor, and some MiB. trialTimeMax is how long the maps of one may take, and its reduce;
	// trialBytesMax bounds what is shown of the rows and of the results, each.
	trialsMax     = 2
	trialTimeMax  = 5 * time.Second
	trialBytesMax = 2 << 20

	// pastTimeMax and pastBytesMax bound the making of an index for a moment in the past: the documents of an application's usual collection, not of its largest.
	pastTimeMax  = 5 * time.Second
	pastBytesMax = 64 << 20

	// widthMax is up to how many fields an automatic index takes over those of others: every write of the collection pays for each of them. Applications whose field
	// names are data ask for ever new ones.
	widthMax = 128

	// provisionalMax bounds the provisional indexes of a database, and droppedMax the names that are remembered of removed ones.
	provisionalMax = 16
	droppedMax     = 1024

	// keptBytesMax is how much memory a world keeps from one document to the next.
	keptBytesMax = 1 << 20
	// attachmentBytesMax bounds a content that maps look at: it is in memory as a whole.
	attachmentBytesMax = 16 << 20

	// valueKeyBytesMax bounds keys of compare-exchange values, as the cluster does.
	valueKeyBytesMax = 512

	// failuresKept is how many failures are listed; clients know this bound.
	failuresKept = 500
	// failureBytesMax bounds the text of one.
	failureBytesMax = 4 << 10
	// failingPercent is the share of documents above which an index is in error, once it has seen failingAttempts of them, or all there are.
	failingPercent  = 15
	failingAttempts = 100

	// retryAfter is how long an index waits at first when the disk is full or the memory for page versions short, and retryMax at most.
	retryAfter = time.Second
	retryMax   = 10 * time.Second

	// idleAfter is for how long others are asked and an automatic index is not, until it is idle; deletedAfter, until it is removed; supersededFor is how long one goes on
	// after another serves all that it does. Clients know these bounds.
	idleAfter     = 30 * time.Minute
	deletedAfter  = 72 * time.Hour
	supersededFor = 15 * time.Second
)
