package shape

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/query/rql"
)

// Options configures a Table.
type Options struct {
	Database  string
	Now       func() time.Time
	SlowAfter time.Duration // an execution that takes at least this long is slow; with 0, all are
	// OnSlow, if not nil, is called for each slow execution, on its goroutine and without locks.
	// The time to create and build an auto-index does not count here, because it is spent only once.
	OnSlow func(SlowQuery)
}

// Execution describes one run of a query.
type Execution struct {
	Shape     *Shape     // nil if the request could not be parsed or planned
	Query     *rql.Query // nil only if Shape is nil
	StartedAt time.Time  // when planning had ended
	TraceID   string     // empty if the request has no trace
	Err       error

	Duration  time.Duration // the total, including the time to send results or change documents
	PlanTime  time.Duration // the part of Duration for parsing and planning
	IndexTime time.Duration // the part of Duration for choosing, creating and waiting for the index
	StaleWait time.Duration // the part of IndexTime for waiting for non-stale results

	Index       string // empty if the query read no index
	Stale       bool
	Results     int64 // rows returned, or documents selected for a patch or delete
	PageMatches int64 // matches on the requested page, even if the client had them in its cache
	Scanned     int64 // matches that the filter clause read
	Skipped     int64 // matches before the requested page

	HintKinds []string // the distinct kinds of the query's hints
}

// Table holds the query statistics of one database on one node. It is safe for concurrent use.
type Table struct {
	opts      Options
	createdAt time.Time

	mu      sync.Mutex
	entries map[uint64]*entry // by Shape.hash
	byText  map[uint64]*Shape // by the hash of a kind and a query text; only shapes in entries
	other   entry
	invalid entry
	calls   uint64
	seconds float64
	slow    slowLog
}

// NewTable returns an empty table.
func NewTable(o Options) *Table {
	t := &Table{opts: o, createdAt: o.Now(), entries: map[uint64]*entry{}, byText: map[uint64]*Shape{}}
	t.other.shape = &Shape{ID: string(Other), Kind: Other, Text: "(other queries)"}
	t.invalid.shape = &Shape{ID: string(Invalid), Kind: Invalid, Text: "(invalid queries)"}
	return t
}

// Since returns the time at which the table began to count.
func (t *Table) Since() time.Time { return t.createdAt }

// SlowAfter returns the duration from which an execution is logged as slow.
func (t *Table) SlowAfter() time.Duration { return t.opts.SlowAfter }

// Find returns the shape of q, which was parsed from text. For a text that it has seen recently, it
// neither prints the query nor allocates.
func (t *Table) Find(kind Kind, text string, q *rql.Query) *Shape {
	key := xxh3.HashString(text) ^ xxh3.HashString(string(kind))
	t.mu.Lock()
	s := t.byText[key]
	t.mu.Unlock()
	if s != nil {
		return s
	}

	printed := q.AppendShape(make([]byte, 0, 256))
	hash := hashShape(kind, printed)
	t.mu.Lock()
	e := t.entries[hash]
	if e != nil {
		if len(t.byText) == textsMax {
			clear(t.byText)
		}
		t.byText[key] = e.shape
	}
	t.mu.Unlock()
	if e == nil {
		return newShape(t.opts.Database, kind, printed) // Record adds the entry
	}
	return e.shape
}

// Record counts an execution. It does not retain x or x.Query.
func (t *Table) Record(x *Execution) {
	slow := t.record(x)
	buildTime := min(x.IndexTime-x.StaleWait, x.Duration)
	if slow != nil && t.opts.OnSlow != nil && x.Duration-buildTime >= t.opts.SlowAfter {
		t.opts.OnSlow(*slow)
	}
}

// record returns the entry of x in the slow-query log, or nil if x was not slow.
func (t *Table) record(x *Execution) *SlowQuery {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.calls++
	t.seconds += max(x.Duration, 0).Seconds()
	e := t.entryLocked(x.Shape)
	e.count(x)
	if x.Shape != nil {
		e.updateMarks(x)
		e.updateAdvice(x)
	}
	if x.Duration < t.opts.SlowAfter {
		return nil
	}
	slow := newSlowQuery(e, x)
	t.slow.add(slow)
	return slow
}

// entryLocked returns the entry of s, and creates it if necessary.
func (t *Table) entryLocked(s *Shape) *entry {
	if s == nil {
		return &t.invalid
	}
	e := t.entries[s.hash]
	if e == nil {
		if len(t.entries) == ShapesMax {
			t.foldLocked()
		}
		e = &entry{shape: s}
		t.entries[s.hash] = e
	}
	return e
}

// foldLocked moves the counts of the shapes with the least total time into t.other.
func (t *Table) foldLocked() {
	sorted := slices.SortedFunc(maps.Values(t.entries), compareCost)
	for _, e := range sorted[len(sorted)-foldCount:] {
		t.other.merge(e)
		delete(t.entries, e.shape.hash)
	}
	clear(t.byText)
}

// compareCost orders entries by descending total time.
func compareCost(a, b *entry) int {
	return cmp.Or(cmp.Compare(b.durations.SumSeconds, a.durations.SumSeconds), cmp.Compare(a.shape.hash, b.shape.hash))
}

// Totals returns the number and the total duration of all executions. Neither ever decreases.
func (t *Table) Totals() (calls uint64, seconds float64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.calls, t.seconds
}

// List returns the statistics of all shapes by descending total time. They add up to Totals.
func (t *Table) List() []Stats {
	cutoff := t.opts.Now().Add(-findingLifetime)
	t.mu.Lock()
	defer t.mu.Unlock()
	entries := slices.AppendSeq([]*entry{&t.other, &t.invalid}, maps.Values(t.entries))
	slices.SortStableFunc(entries, compareCost)
	list := make([]Stats, 0, len(entries))
	for _, e := range entries {
		if e.counters.Calls > 0 {
			list = append(list, e.stats(cutoff))
		}
	}
	return list
}
