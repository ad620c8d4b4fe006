package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// The on-disk format of documents, also described in docs/internals/format/document.md.
//
// Package docrow describes the fields of the rows in these tables.
const (
	documentsTable  = "documents"
	tombstonesTable = "tombstones"
	revisionsTable  = "revisions"
	conflictsTable  = "conflicts"

	documentKind  = docrow.DocumentKind
	tombstoneKind = docrow.TombstoneKind
	conflictKind  = docrow.ConflictKind

	fieldKey           = docrow.FieldKey
	fieldID            = docrow.FieldID
	fieldEtag          = docrow.FieldEtag
	fieldVector        = docrow.FieldVector
	fieldTime          = docrow.FieldTime
	fieldFlags         = docrow.FieldFlags
	fieldCollectionKey = docrow.FieldCollectionKey
	fieldCollection    = docrow.FieldCollection
	fieldData          = docrow.FieldData

	tombstoneFields = docrow.TombstoneFields
	documentFields  = docrow.DocumentFields

	etagIndex       = "etag"
	collectionIndex = "collection"
)

// The collections tree maps a lower-case collection name to this record:
//
//	off  bytes  content
//	  0      1  version: 1, or 2 if bodies are compressed
//	  1      8  documents
//	  9      8  tombstones
//	 17      8  bytes of the document rows, without their headers
//	 25      8  bytes of the tombstone rows, without their headers
//	 33      8  version 2 only: bytes saved by compressing the bodies
//	  …      …  name as first written
//
// A collection with neither documents nor tombstones has no record.
const (
	collectionsTree             = "collections"
	collectionVersion           = 1
	collectionCompressedVersion = 2

	offDocuments      = 1
	offTombstones     = 9
	offDocumentBytes  = 17
	offTombstoneBytes = 25
	offName           = 33
	offSavedBytes     = 33
	offCompressedName = 41
)

// The store tree holds the store's own state. The key "decision" holds the Raft index (8 bytes) and
// the ID of the last applied cluster-wide transaction. The key "forgotten" holds the etag (8 bytes)
// up to which tombstones may have been purged. dates.go, hilo.go, purge.go and replica_vectors.go
// declare further keys. The key "state" holds this record:
//
//	off  bytes  content
//	  0      1  version, 1
//	  1      8  last etag assigned
//	  9      …  change vector of the database as text
const (
	storeTree    = "docstore"
	stateKey     = "state"
	stateVersion = 1

	offLastEtag = 1
	offVector   = 9
)

// stateKeyBytes is stateKey as bytes, for tree lookups.
var stateKeyBytes = [...]byte{'s', 't', 'a', 't', 'e'}

// Each schedule has a tree that indexes documents by their due time; see dates.go.

// departuresTree records the documents that left a collection without a tombstone (departures.go).
// lastDeparturesTree maps a collection key followed by a lower-case ID to that departure's etag.
const (
	departuresTree     = "departures"
	lastDeparturesTree = "departures-by-id"
)

// conflictCountsTree maps a lower-case document ID to its number of conflicting versions; see
// package tally.
const conflictCountsTree = "conflict-counts"

func newConflictsTable() *table.Table {
	return table.New(table.Schema{
		Name: conflictsTable, Kind: conflictKind, Fields: documentFields,
		Primary: table.Index{Name: "id", Fields: []int{fieldKey, fieldEtag}},
		Indexes: []table.Index{{Name: etagIndex, Fields: []int{fieldEtag}, Uint64: true}},
	})
}

func newDocumentsTable() *table.Table {
	return newIDKeyedTable(documentsTable, documentKind, documentFields)
}

func newTombstonesTable() *table.Table {
	return newIDKeyedTable(tombstonesTable, tombstoneKind, tombstoneFields)
}

// newIDKeyedTable returns a table with the indexes that documents and tombstones share.
func newIDKeyedTable(name string, kind uint8, fields int) *table.Table {
	return table.New(table.Schema{
		Name: name, Kind: kind, Fields: fields,
		Primary: table.Index{Name: "id", Fields: []int{fieldKey}},
		Indexes: []table.Index{
			{Name: etagIndex, Fields: []int{fieldEtag}, Uint64: true},
			{Name: collectionIndex, Fields: []int{fieldCollectionKey, fieldEtag}, Unique: true},
		},
	})
}
