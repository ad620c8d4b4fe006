package query

import (
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
)

// Database is what a query reads beside its transaction.
type Database struct {
	Store   *bundle.Store
	Scripts *script.Engine // nil: queries with JavaScript are refused
	Limits  script.Limits  // of the script of one row
	Values  Values         // compare-exchange values; nil: there are none
	Now     time.Time      // what scripts are told
	Index   *Index         // of plans that need one; nil for others
}

// Values are the compare-exchange values of a database, which the cluster keeps.
type Values interface {
	// CompareExchange returns the object under key; false when there is none.
	CompareExchange(key string) (jsondoc.Doc, bool, error)
	// State returns another number whenever a value may have changed.
	State() (uint64, error)
}

// Row is one row of an answer as it was found, before select makes something else of it.
type Row struct {
	// Document is what the row is about. Of a row that was made of many by map-reduce only Data is set, to the row itself.
	Document docstore.Document
	Indexed  bool   // it was found by an index, not by the collection
	Stored   Stored // what the index keeps of it; nil for nothing
	Scored   bool
	Score    float64  // how well it matches, if Scored
	Spatial  *Spatial // how far it is, where the answer is ordered by that
	Made     []byte   // the row as it goes out, of facets and suggestions; nil for all others

	hit uint64 // the row of the index
}

// Stored are the fields that an index keeps with an entry, to be read without the document.
type Stored interface {
	// Field returns a stored value; false when the index stores no such field for this entry.
	Field(name string) (jsondoc.Value, bool, error)
}

// Spatial is where a row lies, as clients read it in the metadata.
type Spatial struct {
	Distance, Latitude, Longitude float64
	Placed                        bool // the place is known: it is not when an index made it up
}

// IsDocument tells a document from a row of map-reduce.
func (r *Row) IsDocument() bool { return r.Document.ID != "" }

// appendSearch appends what the search tells of a row, as members behind others of its metadata.
func (r *Row) appendSearch(dst []byte) []byte {
	if r.Scored && r.Score == 1 { // as all rows have that were not searched for
		dst = append(dst, `,"@index-score":1`...)
	} else if r.Scored {
		dst = strconv.AppendFloat(append(dst, `,"@index-score":`...), r.Score, 'g', -1, 64)
	}
	if s := r.Spatial; s != nil {
		dst = strconv.AppendFloat(append(dst, `,"@spatial":{"Distance":`...), s.Distance, 'f', -1, 64)
		if s.Placed {
			dst = strconv.AppendFloat(append(dst, `,"Latitude":`...), s.Latitude, 'f', -1, 64)
			dst = strconv.AppendFloat(append(dst, `,"Longitude":`...), s.Longitude, 'f', -1, 64)
		}
		dst = append(dst, '}')
	}
	return dst
}

// AppendJSON appends the row as clients read it, whole.
func (r *Row) AppendJSON(dst []byte) []byte {
	var buf [searchBytes]byte
	if r.IsDocument() {
		return r.Document.AppendJSONWith(dst, r.appendSearch(buf[:0]))
	}
	text := r.Document.Data.Text()
	dst = append(dst, text[:len(text)-1]...)
	if len(text) > len("{}") {
		dst = append(dst, ',')
	}
	dst = append(dst, `"@metadata":{"@projection":true`...)
	return append(r.appendSearch(dst), "}}"...)
}

// AppendMetadataOnly appends the row as AppendJSON would, if metadata were all there is in it.
func (r *Row) AppendMetadataOnly(dst []byte) []byte {
	var buf [searchBytes]byte
	if r.IsDocument() {
		return r.Document.AppendMetadataOnlyWith(dst, r.appendSearch(buf[:0]))
	}
	dst = append(dst, `{"@metadata":{"@projection":true`...)
	return append(r.appendSearch(dst), "}}"...)
}

// searchBytes has room for what appendSearch usually writes.
const searchBytes = 160
