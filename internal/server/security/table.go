package security

import (
	"encoding/json"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// table provides typed access to the security records of one kind in the cluster state. It caches
// the decoded records until they change, so that a lookup costs one map access.
type table[T any] struct {
	kind string
	last atomic.Pointer[decoded[T]]
}

type decoded[T any] struct {
	from *state.SecurityTable
	rows map[string]row[T]
}

// row is a decoded record. Any data that its value refers to is shared, and must not be modified.
type row[T any] struct {
	value T
	etag  uint64
}

// rows returns the records in s by name. A record that cannot be decoded is omitted, and therefore
// grants nothing.
func (t *table[T]) in(s *state.State) map[string]row[T] {
	from := s.Security(t.kind)
	if from == nil {
		return nil
	}
	last := t.last.Load()
	if last != nil && last.from == from {
		return last.rows
	}
	next := &decoded[T]{from: from, rows: make(map[string]row[T], len(from.Records))}
	for name, record := range from.Records {
		r, ok := last.unchanged(name, record)
		if r.etag = record.Etag; ok || json.Unmarshal(record.Value, &r.value) == nil {
			next.rows[name] = r
		}
	}
	t.last.Store(next)
	return next.rows
}

func (d *decoded[T]) unchanged(name string, record state.SecurityRecord) (r row[T], ok bool) {
	if d != nil && string(d.from.Records[name].Value) == string(record.Value) {
		r, ok = d.rows[name]
	}
	return r, ok
}

func (t *table[T]) put(name string, value T) state.SecurityChange {
	return state.SecurityChange{Kind: t.kind, Name: name, Value: state.MustMarshal(value)}
}

func (t *table[T]) remove(name string) state.SecurityChange {
	return state.SecurityChange{Kind: t.kind, Name: name}
}
