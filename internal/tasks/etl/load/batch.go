package load

import (
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Batch is a list of changes in change feed order. It has at most one change for each document, not
// counting revisions and changes that have only Counters or Series. It does not refer to the memory
// of a snapshot.
type Batch struct {
	Changes []Change
}

// Change is a script's output for one version of a document, or for its deletion.
type Change struct {
	ID           string // the document's ID, in its original casing
	Collection   string
	ChangeVector string
	LastModified time.Time
	Deleted      bool // the document was deleted, or has left the transform's collections
	Revision     bool // the change is one of several revisions of the document, and the destination keeps them all
	// Replaces is set if the output of earlier versions must be deleted first, from all targets
	// that the script can name. A script can turn this off.
	Replaces bool
	Rows     []Row
	// Traceparent is the header that continues the trace of the commit; empty if it was not sampled.
	Traceparent string

	// Counters and Series are set if a document's counters or time series changed without the
	// document itself. Such a Change replaces nothing, and applies to the destination's document
	// with the same ID. Its Rows field holds the document if the destination may lack it. A batch
	// may have many such changes for one document, in addition to the document's own change.
	Counters []Counter
	Series   []Series
}

// Row is the output of one call to the script function loadTo: a table row, a document or a
// message.
type Row struct {
	Target string      // a table, collection, index, folder, topic or exchange, as spelled in the script
	Body   jsondoc.Doc // an object

	// Blobs holds the fields of Body whose value is the content of an attachment. In Body these
	// fields are null.
	Blobs map[string]Attachment
	// Types holds the column types that varchar() and nvarchar() assigned to fields of Body.
	Types map[string]ColumnType

	Partitions []Partition // for a Parquet file
	RoutingKey string      // for RabbitMQ
	Attributes Attributes  // for a message

	// For a destination that is a document database.
	Attachments []Attachment
	Counters    []Counter
	Series      []Series
}

// Attachment is an attachment whose content is streamed while it is sent.
type Attachment struct {
	Name, ContentType, Hash string
	Size                    int64
	// Open may be called more than once. It returns ErrAttachmentChanged if the content no longer
	// exists because its document has changed.
	Open func() (io.ReadCloser, error)
}

// ColumnType is an SQL string type.
type ColumnType struct {
	Name string // varchar or nvarchar
	Size int
}

// Partition is one level of the folders in which a Parquet file is stored. The folder is called
// Name=Value.
type Partition struct{ Name, Value string }

// Attributes holds the CloudEvent attributes that a script has set. The others are empty.
type Attributes struct {
	ID, Type, Source, PartitionKey, DataSchema, Subject string
	Time                                                time.Time
}

// Counter is the value of a counter, which replaces the value at the destination.
type Counter struct {
	Name    string
	Value   int64
	Deleted bool
}

// Series is a change to a time series: the ranges are deleted first, and then the entries are
// written.
type Series struct {
	Name    string
	Deleted []Range
	Entries []Entry
	// Backfill is for a destination that does not have the series yet, and so has missed its
	// earlier entries. It returns all entries of the series, or none if the feed will still deliver
	// them as changes. Backfill may be nil.
	Backfill func() ([]Entry, error)
}

// Range is the period from From to To, inclusive.
type Range struct{ From, To time.Time }

// Entry is an entry of a time series.
type Entry struct {
	At     time.Time
	Tag    string
	Values []float64
}
