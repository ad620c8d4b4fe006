package executor

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/query/index"
)

// Values gives scripts, queries and indexes read access to the compare-exchange values of a
// database.
type Values struct {
	cluster  *cluster.Cluster
	name, id string // name of the database, and the ID that all its replicas share (database.DB.GroupID)
}

// NewValues returns the compare-exchange values of the database with the given name and ID.
func NewValues(c *cluster.Cluster, name, id string) Values {
	return Values{cluster: c, name: name, id: id}
}

// CompareExchange returns the object stored under key, and whether there is one. Keys are
// case-insensitive.
func (v Values) CompareExchange(key string) (object jsondoc.Doc, found bool, err error) {
	err = v.View(func(snapshot index.CompareExchangeSnapshot) error {
		object, _, found, err = snapshot.Get(key)
		return err
	})
	return object, found, err
}

// State returns the Raft log index up to which values are applied. It changes whenever a value may
// have changed.
func (v Values) State() (logIndex uint64, err error) {
	err = v.View(func(snapshot index.CompareExchangeSnapshot) error {
		logIndex, err = snapshot.Index()
		return err
	})
	return logIndex, err
}

// View calls fn with a snapshot of the values.
func (v Values) View(fn func(index.CompareExchangeSnapshot) error) error {
	return v.cluster.ViewValues(v.name, func(view *values.View) error { return fn(valuesSnapshot{view}) })
}

// LastChange returns the Raft log index of the last change to any value of the database. It returns
// a later log index if the exact one is no longer known, as after this node has installed a Raft
// snapshot. A snapshot of the values that is opened now may not include the change yet.
func (v Values) LastChange() uint64 { return v.cluster.LastValueChangeIndex(v.id) }

// valuesSnapshot adapts a values.View to index.CompareExchangeSnapshot.
type valuesSnapshot struct{ *values.View }

// Get returns the object stored under key and the Raft index of its last change. A value is stored
// as {"Object": ...}; Get returns the inner JSON, or null if that property is missing.
func (s valuesSnapshot) Get(key string) (object jsondoc.Doc, index uint64, found bool, err error) {
	value, found, err := s.View.Get(key)
	if err != nil || !found {
		return nil, 0, false, err
	}
	var stored struct{ Object json.RawMessage }
	if err := json.Unmarshal(value.Value, &stored); err != nil {
		return nil, 0, false, err
	}
	if stored.Object == nil {
		stored.Object = json.RawMessage("null")
	}
	object, err = jsondoc.Parse(stored.Object)
	return object, value.Index, true, err
}
