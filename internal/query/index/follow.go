package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/changes"
)

// ApplyDefinitions reconciles the open indexes with the definitions in the database record. static
// and automatic are JSON objects that map names to definitions. An index whose definition has
// changed continues to serve queries until its replacement has caught up.
//
// The error lists the definitions that could not be parsed. All others are applied.
func (s *Set) Follow(static, automatic []byte) error {
	wanted, err := parseWanted(static, automatic)
	s.changing.Lock()
	defer s.changing.Unlock()
	if s.closed {
		return nil
	}
	for name, sp := range wanted {
		wanted[name] = s.analyzers.given(sp)
	}
	maps.Copy(wanted, s.provisionalSpecs())
	s.wanted = wanted
	return errors.Join(err, s.reconcile())
}

// SetAnalyzers sets the custom analyzers of the database from a JSON object that maps names to
// {"Code": …}. The next ApplyDefinitions rebuilds the indexes whose analyzers have changed.
//
// The error lists the invalid analyzers. All others are set.
func (s *Set) TakeAnalyzers(object []byte) error {
	all, err := parseAnalyzers(object)
	s.changing.Lock()
	defer s.changing.Unlock()
	s.analyzers = all
	return err
}

func parseWanted(static, automatic []byte) (map[string]spec, error) {
	wanted := map[string]spec{}
	var failed error
	read := func(text []byte, parse func([]byte) (spec, error)) {
		var members map[string]json.RawMessage
		if len(text) > 0 {
			failed = errors.Join(failed, json.Unmarshal(text, &members))
		}
		for name, text := range members {
			sp, err := parse(text)
			if err != nil {
				failed = errors.Join(failed, fmt.Errorf("index %q: %w", name, err))
				continue
			}
			wanted[key(sp.name())] = sp
		}
	}
	read(automatic, func(text []byte) (spec, error) {
		a, err := ParseAutomatic(text)
		return spec{automatic: a}, err
	})
	read(static, func(text []byte) (spec, error) {
		d, err := ParseDefinition(text)
		return spec{static: d}, err
	})
	return wanted, failed
}

// reconcileLocked opens, replaces and removes indexes until they match s.desired.
func (s *Set) reconcile() error {
	all := slices.Clone(s.list.Load().all)
	if !s.opened {
		found, err := s.openFound()
		if err != nil {
			return fmt.Errorf("look for the indexes of database %q: %w", s.o.Database, err)
		}
		s.opened, all = true, found
	}
	s.keepAnalyzers(all)
	var kept, gone []*Index
	for _, x := range all {
		sp, ok := s.wanted[key(x.Name())]
		if !ok || x.replaces.Load() && !x.holds(sp) {
			gone = append(gone, x)
			continue
		}
		kept = append(kept, x)
	}
	for name, sp := range s.wanted {
		kept = s.provide(kept, name, sp)
	}
	s.publish(kept)
	for _, x := range gone {
		s.retire(x)
		s.tell(changes.IndexRemoved, x.shownName())
	}
	s.replaceRipe()
	if slices.ContainsFunc(kept, (*Index).isPutOff) {
		s.ringKeeper()
	}
	return nil
}

// matchesSpec reports whether the entries of x are those that this version of the program produces
// for sp.
func (x *Index) holds(sp spec) bool {
	d, ok := parseDirectory(x.dir)
	return ok && d.holds == hashOf(sp.fingerprint())
}

// ensureIndex makes sure that all contains an index for sp, creating it directly or as a
// replacement, and returns the new list.
func (s *Set) provide(all []*Index, name string, sp spec) []*Index {
	exists, held := false, false
	for _, x := range all {
		if key(x.Name()) != name {
			continue
		}
		exists = true
		if x.spec.Load().rows() == sp.rows() { // two indexes match during a side-by-side reset
			x.adopt(sp)
			// an index from another version is rebuilt only once it is enabled
			held = held || x.holds(sp) || sp.disabled()
		}
	}
	if held {
		return all
	}
	shown := sp.name()
	if exists {
		shown = ReplacementPrefix + shown
	}
	s.tell(changes.IndexAdded, shown) // before the index reports its first batch
	x := s.begin(sp)
	x.replaces.Store(exists)
	return append(all, x)
}

// createIndex opens a new, empty index.
func (s *Set) begin(sp spec) *Index {
	s.numbered++
	return s.openIndex(sp, s.newDirectory(sp, s.numbered).name)
}

// retire schedules the removal of an index that is no longer listed. Its loop may be in the middle
// of a batch, and a caller that changes a definition should not have to wait for that.
func (s *Set) retire(x *Index) {
	x.stop()
	s.retired = append(s.retired, x)
	s.ringKeeper()
}

// removeRetired closes and deletes the retired indexes.
func (s *Set) removeRetired() {
	s.changing.Lock()
	retired := s.retired
	s.retired = nil
	s.changing.Unlock()
	for _, x := range retired {
		s.remove(x)
	}
}

// remove closes an index and deletes its files.
func (s *Set) remove(x *Index) {
	x.close()
	s.removeDirectory(x.dir)
}

// openExisting opens the indexes on disk that are still desired, and deletes the others.
func (s *Set) openFound() ([]*Index, error) {
	found, err := s.directories()
	if err != nil {
		return nil, err
	}
	byName := map[string][]directory{}
	for _, d := range found {
		byName[d.of] = append(byName[d.of], d)
		s.numbered = max(s.numbered, d.number)
	}
	var all []*Index
	for name, sp := range s.wanted {
		of := hashOf(name)
		all = append(all, s.openVersions(sp, byName[of])...)
		delete(byName, of)
	}
	for _, left := range byName {
		for _, d := range left {
			s.removeDirectory(d.name)
		}
	}
	return all, nil
}

// openVersions opens the newest version that matches sp, and the newest of the other versions,
// which serves queries until the first has caught up. It deletes all other versions.
func (s *Set) openVersions(sp spec, versions []directory) []*Index {
	slices.SortFunc(versions, func(a, b directory) int { return b.number - a.number })
	var wanted, old *Index
	for _, d := range versions {
		switch {
		case wanted == nil && d.holds == hashOf(sp.fingerprint()):
			wanted = s.openIndex(sp, d.name)
		case old == nil:
			old = s.openOld(d)
		default:
			s.removeDirectory(d.name)
		}
	}
	if wanted != nil {
		wanted.replaces.Store(old != nil)
	}
	return slices.DeleteFunc([]*Index{wanted, old}, func(x *Index) bool { return x == nil })
}

// openOld opens an outdated index with its stored definition. If the index is unusable, openOld
// deletes it and returns nil.
func (s *Set) openOld(d directory) *Index {
	x := s.openIndex(spec{}, d.name)
	if x.isPutOff() { // keep the files for the next attempt
		x.close()
		return nil
	}
	if now, _ := x.standingNow(); now.err != nil {
		s.remove(x)
		return nil
	}
	return x
}

// updateSpec applies the settings of sp that do not affect entries, and publishes an event for each
// one that changed.
func (x *Index) adopt(sp spec) {
	before := x.spec.Swap(&sp)
	if before.disabled() && !sp.disabled() {
		x.ring()
		x.tell(changes.IndexAwake)
	}
	if !before.disabled() && sp.disabled() {
		x.tell(changes.IndexDisabled)
	}
	if before.priority() != sp.priority() {
		x.tell(changes.PriorityChanged)
	}
	if before.lockMode() != sp.lockMode() {
		x.tell(changes.LockModeChanged)
	}
}

func (s *Set) ringKeeper() { ring(s.bell) }

// swapReadyReplacementsLocked swaps in each replacement that has caught up, or whose predecessor
// has failed. A replacement that fails itself waits for a corrected definition while the working
// index continues to serve queries.
func (s *Set) replaceRipe() {
	all := s.list.Load().all
	for _, x := range all {
		if !x.replaces.Load() {
			continue
		}
		now, _ := x.standingNow()
		if old := s.list.Load().byName[key(x.Name())]; now.built && now.err == nil || old == nil || old.hasFailed() {
			all = s.replace(all, x)
		}
	}
}

// hasFailed reports whether the index has stopped with an error and rejects queries.
func (x *Index) hasFailed() bool {
	now, _ := x.standingNow()
	return now.err != nil
}

// replaceLocked swaps x in for the index with the same name, and returns all without that index.
func (s *Set) replace(all []*Index, x *Index) []*Index {
	var old *Index
	all = slices.DeleteFunc(slices.Clone(all), func(other *Index) bool {
		if other != x && key(other.Name()) == key(x.Name()) {
			old = other
		}
		return other == old && old != nil
	})
	x.replaces.Store(false)
	x.ring() // its output documents were held back until now
	s.publish(all)
	s.tell(changes.IndexReplaced, x.Name())
	if old != nil {
		s.retire(old)
	}
	return all
}
