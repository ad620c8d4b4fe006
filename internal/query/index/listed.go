package index

import (
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
)

// ListedIndex is an index together with the unique name that it had when the list was taken. The
// name of a replacement starts with ReplacementPrefix. The Index loses that prefix when it is
// swapped in, which may happen while the caller is using the list, but the ListedIndex keeps it.
type ListedIndex struct {
	*Index
	name string
}

// All returns all indexes sorted by name, including replacements.
func (s *Set) All() []ListedIndex { return s.list.Load().listed }

// ByNames returns the indexes with the given case-insensitive names, or all indexes if names is
// empty. The error is a *MissingError.
func (s *Set) ByNames(names []string) ([]ListedIndex, error) {
	l := s.list.Load()
	if len(names) == 0 {
		return l.listed, nil
	}
	list := make([]ListedIndex, 0, len(names))
	for _, name := range names {
		i := slices.IndexFunc(l.listed, func(x ListedIndex) bool { return foldName(x.name) == foldName(name) })
		if i < 0 {
			return nil, &MissingError{Name: name}
		}
		list = append(list, l.listed[i])
	}
	return list, nil
}

// Definition returns the definition of the index under its listed name. The caller must not modify
// it.
func (x ListedIndex) Definition() *Definition {
	d := x.Index.Definition()
	d.Name = x.name
	return d
}

// Environment returns the listed name of the index, the name of its directory, and its storage
// environment, for inspection. env is nil if it could not be opened.
func (x ListedIndex) Environment() (name, dir string, env *storage.Env) { return x.name, x.dir, x.env }

// Stats is like Index.Stats with the listed name.
func (x ListedIndex) Stats() (Stats, error) { return x.listedStats((*Index).Stats) }

// DetailedStats is like Index.DetailedStats with the listed name.
func (x ListedIndex) DetailedStats() (Stats, error) { return x.listedStats((*Index).DetailedStats) }

func (x ListedIndex) listedStats(read func(*Index) (Stats, error)) (Stats, error) {
	st, err := readCurrent(x.Index, read)
	st.Name = x.name
	return st, err
}

// Failures returns the most recent indexing errors, oldest first.
func (x ListedIndex) Failures() ([]Failure, error) { return readCurrent(x.Index, (*Index).Failures) }

// readCurrent calls read for x, or for its successor if x was replaced and closed after it was
// listed. If x was removed instead, readCurrent returns the incomplete result without an error.
func readCurrent[T any](x *Index, read func(*Index) (T, error)) (T, error) {
	for {
		result, err := read(x)
		if _, closed := errors.AsType[*storage.ClosedError](err); !closed {
			return result, err
		}
		successor := x.set.list.Load().byName[foldName(x.listedName())]
		if successor == nil || successor == x {
			return result, nil
		}
		x = successor
	}
}
