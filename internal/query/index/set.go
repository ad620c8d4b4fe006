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

	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// Documents are what indexes follow.
type Documents interface {
	// View runs fn on a snapshot.
	View(fn func(tx *storage.ReadTx) error) error
	// Store reads in it.
	Store() *bundle.Store
}

// Options says what a Set works with. All fields but Logger, Changes, Encryption, Scripts and the bounds are required.
type Options struct {
	Database   string // its name, for the log
	DatabaseID string // indexes of another one are not used
	FS         vfs.FS
	Dir        string // with a directory for each index; created when there is one
	Now        func() time.Time
	Rand       *rand.Rand // owned by the set from here on
	Logger     *slog.Logger
	Documents  Documents
	Changes    *changes.Hub        // is told what becomes of indexes; nil: nobody
	Encryption *storage.Encryption // of the documents, and so of the indexes
	Scripts    *script.Engine      // runs definitions in JavaScript; nil: they are refused
	Values     Values              // that maps can look at; nil: definitions that do are refused
	Maker      Maker               // stores documents that indexes make; nil: definitions that want some are refused

	// BatchBytesMax bounds the rows of a batch, in bytes: larger ones make a first build quicker, and take memory. Default 16 MiB.
	BatchBytesMax int
	// TrialTimeMax bounds how long the maps of a definition that is tried may take, and its reduce. Default 5 seconds.
	TrialTimeMax time.Duration
	// PastBytesMax bounds the rows of an index that is made for a moment in the past, in bytes. Default 64 MiB.
	PastBytesMax int64
	// Storage has the settings that environments of indexes share with that of the documents.
	Storage StorageOptions
}

// StorageOptions are settings of storage.Options by the same names.
type StorageOptions struct {
	CompressAboveBytes int
	SyncEvery          time.Duration
	SlowIOAfter        time.Duration
	NoMapping          bool
	MaxUnflushedBytes  int64
	ManualFlush        bool
}

// Set is the indexes of one database. Its methods may be called by any number of goroutines.
type Set struct {
	o     Options
	store *bundle.Store
	list  atomic.Pointer[list]

	paused    atomic.Bool   // all indexes were paused together
	mapped    atomic.Int64  // documents, by all indexes together
	hurried   atomic.Int32  // how many indexes with a high priority have something to do
	queriedAt atomic.Int64  // when any index was last asked; nanoseconds since 1970
	bell      chan struct{} // capacity 1: there is something for the keeper

	presence *schema.Presence
	watching sync.Mutex // held while watches is replaced
	watches  atomic.Pointer[[]*Watch]

	ripe   chan struct{}   // capacity 1: see Built
	ctx    context.Context //nolint:containedctx // of the goroutines, which Close ends
	stop   context.CancelFunc
	keeper sync.WaitGroup
	trials chan struct{} // holds one for each that runs; see trial.go

	changing  sync.Mutex // held while indexes are opened, closed and removed; above Index.mu
	closed    bool
	opened    bool            // Follow was called
	numbered  int             // the highest number of a directory
	retired   []*Index        // to be removed
	wanted    map[string]spec // by lower-case name
	dropped   map[string]bool // provisional indexes that were removed as unused
	analyzers analyzers
}

// list is the indexes of one moment; it is never changed, but replaced.
type list struct {
	all          []*Index            // by name
	listed       []Listed            // the same, each with its name
	byName       map[string]*Index   // in lower case
	byCollection map[string][]*Index // in lower case: whom a write there wakes
}

// Open returns the indexes of a database: none until Follow says which there are to be. It reads nothing.
func Open(o Options) *Set {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.BatchBytesMax = cmp.Or(o.BatchBytesMax, batchBytesMax)
	o.TrialTimeMax = cmp.Or(o.TrialTimeMax, trialTimeMax)
	o.PastBytesMax = cmp.Or(o.PastBytesMax, pastBytesMax)
	s := &Set{o: o, store: o.Documents.Store(), bell: make(chan struct{}, 1), ripe: make(chan struct{}, 1), trials: make(chan struct{}, trialsMax)}
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.presence = schema.NewPresence(s.store.Documents(), o.Documents.View)
	s.list.Store(&list{})
	s.keeper.Go(s.keep)
	return s
}

// Close ends the loops and closes the indexes. Readings that are open stay valid. Idempotent.
func (s *Set) Close() {
	s.stop()
	s.keeper.Wait()
	s.changing.Lock()
	defer s.changing.Unlock()
	s.closed = true
	for _, x := range append(slices.Clone(s.list.Load().all), s.retired...) {
		x.close()
	}
	s.retired = nil
	s.list.Store(&list{})
}

// Ring tells that something was written in these collections, in lower case; an empty name stands for all. It never waits.
func (s *Set) Ring(touched []string) {
	l := s.list.Load()
	if len(l.all) == 0 || len(touched) == 0 {
		return
	}
	for _, x := range l.all {
		if x.everywhere.Load() || touched[0] == "" {
			x.ring()
		}
	}
	for _, collection := range touched {
		for _, x := range l.byCollection[collection] {
			x.ring()
		}
	}
}

// Index returns the index called name, in any case. *MissingError.
func (s *Set) Index(name string) (*Index, error) {
	if x := s.list.Load().byName[key(name)]; x != nil {
		return x, nil
	}
	return nil, &MissingError{Name: name}
}

// Queried is Index for a name that a user has written in a query: the error suggests a similar one.
func (s *Set) Queried(name string) (*Index, error) {
	l := s.list.Load()
	if x := l.byName[key(name)]; x != nil {
		return x, nil
	}
	names := make([]string, len(l.listed))
	for i, x := range l.listed {
		names[i] = x.name
	}
	return nil, &MissingError{Name: name, Nearest: spelling.Meant(name, names...)}
}

// Following returns the indexes that follow any of these collections, in any case; without any, all of them.
func (s *Set) Following(collections []string) (list []*Index) {
	l := s.list.Load()
	if collections == nil {
		return l.all
	}
	for _, x := range l.all {
		follows := func(collection string) bool { return slices.Contains(l.byCollection[key(collection)], x) }
		if x.everywhere.Load() || slices.ContainsFunc(collections, follows) {
			list = append(list, x)
		}
	}
	return list
}

// publish makes a new list of all.
func (s *Set) publish(all []*Index) {
	l := &list{all: all, byName: map[string]*Index{}, byCollection: map[string][]*Index{}}
	slices.SortFunc(all, func(a, b *Index) int { return strings.Compare(key(a.shownName()), key(b.shownName())) })
	for _, x := range all {
		l.byName[key(x.shownName())] = x
		l.listed = append(l.listed, Listed{x, x.shownName()})
		for _, source := range x.program.sources {
			if source.Collection == "" {
				x.everywhere.Store(true)
			}
			l.byCollection[source.Collection] = append(l.byCollection[source.Collection], x)
		}
	}
	s.list.Store(l)
	ring(s.ripe) // an index may have been built before it was listed
}

// tell publishes what has become of an index.
func (s *Set) tell(act changes.Act, name string) {
	if s.o.Changes != nil && s.o.Changes.Watched() {
		s.o.Changes.Publish([]changes.Change{changes.Index{Act: act, Name: name}})
	}
}
