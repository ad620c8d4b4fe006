package entry

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Map is one compiled map of a definition, which turns items into entries. It is not safe for
// concurrent use.
type Map interface {
	// Source returns the items that the map reads. The result never changes.
	Source() Source
	// Fields returns the field names that entries can have, in the order of the definition.
	Fields() []string
	// Dynamic reports whether entries can also have fields whose names the map computes. Such
	// fields carry their own Options.
	Dynamic() bool
	// Map returns the entries for item, which may be none. They are valid until the next call, or
	// until item becomes invalid. An error is specific to the item: it is stored as an indexing
	// error, and the item has no entries.
	Map(ctx context.Context, item Item, mapCtx MapContext) ([]Entry, error)
	// Release frees the buffers that the map reuses from item to item. The map remains usable.
	Release()
}

// Kind is the kind of items that a map reads.
type Kind uint8

// Kinds of items.
const (
	Documents  Kind = iota
	Counters        // one item per counter
	TimeSeries      // one item per stored segment
)

// Source selects the items that a map reads.
type Source struct {
	Kind       Kind
	Collection string // case-insensitive; empty for all documents
	Name       string // name of the counter or time series, case-insensitive; empty for all
}

// Item is the input of a map. Its memory, like everything that a MapContext returns, is valid until
// the call to Map returns.
type Item struct {
	ID string // document ID in its original casing
	// Value is the body of the document, with the metadata that the client supplied.
	//
	// A counter is an object with Value, Name and DocumentId. A time series segment is an object
	// with DocumentId, Name, Start, End, Count, Entries, Min, Max and Sum. Entries lists its time
	// series entries, each with Timestamp, Value, Values and Tag. Min, Max and Sum are arrays with
	// one number for each position in Values. Times are UTC strings with seven fractional digits.
	Value jsondoc.Value
}

// MapContext gives a map access to data other than its item, from the same snapshot. Reads are
// tracked, including reads of missing data, so that the item is mapped again when that data
// changes. Unless a method says otherwise, errors are not specific to the item, and a map must
// return them unchanged.
type MapContext interface {
	// Load returns a document if it exists and is in the collection. An empty collection matches
	// any.
	Load(id, collection string) (Item, bool, error)
	// Peek is like Load, but is not tracked.
	Peek(id, collection string) (Item, bool, error)
	// CompareExchange returns the compare-exchange value for key.
	CompareExchange(key string) (jsondoc.Value, bool, error)
	// Metadata returns the full metadata of a document that the map has seen, as clients see it:
	// @collection, @id, @last-modified, @change-vector, @flags and, if present, @attachments,
	// @counters and @timeseries.
	Metadata(id string) (jsondoc.Value, error)
	// Attachment returns the content of a document's attachment. An attachment that is too large to
	// load is an item-specific error.
	Attachment(id, name string) (content []byte, found bool, err error)
	// Reserve accounts for n bytes that the map is about to allocate for this item.
	Reserve(n int) error
}
