package security

import (
	"encoding/json"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// table provides typed access to the security records of one kind in the cluster state. It caches
// the decoded records until they change, so that a lookup costs one map access.
type table[T any] struct {
	kind  string
	cache atomic.Pointer[decodedTable[T]]
}

// decodedTable holds the decoded records of source. The cluster state is immutable, so they are
// current for as long as the state has the same source pointer.
type decodedTable[T any] struct {
	source *state.SecurityTable
	rows   map[string]row[T]
}

// row is a decoded record. Any data that its value refers to is shared, and must not be modified.
type row[T any] struct {
	value T
	// etag is the version of the record, for state.SecurityChange.IfEtag. It is 0 in the zero row,
	// which represents a record that does not exist.
	etag uint64
}

// rows returns the records in s by name. A record that cannot be decoded is omitted, and therefore
// grants nothing.
func (t *table[T]) rows(s *state.State) map[string]row[T] {
	source := s.Security(t.kind)
	if source == nil {
		return nil
	}
	last := t.cache.Load()
	if last != nil && last.source == source {
		return last.rows
	}
	next := &decodedTable[T]{source: source, rows: make(map[string]row[T], len(source.Records))}
	for name, record := range source.Records {
		r, ok := last.unchangedRow(name, record)
		if r.etag = record.Etag; ok || json.Unmarshal(record.Value, &r.value) == nil {
			next.rows[name] = r
		}
	}
	t.cache.Store(next)
	return next.rows
}

// unchangedRow returns the decoded row for name if record has not changed since d was decoded. d
// may be nil.
func (d *decodedTable[T]) unchangedRow(name string, record state.SecurityRecord) (r row[T], ok bool) {
	if d != nil && string(d.source.Records[name].Value) == string(record.Value) {
		r, ok = d.rows[name]
	}
	return r, ok
}

// put returns the change that stores value under name. It does not apply the change.
func (t *table[T]) put(name string, value T) state.SecurityChange {
	return state.SecurityChange{Kind: t.kind, Name: name, Value: state.MustMarshal(value)}
}

// remove returns the change that deletes the named record. It does not apply the change.
func (t *table[T]) remove(name string) state.SecurityChange {
	return state.SecurityChange{Kind: t.kind, Name: name}
}
