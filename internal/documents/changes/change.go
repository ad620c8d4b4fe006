package changes

import (
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Change is one event: a Document, Counter, TimeSeries, Index, Operation, CacheInvalidation or
// Confirmation. A change must not be modified after it is published.
type Change interface {
	subject() subject
	sizeBytes() int // approximate memory use in a queue
}

// EventType describes what happened. Its values are the names that clients use.
type EventType string

// The event types. The first group is for documents, counters and time series, and the second is
// for indexes. Mixed and IndexRenamed are listed for completeness; this server never publishes
// them.
const (
	Put       EventType = "Put"
	Delete    EventType = "Delete"
	Conflict  EventType = "Conflict"  // a conflicting version of a document arrived
	Increment EventType = "Increment" // an existing counter changed
	Mixed     EventType = "Mixed"     // a time series had both appends and deletes

	// BatchCompleted reports that a batch of indexing work has changed the index.
	BatchCompleted EventType = "BatchCompleted"
	IndexAdded     EventType = "IndexAdded"
	IndexRemoved   EventType = "IndexRemoved"
	IndexErrored   EventType = "IndexMarkedAsErrored"
	IndexIdle      EventType = "IndexDemotedToIdle"
	// the index runs again after being idle, paused or disabled
	IndexResumed        EventType = "IndexPromotedFromIdle"
	IndexDisabled       EventType = "IndexDemotedToDisabled"
	IndexPaused         EventType = "IndexPaused"
	IndexReplaced       EventType = "SideBySideReplace"
	IndexRenamed        EventType = "Renamed"
	LockModeChanged     EventType = "LockModeChanged"
	PriorityChanged     EventType = "PriorityChanged"
	RollingIndexChanged EventType = "RollingIndexChanged"
)

// Document reports that a document was written or deleted.
type Document struct {
	Type         EventType
	ID           string
	Collection   string
	ChangeVector string // the change vector of the document or its tombstone
}

// Counter reports a change of a counter.
type Counter struct {
	Type         EventType
	Name         string
	Value        int64 // the new total; 0 after a delete
	DocumentID   string
	Collection   string
	ChangeVector string
}

// TimeSeries reports a change of a time series.
type TimeSeries struct {
	Type         EventType
	Name         string
	From, To     time.Time // the range that was appended or deleted; a zero time means unbounded
	DocumentID   string
	Collection   string
	ChangeVector string
}

// Index reports a change of an index.
type Index struct {
	Type EventType
	Name string
}

// Operation reports that a long-running operation, such as an import, started or ended. It carries
// no status: the subscriber looks up the current status when it notifies its client. Progress
// updates are therefore not published as changes, and cannot fill the queue.
type Operation struct{ ID int64 }

// CacheInvalidation reports that responses cached by a client may be stale. One event covers all
// changes up to the next Confirmation, or up to the end of the batch that Take returns.
type CacheInvalidation struct{}

// Confirmation reports that a client's command has taken effect. The changes queued before it were
// matched against the old set of watches, and later changes against the new set.
type Confirmation struct{ CommandID int64 }

// subject identifies what a change is about, for matching against watches. document is a document
// ID, and name is the name of a counter, time series or index, or an operation ID in decimal. All
// strings are in lower case, and are empty if the family does not use them.
type subject struct {
	family               family
	document, collection string
	name                 string
	isQueued             bool // by at least one subscription
}

// family is a category of changes that has its own kinds of watches.
type family uint8

const (
	noFamily family = iota
	documents
	counters
	timeSeries
	indexes
	operations
)

// fold returns the form in which names are compared: Unicode simple lower case, as for document
// IDs.
func fold(s string) string { return unicode15.ToLower(s) }

func (c Document) subject() subject {
	return subject{family: documents, document: fold(c.ID), collection: fold(c.Collection)}
}

func (c Counter) subject() subject {
	return subject{family: counters, document: fold(c.DocumentID), name: fold(c.Name)}
}

func (c TimeSeries) subject() subject {
	return subject{family: timeSeries, document: fold(c.DocumentID), name: fold(c.Name)}
}

func (c Index) subject() subject { return subject{family: indexes, name: fold(c.Name)} }

func (c Operation) subject() subject {
	return subject{family: operations, name: strconv.FormatInt(c.ID, 10)}
}

func (CacheInvalidation) subject() subject { return subject{} }

func (Confirmation) subject() subject { return subject{} }

// invalidatesCache reports whether the change can make cached responses stale. All changes of
// documents, extensions and indexes can.
func (s *subject) invalidatesCache() bool { return s.family != noFamily && s.family != operations }

const (
	slotBytes = 16 // one element of a queue
	// the size of a string, not counting its bytes; the sizeBytes methods estimate the size of a
	// struct in these units
	stringHeaderBytes = 16
)

func (c Document) sizeBytes() int {
	return slotBytes + 4*stringHeaderBytes + len(c.ID) + len(c.Collection) + len(c.ChangeVector)
}

func (c Counter) sizeBytes() int {
	return slotBytes + 6*stringHeaderBytes + len(c.Name) + len(c.DocumentID) + len(c.Collection) + len(c.ChangeVector)
}

func (c TimeSeries) sizeBytes() int {
	return slotBytes + 8*stringHeaderBytes + len(c.Name) + len(c.DocumentID) + len(c.Collection) + len(c.ChangeVector)
}

func (c Index) sizeBytes() int { return slotBytes + 2*stringHeaderBytes + len(c.Name) }

func (Operation) sizeBytes() int { return slotBytes + 8 }

func (CacheInvalidation) sizeBytes() int { return slotBytes }

func (Confirmation) sizeBytes() int { return slotBytes + 8 }
