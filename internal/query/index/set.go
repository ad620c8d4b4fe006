package index

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/cores"
	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// DocumentSource is the database whose documents are indexed.
type DocumentSource interface {
	// View runs fn on a snapshot.
	View(fn func(tx *storage.ReadTx) error) error
	// ViewContext is like View, but reserves the memory for large documents from the account in ctx.
	ViewContext(ctx context.Context, fn func(tx *storage.ReadTx) error) error
	// Store returns the store that reads documents from such a snapshot.
	Store() *bundle.Store
}

// Defaults holds the settings that the definition of an index can override.
type Defaults struct {
	VectorSearch    embedding.SearchOptions
	IntegerDivision bool
	// The behavior of new static indexes and auto-indexes; "" excludes archived documents.
	StaticArchived, AutoArchived docstore.ArchivedBehavior
}

// Options configures a Set. All fields are required, except Logger, Encryption, the limits, and the
// fields whose comments explain nil.
type Options struct {
	Database        string // name of the database, for logging
	DatabaseID      string // indexes that belong to another database ID are not used
	FS              vfs.FS
	Dir             string // holds one directory per index; created with the first index
	Now             func() time.Time
	Rand            *rand.Rand // owned by the Set after Open
	Logger          *slog.Logger
	Documents       DocumentSource
	Memory          *memory.Budget        // of the node; nil means no limit
	Quarantine      *quarantine.Registry  // of the node; may be nil
	TracedCommits   *trace.Commits        // the sampled commits of Documents; may be nil
	Changes         *changes.Hub          // receives index events; may be nil
	Encryption      *storage.Encryption   // the documents' encryption, which also applies to the indexes
	Scripts         *script.Engine        // runs JavaScript definitions; if nil, they are rejected
	CompareExchange CompareExchangeSource // compare-exchange values; if nil, definitions that read them are rejected
	// stores output documents; if nil, definitions with an output collection are rejected
	OutputWriter OutputWriter
	Fanout       FanoutHook
	Defaults     Defaults

	// Cores limits the batches and map workers that run at once. The default is all cores.
	Cores int
	// BatchBytesMax limits the size of a batch's entries. Larger batches speed up the initial build
	// but use more memory. The default is 16 MiB.
	BatchBytesMax int
	// BulkBuildDocumentsMin is the number of documents from which a new map index is built from
	// sorted runs, and has no results until that is finished. The default is 100,000.
	BulkBuildDocumentsMin int64
	// DryRunTimeMax limits the time for the maps of a dry run, and separately for its reduce. The
	// default is 5 seconds.
	DryRunTimeMax time.Duration
	// PointInTimeBytesMax limits the size of the entries of an index that is built for an older
	// snapshot. The default is 64 MiB.
	PointInTimeBytesMax int64
	// Storage holds the settings that index environments share with the environment of the
	// documents.
	Storage StorageOptions
}

// StorageOptions holds the fields of storage.Options with the same names.
type StorageOptions struct {
	CompressAboveBytes int
	SyncEvery          time.Duration
	SlowIOAfter        time.Duration
	NoMmap             bool
	FlushAboveBytes    int64 // for all indexes together; see Index.extraFlushBytes
	MaxUnflushedBytes  int64
	ManualFlush        bool
}

// Set holds the indexes of one database. It is safe for concurrent use.
type Set struct {
	opts   Options
	store  *bundle.Store
	list   atomic.Pointer[indexList]
	budget *pacing.Budget

	paused          atomic.Bool   // all indexes were paused with Set.Pause
	mappedCount     atomic.Int64  // documents mapped by all indexes
	urgentCount     atomic.Int32  // number of high-priority indexes that have work
	queriedAt       atomic.Int64  // time of the last query on any index, in Unix nanoseconds
	scans           atomic.Int32  // see BeginScan
	failedProbation sync.Map      // has the names of the auto-indexes that were dropped after their probation
	maintenanceCh   chan struct{} // capacity 1; wakes the maintenance goroutine

	fieldPresence *schema.Presence
	watchesMu     sync.Mutex // serializes changes to the watches field
	watches       atomic.Pointer[[]*FieldWatch]

	builtCh       chan struct{}   // capacity 1; see BuiltSignal
	ctx           context.Context //nolint:containedctx // Close cancels it to stop the goroutines
	stop          context.CancelFunc
	maintenance   sync.WaitGroup
	inMemorySlots chan struct{} // semaphore for dry runs and point-in-time builds

	integerDivision atomic.Bool // the current value of Defaults.IntegerDivision
	// analyzers and definitions are immutable snapshots, so that readers do not wait for mu.
	analyzers   atomic.Pointer[customAnalyzers] // nil until SetAnalyzers is called
	definitions atomic.Pointer[map[string]spec] // a copy of desiredSpecs; nil until it is set

	randMu sync.Mutex // guards opts.Rand

	// mu serializes changes to the list of indexes, and guards the fields below. Its holder may wait
	// for the disk; see the package comment.
	mu             ctxsync.Mutex
	closed         bool
	opened         bool     // ApplyDefinitions has been called
	lastGeneration int      // the highest generation of any directory
	retired        []*Index // waiting to be deleted
	// the specs for which indexes should exist, by lowercase name; see reconcileLocked
	desiredSpecs       map[string]spec
	droppedProvisional map[string]bool // lowercase names of the provisional indexes that were dropped as unused
	pendingNames       map[string]bool // lowercase; see SetPending
}

// indexList is an immutable list of the open indexes. Every change publishes a new one.
type indexList struct {
	all          []*Index            // sorted by listed name; see Index.listedName
	listed       []ListedIndex       // the same indexes with their listed names
	byName       map[string]*Index   // by lowercase listed name
	byCollection map[string][]*Index // by lowercase collection: the indexes that a write to it wakes
}

// Open returns the Set of a database. The Set is empty until ApplyDefinitions is called; Open
// itself reads nothing from disk.
func Open(o Options) *Set {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.BatchBytesMax = cmp.Or(o.BatchBytesMax, batchBytesMax)
	o.BulkBuildDocumentsMin = cmp.Or(o.BulkBuildDocumentsMin, bulkBuildDocumentsMin)
	o.DryRunTimeMax = cmp.Or(o.DryRunTimeMax, dryRunTimeMax)
	o.PointInTimeBytesMax = cmp.Or(o.PointInTimeBytesMax, pointInTimeBytesMax)
	s := &Set{
		opts: o, store: o.Documents.Store(), maintenanceCh: make(chan struct{}, 1), builtCh: make(chan struct{}, 1),
		inMemorySlots: make(chan struct{}, inMemoryBuildsMax),
	}
	txBytesMax := cmp.Or(o.Storage.MaxUnflushedBytes, sharedBytesMax)
	coreCount := cmp.Or(o.Cores, cores.Count())
	slots := min(coreCount, int(txBytesMax/slotMemoryFactor/int64(o.BatchBytesMax)))
	s.budget = pacing.NewBudget(slots, coreCount-1, min(txBytesMax, sharedBytesMax))
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.fieldPresence = schema.NewPresence(s.store.Documents(), o.Documents.ViewContext)
	s.list.Store(&indexList{})
	s.SetIntegerDivision(o.Defaults.IntegerDivision)
	s.maintenance.Go(s.runMaintenance)
	return s
}

// Close stops the loops and closes the indexes. Open snapshots stay valid. Close is idempotent.
func (s *Set) Close() {
	s.stop()
	s.maintenance.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, x := range append(slices.Clone(s.list.Load().all), s.retired...) {
		x.close()
	}
	s.retired = nil
	s.list.Store(&indexList{})
}

// Trim calls storage.Env.Trim for each index. It does not block.
func (s *Set) Trim() {
	for _, x := range s.list.Load().all {
		if x.env != nil {
			x.env.Trim()
		}
	}
}

// Notify wakes the indexes that depend on the given collections after a write. The names must be
// lowercase; if the first name is empty, all indexes are woken. Notify never blocks.
func (s *Set) Notify(collections []string) {
	l := s.list.Load()
	if len(l.all) == 0 || len(collections) == 0 {
		return
	}
	for _, x := range l.all {
		if x.wakeOnAnyWrite.Load() || collections[0] == "" {
			x.wake()
		}
	}
	for _, collection := range collections {
		for _, x := range l.byCollection[collection] {
			x.wake()
		}
	}
}

// Index returns the index with the given case-insensitive name. The error is a *MissingError.
func (s *Set) Index(name string) (*Index, error) {
	if x := s.list.Load().byName[foldName(name)]; x != nil {
		return x, nil
	}
	return nil, &MissingError{Name: name}
}

// IndexForQuery is like Index for a name that a user wrote in a query. Its error suggests a similar
// name.
func (s *Set) IndexForQuery(name string) (*Index, error) {
	l := s.list.Load()
	if x := l.byName[foldName(name)]; x != nil {
		return x, nil
	}
	names := make([]string, len(l.listed))
	for i, x := range l.listed {
		names[i] = x.name
	}
	return nil, &MissingError{Name: name, Suggestion: spelling.Suggest(name, names...)}
}

// ForCollections returns the indexes that depend on any of the case-insensitive collections, or all
// indexes if collections is nil.
func (s *Set) ForCollections(collections []string) (list []*Index) {
	l := s.list.Load()
	if collections == nil {
		return l.all
	}
	for _, x := range l.all {
		follows := func(collection string) bool { return slices.Contains(l.byCollection[foldName(collection)], x) }
		if x.wakeOnAnyWrite.Load() || slices.ContainsFunc(collections, follows) {
			list = append(list, x)
		}
	}
	return list
}

// publishList sorts the given indexes, and replaces s.list with a list of them.
func (s *Set) publishList(indexes []*Index) {
	l := &indexList{all: indexes, byName: map[string]*Index{}, byCollection: map[string][]*Index{}}
	slices.SortFunc(indexes, func(a, b *Index) int { return strings.Compare(foldName(a.listedName()), foldName(b.listedName())) })
	for _, x := range indexes {
		l.byName[foldName(x.listedName())] = x
		l.listed = append(l.listed, ListedIndex{x, x.listedName()})
		for _, source := range x.program.sources {
			if source.Collection == "" {
				x.wakeOnAnyWrite.Store(true)
			}
			l.byCollection[source.Collection] = append(l.byCollection[source.Collection], x)
		}
	}
	previous := s.list.Swap(l)
	// The loop of a new index starts before Notify can find it, so it may have missed a write.
	for _, x := range indexes {
		if previous.byName[foldName(x.listedName())] != x {
			x.wake()
		}
	}
	wakeUp(s.builtCh) // Fire BuiltSignal, because an index may have finished building before it was listed.
}

// publishEvent publishes a change notification for the named index.
func (s *Set) publishEvent(event changes.EventType, name string) {
	if s.opts.Changes != nil && s.opts.Changes.HasSubscribers() {
		s.opts.Changes.Publish([]changes.Change{changes.Index{Type: event, Name: name}})
	}
}
