package snmp

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

const (
	stateVersion = 1
	// engineIDPrefix starts an engine ID of arbitrary octets (RFC 3411, section 5). It has the
	// enterprise number of Net-SNMP, like the default root of the alerts.
	engineIDPrefix = "\x80\x00\x1f\x88\x05"
	engineIDBytes  = len(engineIDPrefix) + 12
)

// State is the persistent state of an agent. It is immutable, and is stored as JSON.
type State struct {
	Version   int
	EngineID  []byte
	Boots     uint32
	Databases Numbering
}

// Numbering maps names to the numbers that identify them in OIDs. A number is never given to a
// second name. The zero value is empty.
type Numbering struct {
	Last  uint32           // the highest number issued
	Names map[string]Entry // by lower-case name
}

// Entry is the number of a database or an index.
type Entry struct {
	Number  uint32
	Indexes Numbering `json:",omitzero"`
}

// Find returns the entry of a name, ignoring case, and reports whether there is one.
func (n Numbering) Find(name string) (Entry, bool) {
	entry, ok := n.Names[unicode15.ToLower(name)]
	return entry, ok
}

// Boot loads or creates the state in the named file, and durably increases its boot count.
func Boot(fsys vfs.FS, name string, random io.Reader) (*State, error) {
	s := &State{}
	text, err := vfs.ReadFile(fsys, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		s.Version = stateVersion
		s.EngineID = make([]byte, engineIDBytes)
		n := copy(s.EngineID, engineIDPrefix)
		if _, err := io.ReadFull(random, s.EngineID[n:]); err != nil {
			return nil, fmt.Errorf("create an engine ID: %w", err)
		}
	case err != nil:
		return nil, err
	case json.Unmarshal(text, s) != nil || !s.isValid():
		return nil, fault.Errorf(fault.Invalid, "%s is damaged or from a newer release: restore it, or delete it "+
			"to get a new engine ID and new numbers for databases and indexes", name)
	}
	s.Boots++
	return s, s.Save(fsys, name)
}

func (s *State) isValid() bool {
	return s.Version == stateVersion && len(s.EngineID) == engineIDBytes && s.Boots < math.MaxInt32-1 &&
		s.Databases.isValid()
}

func (n Numbering) isValid() bool {
	used := map[uint32]bool{0: true}
	for _, entry := range n.Names {
		if used[entry.Number] || entry.Number > n.Last || !entry.Indexes.isValid() {
			return false
		}
		used[entry.Number] = true
	}
	return true
}

// Save replaces the named file atomically.
func (s *State) Save(fsys vfs.FS, name string) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return vfs.WriteFileDurable(fsys, name, text)
}

// WithNames returns a state that has numbers for the given databases, which are the keys of indexes,
// and for their indexes. It returns s itself if s has all of them.
func (s *State) WithNames(indexes map[string][]string) *State {
	next := *s
	next.Databases = s.Databases.withNames(slices.Collect(maps.Keys(indexes)))
	changed := next.Databases.Last != s.Databases.Last
	next.Databases.Names = maps.Clone(next.Databases.Names)
	for database, names := range indexes {
		entry, _ := next.Databases.Find(database)
		if numbering := entry.Indexes.withNames(names); numbering.Last != entry.Indexes.Last {
			next.Databases.Names[unicode15.ToLower(database)] = Entry{Number: entry.Number, Indexes: numbering}
			changed = true
		}
	}
	if !changed {
		return s
	}
	return &next
}

// withNames returns a numbering that includes names. When it adds a name, it also forgets the names
// that are not listed, if there are more than retiredNamesMax of them.
func (n Numbering) withNames(names []string) Numbering {
	isNew := func(name string) bool {
		_, ok := n.Find(name)
		return !ok
	}
	if !slices.ContainsFunc(names, isNew) {
		return n
	}
	next := Numbering{Last: n.Last, Names: map[string]Entry{}}
	retired := len(n.Names)
	for _, name := range slices.Sorted(slices.Values(names)) {
		entry, ok := n.Find(name)
		if ok {
			retired--
		} else {
			next.Last++
			entry.Number = next.Last
		}
		next.Names[unicode15.ToLower(name)] = entry
	}
	if retired <= retiredNamesMax {
		maps.Copy(next.Names, n.Names)
	}
	return next
}
