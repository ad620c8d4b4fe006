package index

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"time"
)

// EnsureProvisional returns the provisional index for req, and creates it if necessary. Such an
// index is needed only because a query uses a field that no document has, which is probably a typo.
// This happens if the query groups by or sums that field, or uses no other field and its collection
// has no auto-index; see docs/internals/adr/0092-absent-fields.md.
//
// The index exists only on this node, Find ignores it, and DropUnusedProvisional removes it.
// EnsureProvisional returns nil if there are too many such indexes.
func (s *Set) EnsureProvisional(req Requirements) (*Index, error) {
	a := newAutoDefinition(req)
	a.Archived = s.opts.Defaults.AutoArchived
	a.Requirements.Collection = foldName(a.Requirements.Collection)
	// The name includes a hash of the requirements. Index names are case-insensitive and field
	// names are not, so without the hash, fields that differ only in case (the most likely typo)
	// would share an index.
	sum := sha256.Sum256([]byte(a.Requirements.fingerprint()))
	a.Requirements.Collection, a.Name = req.Collection, shortenName(fmt.Sprintf("%s/Provisional-%x", a.Name, sum[:4]))
	name := foldName(a.Name)
	if x := s.list.Load().byName[name]; x != nil {
		return x, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, &RemovedError{Name: a.Name}
	}
	if _, ok := s.desiredSpecs[name]; !ok {
		desired := s.provisionalSpecsLocked()
		if len(desired) == provisionalMax {
			return nil, nil
		}
		desired[name] = s.withAnalyzers(spec{automatic: a, provisional: true})
		maps.Copy(desired, s.desiredSpecs)
		s.desiredSpecs = desired
	}
	err := s.reconcileLocked()
	return s.list.Load().byName[name], err
}

// provisionalSpecsLocked returns the desired provisional indexes, by name.
func (s *Set) provisionalSpecsLocked() map[string]spec {
	specs := map[string]spec{}
	for name, sp := range s.desiredSpecs {
		if sp.provisional {
			specs[name] = sp
		}
	}
	return specs
}

// DropUnusedProvisional removes the provisional indexes that have not been queried for idleAfter.
// If an index was dropped before and has been needed again, its query comes from an application and
// not from a typo, so the index is kept for deleteUnusedAfter, like any other auto-index.
func (s *Set) DropUnusedProvisional() error {
	now := s.opts.Now().UnixNano()
	return s.dropProvisionalIf(func(x *Index, name string) bool {
		unused := time.Duration(now - max(x.queriedAt.Load(), x.openedAt))
		if unused < idleAfter || s.droppedProvisional[name] && unused < deleteUnusedAfter {
			return false
		}
		if s.droppedProvisional == nil || len(s.droppedProvisional) == droppedProvisionalMax {
			s.droppedProvisional = map[string]bool{}
		}
		s.droppedProvisional[name] = true
		return true
	})
}

// DeleteProvisional removes the index with the given case-insensitive name if it is provisional,
// and reports whether it was. The cluster cannot remove such an index, because it does not know
// about it.
func (s *Set) DeleteProvisional(name string) (deleted bool, err error) {
	err = s.dropProvisionalIf(func(_ *Index, candidate string) bool {
		deleted = deleted || candidate == foldName(name)
		return candidate == foldName(name)
	})
	return deleted, err
}

func (s *Set) dropProvisionalIf(shouldDrop func(x *Index, name string) bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	desired := maps.Clone(s.desiredSpecs)
	for name := range s.provisionalSpecsLocked() {
		if x := s.list.Load().byName[name]; x != nil && shouldDrop(x, name) {
			delete(desired, name)
		}
	}
	if len(desired) == len(s.desiredSpecs) {
		return nil
	}
	s.desiredSpecs = desired
	return s.reconcileLocked()
}

// sharedAutoDefinition returns the definition of an auto-index that may serve any query. It returns
// nil for static and provisional indexes.
func (x *Index) sharedAutoDefinition() *AutoDefinition {
	if sp := x.spec.Load(); !sp.provisional {
		return sp.automatic
	}
	return nil
}
