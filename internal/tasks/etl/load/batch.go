package load

import (
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Batch is changes in the order of the change feed. A document is in it once, unless the changes are revisions. It holds no memory of a snapshot.
type Batch struct {
	Changes []Change
}

// Change is what a script has made of one version of a document, or of its delete.
type Change struct {
	ID           string // of the document, in its own casing
	Collection   string
	ChangeVector string
	LastModified time.Time
	Deleted      bool // the document is gone, or has left the collections of the transform
	Revision     bool // it is one of several versions, and each counts
	// Replaces says that what earlier versions have made goes first, from all targets that the script can name. A script can decide against it.
	Replaces bool
	Rows     []Row

	// Counters and Series have changed without their document. Such a change replaces nothing, and is for the document with the same ID. It has that document as a row
	// if the destination may lack it. A batch may have many such changes of one document, besides the document's own.
	Counters []Counter
	Series   []Series
}

// Row is one call of loadTo: a row, a document or a message.
type Row struct {
	Target string      // a table, collection, index, folder, topic or exchange, as the script spells it
	Body   jsondoc.Doc // an object

	// Blobs are the members of Body that stand for the content of an attachment. Their value in Body is null.
	Blobs map[string]Attachment
	// Types are those that varchar() and nvarchar() have given to members of Body.
	Types map[string]ColumnType

	Partitions []Partition // of a Parquet file
	RoutingKey string      // of RabbitMQ
	Attributes Attributes  // of a message

	// For a database that has documents.
	Attachments []Attachment
	Counters    []Counter
	Series      []Series
}

// Attachment is content that is read while it is sent.
type Attachment struct {
	Name, ContentType, Hash string
	Size                    int64
	// Open may be called more than once. It returns ErrChanged when the content is gone, as its document has changed since.
	Open func() (io.ReadCloser, error)
}

// ColumnType is a type of SQL for a text.
type ColumnType struct {
	Name string // varchar or nvarchar
	Size int
}

// Partition is one level of folders: Name=Value.
type Partition struct{ Name, Value string }

// Attributes are those of a CloudEvent that a script has set. The others are empty.
type Attributes struct {
	ID, Type, Source, PartitionKey, DataSchema, Subject string
	Time                                                time.Time
}

// Counter is the value of a counter, which replaces the one at the destination.
type Counter struct {
	Name    string
	Value   int64
	Deleted bool
}

// Series is a change of a time series: first the ranges go, then the entries come.
type Series struct {
	Name    string
	Deleted []Range
	Entries []Entry
	// Missed is for a destination that lacks the series. It returns all its entries, unless they are yet to come as changes. It may be nil.
	Missed func() ([]Entry, error)
}

// Range is the time from From to To, both included.
type Range struct{ From, To time.Time }

// Entry is one of a time series.
type Entry struct {
	At     time.Time
	Tag    string
	Values []float64
}
