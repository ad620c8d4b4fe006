package index

import (
	"maps"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// CreateTemporary builds a temporary index: an auto-index that the cluster cannot commit at the
// moment. The next ApplyDefinitions keeps it if the database record contains it by then.
func (s *Set) Provide(a *Automatic) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	if s.closed {
		return nil
	}
	s.o.Logger.Warn("building a temporary auto-index, as this node has no contact with a leader of the cluster", "index", a.Name)
	wanted := map[string]spec{key(a.Name): s.analyzers.given(spec{automatic: a, temporary: true})}
	maps.Copy(wanted, s.wanted)
	s.wanted = wanted
	return s.reconcile()
}

// Temporary returns the definitions of the temporary indexes.
func (s *Set) Temporary() (list []*Automatic) {
	for _, x := range s.list.Load().all {
		if sp := x.spec.Load(); sp.temporary && !x.replaces.Load() {
			list = append(list, sp.automatic)
		}
	}
	return list
}

// IsTemporary reports whether only this node has the index; see Set.CreateTemporary.
func (x *Index) IsTemporary() bool { return x.spec.Load().temporary }

// IsTemporary reports whether the snapshot belongs to a temporary index.
func (r *Reading) IsTemporary() bool { return r.index.IsTemporary() }

// AutoDefinitionsJSON returns definitions as they are stored in the database record: a JSON object
// keyed by name.
func AutomaticByName(list ...*Automatic) []byte {
	object := []byte{'{'}
	for i, a := range list {
		if i > 0 {
			object = append(object, ',')
		}
		object = append(append(jsondoc.AppendString(object, a.Name), ':'), a.JSON()...)
	}
	return append(object, '}')
}
