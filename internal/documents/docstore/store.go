package docstore

import (
	"cmp"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/revision"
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
	tag, databaseID string
	epochs          epochs
	now             func() time.Time
	documents       *table.Table
	tombstones      *table.Table
	conflicts       *table.Table
	revisions       *revision.Store
	extensionStore  ExtensionStore
	compression     *compression.Service // nil if no dictionaries are used
	config          atomic.Pointer[docpolicy.Config]
	names           nameCache
	bodies          bodyCache

	// Only the writer uses the remaining fields.
	rand           *rand.Rand
	scratch        write
	events         *[]changes.Change // where change events are recorded; may be nil
	commandConfig  *docpolicy.Config // the rules of the running command; nil outside of one
	atCommandStart bool              // see BeginCommand
	touched        touchedSet
	session        *compression.Session // the most recent compression session; may be nil
	sessionTx      *storage.WriteTx     // the transaction of session
}

// New returns a store. It panics if a required option is missing.
func New(o Options) *Store {
	invariant.Assert(o.NodeTag != "" && o.DatabaseID != "", "a store needs a node tag and a database id")
	invariant.Assert(o.Now != nil && o.Rand != nil, "a store needs a clock and a random source")
	s := &Store{
		tag: o.NodeTag, databaseID: o.DatabaseID, now: o.Now, rand: o.Rand,
		documents: newDocumentsTable(), tombstones: newTombstonesTable(), conflicts: newConflictsTable(),
		extensionStore: o.Extensions, compression: o.Compression,
	}
	s.revisions = revision.New(revisionHost{s}, o.Now)
	s.epochs.resume(o.DatabaseID)
	s.config.Store(&docpolicy.Config{})
	return s
}

// Revisions returns the store of the documents' revisions.
func (s *Store) Revisions() *revision.Store { return s.revisions }

// Config returns the current rules, which the caller must not modify.
func (s *Store) Config() *docpolicy.Config { return s.config.Load() }

// Configure replaces the rules with a copy that change has modified, for the commands that start
// afterwards. Any goroutine may call it. It calls change again if another call has intervened.
func (s *Store) Configure(change func(*docpolicy.Config)) {
	for {
		old := s.config.Load()
		next := *old
		change(&next)
		if s.config.CompareAndSwap(old, &next) {
			return
		}
	}
}

// BeginCommand marks the start of a command: a series of writes, such as one client's batch, that
// other replicas must apply atomically (docrow.BeginsCommand). All writes until EndCommand follow
// the same rules.
func (s *Store) BeginCommand() {
	s.commandConfig = s.Config()
	s.atCommandStart = s.commandConfig.HasPeers()
}

// EndCommand marks the end of a command.
func (s *Store) EndCommand() { s.commandConfig = nil }

// writerConfig returns the rules for the next write.
func (s *Store) writerConfig() *docpolicy.Config { return cmp.Or(s.commandConfig, s.Config()) }

// takeBeginsFlag returns docrow.BeginsCommand for the first row that a command writes, and 0 for
// later rows.
func (s *Store) takeBeginsFlag() Flags {
	if !s.atCommandStart {
		return 0
	}
	s.atCommandStart = false
	return docrow.BeginsCommand
}
