package counter

import (
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Part is one replica's contribution to a counter.
type Part = countrow.Part

// Parts is the state of a counter: one part for each replica.
type Parts = countrow.Parts

const (
	groupsTable = "counters"
	etagIndex   = "etag"
)

func newGroupsTable() *table.Table {
	return table.New(table.Schema{
		Name: groupsTable, Kind: countrow.Kind, Fields: countrow.Fields,
		Primary: table.Index{Name: "name", Fields: []int{countrow.FieldDocument, countrow.FieldFirst}},
		Indexes: []table.Index{{Name: etagIndex, Fields: []int{countrow.FieldEtag}, Uint64: true}},
	})
}

// CopyParts returns the tables that storage.Copy needs to copy the store into another environment.
// A storage.Part is a unit of that copy, and is unrelated to the parts of a counter.
func CopyParts() []storage.Part { return []storage.Part{newGroupsTable().Part()} }

// fold appends the lower-case form in which names are compared and sorted. It is the same as for
// document IDs.
func fold[S string | []byte](dst []byte, name S) []byte { return docrow.AppendFolded(dst, name) }
