package docstore

import (
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Options configures a Store. All fields except Extensions and Compression are required.
type Options struct {
	NodeTag    string           // the node's tag in change vectors and generated IDs: 1 to 4 capital letters
	DatabaseID string           // 22 characters of base64
	Now        func() time.Time // returns the time of a write
	Rand       *rand.Rand       // generates GUID IDs; used only by the writer, so never concurrently
	Extensions ExtensionStore   // stores attachments, counters and time series; may be nil
	// Compression is the environment's compression service. If it is nil, no dictionaries are used,
	// and bodies that need one cannot be read.
	Compression *compression.Service
}

// Store stores the documents of one database. It holds only its configuration and scratch buffers.
// The data is in the environment of the transaction that each method receives.
type Store struct {
	tag, databaseID  string
	epochs           epochs
	now              func() time.Time
	rand             *rand.Rand
	documents        *table.Table
	tombstones       *table.Table
	revisions        *table.Table
	conflicts        *table.Table
	removalRecords   *table.Table // records of explicitly removed revisions
	revisionPolicies atomic.Pointer[docpolicy.RevisionConfig]
	// conflictPolicy applies to the revisions that are saved from conflicts. It is never nil.
	conflictPolicy      atomic.Pointer[docpolicy.Revisions]
	keptConflicts       atomic.Pointer[KeptConflicts] // nil if no conflicts are kept
	names               nameCache
	bodies              bodyCache
	scratch             write             // reused by the writer
	events              *[]changes.Change // where the writer records change events; may be nil
	restoring           bool              // see WithRestoreMode
	verbatim            bool              // see WithVerbatimWrites
	forceRemovalRecords bool              // see WithRemovalRecords
	extensionStore      ExtensionStore
	compression         *compression.Service // nil if no dictionaries are used
	compressionPolicy   atomic.Pointer[docpolicy.Compression]
	schemas             atomic.Pointer[validation.Set]
	hasArchival         atomic.Bool // see SetHasArchival
	hasOtherReplicas    atomic.Bool // see SetHasOtherReplicas
	hasExternalPeers    atomic.Bool // see SetHasExternalPeers
	storesOrigins       atomic.Bool // see SetStoresOrigins
	atCommandStart      bool        // see BeginCommand; used only by the writer
	touched             touchedSet
	session             *compression.Session // the writer's most recent compression session; may be nil
	sessionTx           *storage.WriteTx     // the transaction of session
}

// New returns a store. It panics if a required option is missing.
func New(o Options) *Store {
	invariant.Assert(o.NodeTag != "" && o.DatabaseID != "", "a store needs a node tag and a database id")
	invariant.Assert(o.Now != nil && o.Rand != nil, "a store needs a clock and a random source")
	s := &Store{
		tag: o.NodeTag, databaseID: o.DatabaseID, now: o.Now, rand: o.Rand,
		documents: newDocumentsTable(), tombstones: newTombstonesTable(), revisions: newRevisionsTable(), conflicts: newConflictsTable(),
		removalRecords: newRemovalRecordsTable(), extensionStore: o.Extensions,
		compression: o.Compression,
	}
	s.epochs.resume(o.DatabaseID)
	s.SetCompressionPolicy(nil)
	s.SetSchemas(nil)
	s.SetConflictRevisionPolicy(nil)
	return s
}

// BeginCommand marks the start of a command: a series of writes, such as one client's batch, that
// other replicas must apply atomically (docrow.BeginsCommand).
func (s *Store) BeginCommand() { s.atCommandStart = s.hasPeers() }

// takeBeginsFlag returns docrow.BeginsCommand for the first row that a command writes, and 0 for
// later rows.
func (s *Store) takeBeginsFlag() Flags {
	if !s.atCommandStart {
		return 0
	}
	s.atCommandStart = false
	return docrow.BeginsCommand
}

// SetHasOtherReplicas sets whether other replicas of the database also accept writes.
func (s *Store) SetHasOtherReplicas(grouped bool) { s.hasOtherReplicas.Store(grouped) }
