package query

import (
	"bytes"
	"io"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
)

// Database holds everything that a query reads other than its transaction.
type Database struct {
	Store           *bundle.Store
	Scripts         *script.Engine        // if nil, queries with JavaScript are rejected
	ScriptLimits    script.Limits         // script limits for one row
	CompareExchange CompareExchangeValues // nil means there are no values
	Now             time.Time             // the current time, as scripts see it
	Index           *Index                // set for plans that need an index; otherwise nil
	// Archived selects the documents of Index, or those that an auto-index would have.
	Archived docstore.ArchivedBehavior
	Workers  *Workers // nil runs every query on its caller's goroutine
	// MemoryBytesMax limits the groups and join tables of a query. If it is 0, only the memory account does.
	MemoryBytesMax int64
	Clock          func() time.Time // for Result.Steps; may be nil
}

// CompareExchangeValues gives access to the compare-exchange values of a database, which the
// cluster stores.
type CompareExchangeValues interface {
	// CompareExchange returns the value for key, or false if there is none.
	CompareExchange(key string) (jsondoc.Doc, bool, error)
	// State returns a number that changes whenever a value may have changed.
	State() (uint64, error)
}

// Row is one row of a result, before the select clause is applied.
type Row struct {
	// Document is the matching document. A reduce result is in Data, and sets no other field.
	Document     docstore.Document
	FoundByIndex bool         // an index found the row, rather than the document store
	Index        StoredFields // the index that has the entry; nil if it stores no fields
	HasScore     bool
	Score        float64  // the relevance score, if HasScore is set
	Spatial      *Spatial // set if the result is ordered by distance
	RawJSON      []byte   // the final JSON of a facet, a suggestion or a raw index entry; otherwise nil

	spooled        *io.SectionReader // the part of a long facet or suggestion that precedes RawJSON
	indexRow       uint64            // the number of the index entry; see inverted.Hit.Row
	officialClient bool              // see Page.OfficialClient; set only if FoundByIndex is
	isExpanded     bool              // the projector already has the other slots of the row; see joiner
}

// StoredFields gives access to the fields that an index stores with an entry, which can be read
// without loading the document.
type StoredFields interface {
	// Stored returns a stored value, or false if the index stores no such field for this entry.
	Stored(row uint64, name string) (jsondoc.Value, bool, error)
}

// Spatial holds the distance and location of a row, as reported in its metadata.
type Spatial struct {
	Distance, Latitude, Longitude float64
}

// IsDocument reports whether the row is a document rather than a reduce result.
func (r *Row) IsDocument() bool { return r.Document.ID != "" }

// appendSearchMetadata appends the score and the spatial data as metadata properties, each preceded
// by a comma.
func (r *Row) appendSearchMetadata(dst []byte) []byte {
	if r.HasScore {
		dst = r.appendFloat(append(dst, `,"@index-score":`...), r.Score, 'g')
	}
	if s := r.Spatial; s != nil {
		dst = r.appendFloat(append(dst, `,"@spatial":{"Distance":`...), s.Distance, 'f')
		dst = r.appendFloat(append(dst, `,"Latitude":`...), s.Latitude, 'f')
		dst = r.appendFloat(append(dst, `,"Longitude":`...), s.Longitude, 'f')
		dst = append(dst, '}')
	}
	return dst
}

// appendFloat appends n in a format of strconv.AppendFloat. Metadata has no schema, so Java and
// Python would read a number without a decimal point as an integer.
func (r *Row) appendFloat(dst []byte, n float64, format byte) []byte {
	start := len(dst)
	if n == 1 { // fast path: the score of every row in a query without full-text search
		dst = append(dst, '1')
	} else {
		dst = strconv.AppendFloat(dst, n, format, -1, 64)
	}
	if r.officialClient && !bytes.ContainsAny(dst[start:], ".e") {
		dst = append(dst, ".0"...)
	}
	return dst
}

// AppendJSON appends the whole row in the form that clients read.
func (r *Row) AppendJSON(dst []byte) []byte {
	var buf [searchMetadataBytes]byte
	if r.IsDocument() {
		return r.Document.AppendJSONWith(dst, r.appendSearchMetadata(buf[:0]))
	}
	text := r.Document.Data.Text()
	dst = append(dst, text[:len(text)-1]...)
	if len(text) > len("{}") {
		dst = append(dst, ',')
	}
	return append(r.appendEntryMetadata(dst), '}')
}

// appendEntryMetadata appends the property @metadata of a row that the index computed. It has no
// ID, so that no client tracks the row as a document.
func (r *Row) appendEntryMetadata(dst []byte) []byte {
	if r.officialClient {
		dst = append(dst, `"@metadata":{"@change-vector":null`...)
	} else {
		dst = append(dst, `"@metadata":{"@projection":true`...)
	}
	return append(r.appendSearchMetadata(dst), '}')
}

// AppendMetadataOnly is like AppendJSON, but omits everything except the metadata.
func (r *Row) AppendMetadataOnly(dst []byte) []byte {
	var buf [searchMetadataBytes]byte
	if r.IsDocument() {
		return r.Document.AppendMetadataOnlyWith(dst, r.appendSearchMetadata(buf[:0]))
	}
	return append(r.appendEntryMetadata(append(dst, '{')), '}')
}

// searchMetadataBytes is large enough for the usual output of appendSearchMetadata.
const searchMetadataBytes = 160
