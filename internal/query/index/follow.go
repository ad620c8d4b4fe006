package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/changes"
)

// Follow makes the indexes those that the record of the database has: two JSON objects with a definition for each name. An index whose definition has changed goes on
// to answer until its replacement has all documents.
//
// The error says which definitions could not be read; the others are followed.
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

// TakeAnalyzers says which analyzers the database has beside those of every server: a JSON object from names to {"Code": …}. The next Follow builds the indexes anew whose
// analyzers have changed.
//
// The error says which of them cannot be had; the others are taken.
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

// reconcile compares what is open with what is wanted, and acts. The caller holds changing.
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

// holds says whether the rows of the index are those that sp asks for, as this version makes them.
func (x *Index) holds(sp spec) bool {
	d, ok := parseDirectory(x.dir)
	return ok && d.holds == hashOf(sp.fingerprint())
}

// provide sees to it that there is an index as sp wants it, at once or as a replacement.
func (s *Set) provide(all []*Index, name string, sp spec) []*Index {
	exists, held := false, false
	for _, x := range all {
		if key(x.Name()) != name {
			continue
		}
		exists = true
		if x.spec.Load().rows() == sp.rows() { // two do when one was reset beside the other
			x.adopt(sp)
			held = held || x.holds(sp) || sp.disabled() // what another version has built is built anew when it is enabled
		}
	}
	if held {
		return all
	}
	shown := sp.name()
	if exists {
		shown = ReplacementPrefix + shown
	}
	s.tell(changes.IndexAdded, shown) // before it tells of its first batch
	x := s.begin(sp)
	x.replaces.Store(exists)
	return append(all, x)
}

// begin opens an index that is not there yet.
func (s *Set) begin(sp spec) *Index {
	s.numbered++
	return s.openIndex(sp, s.newDirectory(sp, s.numbered).name)
}

// retire has an index removed that is not in the list any more. Its loop may be in the middle of a batch: nobody who changes a definition has to wait for that.
func (s *Set) retire(x *Index) {
	x.stop()
	s.retired = append(s.retired, x)
	s.ringKeeper()
}

// removeRetired removes what was retired.
func (s *Set) removeRetired() {
	s.changing.Lock()
	retired := s.retired
	s.retired = nil
	s.changing.Unlock()
	for _, x := range retired {
		s.remove(x)
	}
}

// remove closes an index and removes its files.
func (s *Set) remove(x *Index) {
	x.close()
	s.removeDirectory(x.dir)
}

// openFound opens the indexes that the directory has and that are still wanted, and removes the others.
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

// openVersions opens the newest version that sp wants, and the newest of the others, which answers until that one has all documents. The rest is removed.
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

// openOld opens an index as it was. One that cannot be used has no more to give.
func (s *Set) openOld(d directory) *Index {
	x := s.openIndex(spec{}, d.name)
	if x.isPutOff() { // it is there for the next time
		x.close()
		return nil
	}
	if now, _ := x.standingNow(); now.err != nil {
		s.remove(x)
		return nil
	}
	return x
}

// adopt takes over what a definition says beside its rows, and tells what of it is new.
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

// replaceRipe puts replacements in the place of what they replace when they have all documents, or when that answers nobody any more. One that fails itself waits for a better
// definition, while what worked goes on to. The caller holds changing.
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

// hasFailed says whether the index works no more, and answers nobody.
func (x *Index) hasFailed() bool {
	now, _ := x.standingNow()
	return now.err != nil
}

// replace puts x in the place of the index with its name, and returns what is left of all. The caller holds changing.
func (s *Set) replace(all []*Index, x *Index) []*Index {
	var old *Index
	all = slices.DeleteFunc(slices.Clone(all), func(other *Index) bool {
		if other != x && key(other.Name()) == key(x.Name()) {
			old = other
		}
		return other == old && old != nil
	})
	x.replaces.Store(false)
	x.ring() // documents that it makes have waited for this
	s.publish(all)
	s.tell(changes.IndexReplaced, x.Name())
	if old != nil {
		s.retire(old)
	}
	return all
}
