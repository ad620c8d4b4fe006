package docstore

import (
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Options says what a store has to know. All fields but Parts and Compression are required.
type Options struct {
	NodeTag    string           // the node's tag in change vectors and in ids made here: 1 to 4 capital letters
	DatabaseID string           // 22 characters of base64
	Now        func() time.Time // the time of a write
	Rand       *rand.Rand       // for ids that are GUIDs; used by writes only, so not by two goroutines at once
	Parts      Parts            // who keeps what belongs to documents; nil: nobody
	// Compression is that of the environment. Without it no dictionary is used, and bodies that need one cannot be read.
	Compression *compression.Service
}

// Store is the documents of one database. All it holds is what New was given, and memory to work in: what is stored is in
// the environment of the transaction that a method gets.
type Store struct {
	tag, databaseID string
	epochs          epochs
	now             func() time.Time
	rand            *rand.Rand
	documents       *table.Table
	tombstones      *table.Table
	revisions       *table.Table
	conflicts       *table.Table
	removed         *table.Table // revisions
	policies        atomic.Pointer[RevisionPolicies]
	conflictPolicy  atomic.Pointer[RevisionPolicy]
	kept            atomic.Pointer[KeptConflicts] // nil: none
	names           names
	writing         write             // of the one writer
	noted           *[]changes.Change // where the one writer notes what it did; nil: nowhere
	quiet           bool              // see Quietly
	exact           bool              // see Exactly
	tracing         bool              // see Tracing
	parts           Parts
	compression     *compression.Service // nil: no dictionaries
	packing         atomic.Pointer[CompressionPolicy]
	grouped         atomic.Bool // see SetGrouped
	external        atomic.Bool // see SetExternal
	origins         atomic.Bool // see SetOrigins
	begins          bool        // see BeginCommand, of the one writer
	touched         touched
	session         *compression.Session // that compressed last, of the one writer; nil: none
	sessionTx       *storage.WriteTx     // its transaction
}

// New returns a store. It panics when something is missing in o.
func New(o Options) *Store {
	invariant.Assert(o.NodeTag != "" && o.DatabaseID != "", "a store needs a node tag and a database id")
	invariant.Assert(o.Now != nil && o.Rand != nil, "a store needs a clock and a random source")
	s := &Store{
		tag: o.NodeTag, databaseID: o.DatabaseID, now: o.Now, rand: o.Rand,
		documents: newDocuments(), tombstones: newTombstones(), revisions: newRevisions(), conflicts: newConflicts(), removed: newRemoved(), parts: o.Parts,
		compression: o.Compression,
	}
	s.epochs.resume(o.DatabaseID)
	s.SetCompressionPolicy(nil)
	s.SetConflictPolicy(nil)
	return s
}

// BeginCommand says that what is written from now on belongs together. Other copies see it at once (docrow.Begins).
func (s *Store) BeginCommand() { s.begins = s.isShared() }

// mark returns the flag of the first row that a command writes, and no flag for the others.
func (s *Store) mark() Flags {
	if !s.begins {
		return 0
	}
	s.begins = false
	return docrow.Begins
}

// SetGrouped says whether other copies of the database take writes as well.
func (s *Store) SetGrouped(grouped bool) { s.grouped.Store(grouped) }
