package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/changes"
)

// ApplyDefinitions reconciles the open indexes with the definitions in the database record. Both
// arguments are JSON objects that map names to definitions. An index whose definition has changed
// continues to serve queries until its replacement has caught up.
//
// The error lists the definitions that could not be parsed. All others are applied.
func (s *Set) ApplyDefinitions(static, automatic []byte) error {
	desired, err := parseSpecs(static, automatic)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	for name, sp := range desired {
		desired[name] = s.withAnalyzers(sp)
	}
	maps.Copy(desired, s.provisionalSpecsLocked())
	s.desiredSpecs = desired
	return errors.Join(err, s.reconcileLocked())
}

// SetAnalyzers sets the custom analyzers of the database from a JSON object that maps names to
// {"Code": …}. The next ApplyDefinitions rebuilds the indexes whose analyzers have changed.
//
// The error lists the invalid analyzers. All others are set.
func (s *Set) SetAnalyzers(object []byte) error {
	analyzers, err := parseAnalyzers(object)
	s.analyzers.Store(&analyzers)
	return err
}

// withAnalyzers returns sp with the database's current analyzers and settings.
func (s *Set) withAnalyzers(sp spec) spec {
	var current customAnalyzers
	if stored := s.analyzers.Load(); stored != nil {
		current = *stored
	}
	sp.inheritsIntegerDivision = s.inheritsIntegerDivision(sp.static)
	return current.resolve(sp)
}

// desiredSpec returns the desired spec with the given case-insensitive name. Its index may still be
// opening.
func (s *Set) desiredSpec(name string) (sp spec, ok bool) {
	if specs := s.definitions.Load(); specs != nil {
		sp, ok = (*specs)[foldName(name)]
	}
	return sp, ok
}

func parseSpecs(static, automatic []byte) (map[string]spec, error) {
	specs := map[string]spec{}
	var errs error
	read := func(text []byte, parse func([]byte) (spec, error)) {
		var byName map[string]json.RawMessage
		if len(text) > 0 {
			errs = errors.Join(errs, json.Unmarshal(text, &byName))
		}
		for name, text := range byName {
			sp, err := parse(text)
			if err != nil {
				errs = errors.Join(errs, fmt.Errorf("index %q: %w", name, err))
				continue
			}
			specs[foldName(sp.name())] = sp
		}
	}
	read(automatic, func(text []byte) (spec, error) {
		a, err := ParseAutoDefinition(text)
		return spec{automatic: a}, err
	})
	read(static, func(text []byte) (spec, error) {
		d, err := ParseDefinition(text)
		return spec{static: d}, err
	})
	return specs, errs
}

// reconcileLocked opens, replaces and removes indexes until they match s.desiredSpecs.
func (s *Set) reconcileLocked() error {
	s.definitions.Store(new(maps.Clone(s.desiredSpecs)))
	indexes := slices.Clone(s.list.Load().all)
	if !s.opened {
		found, err := s.openExisting()
		if err != nil {
			return fmt.Errorf("open the indexes of database %q: %w", s.opts.Database, err)
		}
		s.opened, indexes = true, found
	}
	s.retainDeletedAnalyzers(indexes)
	var kept, removed []*Index
	for _, x := range indexes {
		sp, ok := s.desiredSpecs[foldName(x.Name())]
		if !ok || x.isReplacement.Load() && !x.matchesSpec(sp) {
			removed = append(removed, x)
			continue
		}
		kept = append(kept, x)
	}
	for name, sp := range s.desiredSpecs {
		kept = s.ensureIndex(kept, name, sp)
	}
	s.publishList(kept)
	for _, x := range removed {
		s.retire(x)
		s.publishEvent(changes.IndexRemoved, x.listedName())
	}
	s.swapReadyReplacementsLocked()
	if slices.ContainsFunc(kept, (*Index).isOpenDeferred) {
		s.wakeMaintenance()
	}
	return nil
}

// matchesSpec reports whether x was built from sp, and by a server with the current entry.Version,
// which is part of the fingerprint.
func (x *Index) matchesSpec(sp spec) bool {
	d, ok := parseDirectory(x.dir)
	return ok && d.fingerprintHash == shortHash(sp.fingerprint())
}

// ensureIndex makes sure that indexes contains an index for sp, and returns the new list. name is
// the lowercase name of sp. If an outdated index of that name exists, the new index is created as
// its replacement.
func (s *Set) ensureIndex(indexes []*Index, name string, sp spec) []*Index {
	exists, satisfied := false, false
	for _, x := range indexes {
		if foldName(x.Name()) != name {
			continue
		}
		exists = true
		// Two indexes can pass this test, and both need the new settings: during a side-by-side
		// reset, an index and its replacement have the same definition.
		if x.spec.Load().contentKey() == sp.contentKey() {
			x.updateSpec(sp)
			// If only the entry.Version differs, the index needs a replacement. None is created
			// while the index is disabled, because the replacement would be disabled too and would
			// never be built.
			satisfied = satisfied || x.matchesSpec(sp) || sp.disabled()
		} else {
			x.updateSpec(x.spec.Load().withSettings(sp))
		}
	}
	if satisfied {
		return indexes
	}
	listedName := sp.name()
	if exists {
		listedName = ReplacementPrefix + listedName
	}
	s.publishEvent(changes.IndexAdded, listedName) // The event must precede the one for the index's first batch.
	x := s.createIndex(sp)
	x.isReplacement.Store(exists)
	return append(indexes, x)
}

// createIndex opens a new, empty index.
func (s *Set) createIndex(sp spec) *Index {
	s.lastGeneration++
	return s.openIndex(sp, s.newDirectory(sp, s.lastGeneration).name)
}

// retire schedules the removal of an index that is no longer listed. Its loop may be in the middle
// of a batch, and a caller that changes a definition should not have to wait for that.
func (s *Set) retire(x *Index) {
	x.stop()
	s.retired = append(s.retired, x)
	s.wakeMaintenance()
}

// removeRetired closes and deletes the retired indexes.
func (s *Set) removeRetired() {
	s.mu.Lock()
	retired := s.retired
	s.retired = nil
	s.mu.Unlock()
	for _, x := range retired {
		s.remove(x)
	}
}

// remove closes an index and deletes its files.
func (s *Set) remove(x *Index) {
	x.close()
	x.guard.Release()
	s.removeDirectory(x.dir)
}

// openExisting opens the indexes on disk that are still desired, and deletes the others.
func (s *Set) openExisting() ([]*Index, error) {
	found, err := s.listDirectories()
	if err != nil {
		return nil, err
	}
	byName := map[string][]directory{}
	for _, d := range found {
		byName[d.nameHash] = append(byName[d.nameHash], d)
		s.lastGeneration = max(s.lastGeneration, d.generation)
	}
	var indexes []*Index
	for name, sp := range s.desiredSpecs {
		nameHash := shortHash(name)
		indexes = append(indexes, s.openVersions(sp, byName[nameHash])...)
		delete(byName, nameHash)
	}
	for _, unused := range byName {
		for _, d := range unused {
			s.removeDirectory(d.name)
		}
	}
	return indexes, nil
}

// openVersions takes the directories of one index name. It opens the newest one that matches sp,
// and also the newest of the others, which serves queries until the matching index has caught up.
// It deletes the remaining directories.
func (s *Set) openVersions(sp spec, versions []directory) []*Index {
	slices.SortFunc(versions, func(a, b directory) int { return b.generation - a.generation })
	var current, old *Index
	for _, d := range versions {
		switch {
		case current == nil && d.fingerprintHash == shortHash(sp.fingerprint()):
			current = s.openIndex(sp, d.name)
		case old == nil:
			old = s.openOutdated(d)
		default:
			s.removeDirectory(d.name)
		}
	}
	if current != nil {
		current.isReplacement.Store(old != nil)
	}
	return slices.DeleteFunc([]*Index{current, old}, func(x *Index) bool { return x == nil })
}

// openOutdated opens an outdated index with its stored definition. If the index is unusable,
// openOutdated deletes it and returns nil.
func (s *Set) openOutdated(d directory) *Index {
	x := s.openIndex(spec{}, d.name)
	if x.isOpenDeferred() { // keep the files for the next attempt
		x.close()
		return nil
	}
	if a := x.spec.Load().automatic; x.hasFailed() || a != nil && a.Requirements.hasSizes() {
		s.remove(x)
		return nil
	}
	return x
}

// updateSpec applies the settings of sp that do not affect entries, and publishes an event for each
// one that changed.
func (x *Index) updateSpec(sp spec) {
	before := x.spec.Swap(&sp)
	if before.disabled() && !sp.disabled() {
		x.wake()
		x.publishEvent(changes.IndexResumed)
	}
	if !before.disabled() && sp.disabled() {
		x.publishEvent(changes.IndexDisabled)
	}
	if sp.static != nil && len(sp.static.CompoundFields) > 0 {
		x.wake()
	}
	if before.priority() != sp.priority() {
		x.publishEvent(changes.PriorityChanged)
	}
	if before.lockMode() != sp.lockMode() {
		x.publishEvent(changes.LockModeChanged)
	}
}

func (s *Set) wakeMaintenance() { wakeUp(s.maintenanceCh) }

// swapReadyReplacementsLocked swaps in each replacement that has caught up, or whose predecessor
// has failed. A replacement that fails itself waits for a corrected definition while the working
// index continues to serve queries.
func (s *Set) swapReadyReplacementsLocked() {
	indexes := s.list.Load().all
	for _, x := range indexes {
		if !x.isReplacement.Load() {
			continue
		}
		status, _ := x.currentStatus()
		if old := s.list.Load().byName[foldName(x.Name())]; status.initialBuildDone && status.err == nil || old == nil || old.hasFailed() {
			indexes = s.replaceLocked(indexes, x)
		}
	}
}

// hasFailed reports whether the index has stopped with an error and rejects queries.
func (x *Index) hasFailed() bool {
	status, _ := x.currentStatus()
	return status.err != nil
}

// replaceLocked swaps x in for the index with the same name, and returns indexes without the
// replaced index.
func (s *Set) replaceLocked(indexes []*Index, x *Index) []*Index {
	var old *Index
	indexes = slices.DeleteFunc(slices.Clone(indexes), func(other *Index) bool {
		if other != x && foldName(other.Name()) == foldName(x.Name()) {
			old = other
		}
		return other == old && old != nil
	})
	x.isReplacement.Store(false)
	x.wake() // a replacement writes no output documents, so x may have some pending
	s.publishList(indexes)
	s.publishEvent(changes.IndexReplaced, x.Name())
	if old != nil {
		s.retire(old)
	}
	return indexes
}
