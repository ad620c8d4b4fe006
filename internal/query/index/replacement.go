package index

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/changes"
)

// IsReplacementName reports whether name starts with ReplacementPrefix, ignoring case.
func IsReplacementName(name string) bool {
	return strings.HasPrefix(foldName(name), foldName(ReplacementPrefix))
}

// CancelReplacement cancels the replacement with the given listed name, if there is one. It
// discards the replacement of a side-by-side reset at once. For a changed definition it returns the
// previous one, which the caller must write to the database record. Any other replacement would be
// created again, so the error is of kind fault.Conflict.
func (s *Set) CancelReplacement(name string) (previous *Definition, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := s.list.Load()
	x := list.byName[foldName(name)]
	if x == nil || !x.isReplacement.Load() || s.closed {
		return nil, nil
	}
	live := list.byName[foldName(x.Name())]
	desired := s.desiredSpecs[foldName(x.Name())]
	if live.matchesSpec(desired) {
		s.publishList(slices.DeleteFunc(slices.Clone(list.all), func(other *Index) bool { return other == x }))
		s.retire(x)
		s.publishEvent(changes.IndexRemoved, x.listedName())
		return nil, nil
	}
	previous = live.spec.Load().static
	if previous == nil || desired.static == nil || previous.SameEntries(desired.static) {
		return nil, fault.Errorf(fault.Conflict,
			"cannot delete %q: index %q must be rebuilt after an upgrade or a change of its analyzers", name, x.Name())
	}
	return previous, nil
}

// withReplacementLocked returns x, followed by its replacement if it has one.
func (s *Set) withReplacementLocked(x *Index) []*Index {
	if replacement := s.list.Load().byName[foldName(ReplacementPrefix+x.listedName())]; replacement != nil {
		return []*Index{x, replacement}
	}
	return []*Index{x}
}

// withSettings returns s with the settings of desired that do not affect entries. They belong to
// the name of an index, so they also apply to an outdated version that still serves queries.
func (s spec) withSettings(desired spec) spec {
	switch {
	case s.static != nil && desired.static != nil:
		d := *s.static
		d.State = desired.static.State
		d.Priority = desired.static.Priority
		d.LockMode = desired.static.LockMode
		d.DeploymentMode = desired.static.DeploymentMode
		s.static = &d
	case s.automatic != nil && desired.automatic != nil:
		a := *s.automatic
		a.State = desired.automatic.State
		a.Priority = desired.automatic.Priority
		s.automatic = &a
	}
	return s
}
