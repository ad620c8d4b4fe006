package running

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Spec describes a query.
type Spec struct {
	Database   string
	Text       string
	Shape      string // Text without its values
	Parameters []byte // a JSON object, or nil; must not be modified while the query runs
	StartedAt  time.Time
	Stream     bool // results are sent while the query runs, at the client's pace
}

// Status is a snapshot of a running query.
type Status struct {
	ID int64
	Spec
	Index string // the index that serves the query; empty until it is known
}

// Registry holds the running queries of one server. The zero value is ready to use. It is safe for
// concurrent use.
type Registry struct {
	mu     sync.Mutex // guards the fields below, and the fields of every Query in list
	lastID int64
	// list holds the running queries in no particular order: a query that ends is replaced by the
	// last one.
	list []*Query
}

// Query is a registered running query.
type Query struct {
	registry *Registry
	cancel   context.CancelCauseFunc
	unblock  func() // interrupts waits that ignore the context; may be nil

	status    Status
	listIndex int // index in registry.list
	killed    bool
}

// Begin registers a query until End is called. The query must use the returned context, which Kill
// cancels.
//
// unblock interrupts any of the query's waits that ignore the context, and may be nil. Kill calls
// it after canceling, with the registry's lock held. It must return immediately and must not call
// into this package.
func (r *Registry) Begin(ctx context.Context, spec Spec, unblock func()) (context.Context, *Query) {
	ctx, cancel := context.WithCancelCause(ctx)
	q := &Query{registry: r, cancel: cancel, unblock: unblock, status: Status{Spec: spec}}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastID++
	q.status.ID, q.listIndex = r.lastID, len(r.list)
	r.list = append(r.list, q)
	return ctx, q
}

// SetIndex records the name of the index that serves the query.
func (q *Query) SetIndex(index string) {
	q.registry.mu.Lock()
	defer q.registry.mu.Unlock()
	q.status.Index = index
}

// Killed reports whether Kill was called for the query.
func (q *Query) Killed() bool {
	q.registry.mu.Lock()
	defer q.registry.mu.Unlock()
	return q.killed
}

// End unregisters the query. err is the error that the query ended with. End returns err, or a
// *KilledError if err is not nil and the query was killed.
func (q *Query) End(err error) error {
	killed := q.unregister()
	q.cancel(nil)
	if killed && err != nil {
		return &KilledError{ID: q.status.ID}
	}
	return err
}

func (q *Query) unregister() (killed bool) {
	r := q.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	last := len(r.list) - 1
	r.list[q.listIndex] = r.list[last]
	r.list[q.listIndex].listIndex = q.listIndex
	r.list[last] = nil
	r.list = r.list[:last]
	return q.killed
}

// List returns the running queries of a database, oldest first. If database is empty, it returns
// the queries of all databases.
func (r *Registry) List(database string) []Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := make([]Status, 0, len(r.list))
	for _, q := range r.list {
		if database == "" || q.status.Database == database {
			list = append(list, q.status)
		}
	}
	slices.SortFunc(list, func(a, b Status) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// Kill cancels a query of the given database, which stops soon afterwards. It returns a
// *NotFoundError if no such query is running. If index is not empty, it must be the index that
// serves the query; this guards against a mistaken ID.
func (r *Registry) Kill(database, index string, id int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := slices.IndexFunc(r.list, func(q *Query) bool {
		return q.status.ID == id && q.status.Database == database && (index == "" || q.status.Index == index)
	})
	if i < 0 {
		return &NotFoundError{ID: id}
	}
	q := r.list[i]
	q.killed = true
	q.cancel(errKilled)
	if q.unblock != nil {
		q.unblock()
	}
	return nil
}

var errKilled = errors.New("the query was killed")

// KilledError reports that an operator killed the query.
type KilledError struct{ ID int64 }

// Kind returns fault.Timeout, because the query was not allowed to run any longer.
func (*KilledError) Kind() fault.Kind { return fault.Timeout }

func (e *KilledError) Error() string {
	return fmt.Sprintf("query %d was killed by an operator", e.ID)
}

// NotFoundError reports a query that is not running, or no longer running.
type NotFoundError struct{ ID int64 }

func (*NotFoundError) Kind() fault.Kind { return fault.NotFound }

func (e *NotFoundError) Error() string {
	return fmt.Sprintf("query %d is not running (with that index): it may have completed already", e.ID)
}
