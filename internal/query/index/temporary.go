package index

import (
	"maps"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// CreateTemporary builds a temporary index: an auto-index that the cluster cannot commit at the
// moment. The next ApplyDefinitions keeps it if the database record contains it by then, and
// removes it otherwise.
func (s *Set) CreateTemporary(a *AutoDefinition) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	s.opts.Logger.Warn("building a temporary auto-index, as this node has no contact with a leader of the cluster", "index", a.Name)
	desired := map[string]spec{foldName(a.Name): s.withAnalyzers(spec{automatic: a, temporary: true})}
	maps.Copy(desired, s.desiredSpecs)
	s.desiredSpecs = desired
	return s.reconcileLocked()
}

// TemporaryDefinitions returns the definitions of the temporary indexes.
func (s *Set) TemporaryDefinitions() (list []*AutoDefinition) {
	for _, x := range s.list.Load().all {
		if sp := x.spec.Load(); sp.temporary && !x.isReplacement.Load() {
			list = append(list, sp.automatic)
		}
	}
	return list
}

// IsTemporary reports whether the index was created by Set.CreateTemporary and is not in the
// database record yet.
func (x *Index) IsTemporary() bool { return x.spec.Load().temporary }

// IsTemporary reports whether the snapshot belongs to a temporary index.
func (sn *Snapshot) IsTemporary() bool { return sn.index.IsTemporary() }

// AutoDefinitionsJSON returns definitions as they are stored in the database record: a JSON object
// keyed by name.
func AutoDefinitionsJSON(list ...*AutoDefinition) []byte {
	object := []byte{'{'}
	for i, a := range list {
		if i > 0 {
			object = append(object, ',')
		}
		object = append(append(jsondoc.AppendString(object, a.Name), ':'), a.JSON()...)
	}
	return append(object, '}')
}
