package index

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"time"
)

// Provisional returns an index for a query on a field that no document has, for cases where an
// index without that field would not be worth keeping. The index exists only on this node, Find
// ignores it, and DropProvisional removes it. Provisional returns nil if there are too many such
// indexes.
func (s *Set) Provisional(n Need) (*Index, error) {
	a := newAutomatic(n)
	a.Need.Collection = key(a.Need.Collection)
	// index names are case-insensitive, but wrong casing is the most likely typo
	sum := sha256.Sum256(fmt.Appendf(nil, "%+v", a.Need))
	a.Need.Collection, a.Name = n.Collection, shorten(fmt.Sprintf("%s/Provisional-%x", a.Name, sum[:4]))
	name := key(a.Name)
	if x := s.list.Load().byName[name]; x != nil {
		return x, nil
	}
	s.changing.Lock()
	defer s.changing.Unlock()
	if s.closed {
		return nil, &RemovedError{Name: a.Name}
	}
	if _, ok := s.wanted[name]; !ok {
		wanted := s.provisionalSpecs()
		if len(wanted) == provisionalMax {
			return nil, nil
		}
		wanted[name] = s.analyzers.given(spec{automatic: a, provisional: true})
		maps.Copy(wanted, s.wanted)
		s.wanted = wanted
	}
	err := s.reconcile()
	return s.list.Load().byName[name], err
}

// provisionalSpecsLocked returns the desired provisional indexes, by name.
func (s *Set) provisionalSpecs() map[string]spec {
	all := map[string]spec{}
	for name, sp := range s.wanted {
		if sp.provisional {
			all[name] = sp
		}
	}
	return all
}

// DropProvisional removes the provisional indexes that have not been queried for a while. If a
// dropped index is needed again, an application is using it and it is not a typo, so it is then
// kept as long as any other auto-index.
func (s *Set) DropProvisional() error {
	now := s.o.Now().UnixNano()
	return s.dropProvisional(func(x *Index, name string) bool {
		unused := time.Duration(now - max(x.queriedAt.Load(), x.openedAt))
		if unused < idleAfter || s.dropped[name] && unused < deletedAfter {
			return false
		}
		if s.dropped == nil || len(s.dropped) == droppedMax {
			s.dropped = map[string]bool{}
		}
		s.dropped[name] = true
		return true
	})
}

// DeleteProvisional removes the index with the given case-insensitive name if it is provisional,
// and reports whether it was. The cluster cannot remove such an index, because it does not know
// about it.
func (s *Set) DeleteProvisional(name string) (was bool, err error) {
	err = s.dropProvisional(func(_ *Index, have string) bool {
		was = was || have == key(name)
		return have == key(name)
	})
	return was, err
}

func (s *Set) dropProvisional(goes func(x *Index, name string) bool) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	wanted := maps.Clone(s.wanted)
	for name := range s.provisionalSpecs() {
		if x := s.list.Load().byName[name]; x != nil && goes(x, name) {
			delete(wanted, name)
		}
	}
	if len(wanted) == len(s.wanted) {
		return nil
	}
	s.wanted = wanted
	return s.reconcile()
}

// sharedAutoDefinition returns the definition of an auto-index that may serve any query. It returns
// nil for static and provisional indexes.
func (x *Index) decided() *Automatic {
	if sp := x.spec.Load(); !sp.provisional {
		return sp.automatic
	}
	return nil
}
