package replication

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Paths selects documents by ID. Each path is either a document ID, or an ID prefix followed by *.
// The zero value allows all documents.
type Paths struct {
	// false if all documents are allowed; list is then unused
	limited bool
	list    []string // lower case, sorted by the part before the *; no path covers another
}

// ParsePaths parses a list of case-insensitive paths. An empty list allows nothing. Any error is a
// *PathError.
func ParsePaths(list []string) (Paths, error) {
	if len(list) > PathsMax {
		return Paths{}, &PathError{
			Path: list[PathsMax], Reason: fmt.Sprintf("a list may have at most %d paths: use prefixes such as orders/*", PathsMax),
		}
	}
	return parsePaths(list)
}

// parsePaths is like ParsePaths, but does not limit the number of paths.
func parsePaths(list []string) (Paths, error) {
	folded := make([]string, len(list))
	for i, path := range list {
		switch {
		case path == "":
			return Paths{}, &PathError{Reason: "it is empty: use an ID, or a prefix such as orders/*"}
		case len(path) > docstore.IDBytesMax:
			return Paths{}, &PathError{
				Path: path[:docstore.IDBytesMax], Reason: fmt.Sprintf("it is longer than %d bytes", docstore.IDBytesMax),
			}
		case strings.Contains(trimWildcard(path), "*"):
			return Paths{}, &PathError{Path: path, Reason: "* may only be the last character"}
		}
		folded[i] = string(docstore.FoldCase(path))
	}
	return newPaths(folded), nil
}

// newPaths builds Paths from lower-case paths, and drops the paths that another one covers. It
// sorts list in place.
func newPaths(list []string) Paths {
	slices.SortFunc(list, func(a, b string) int {
		if c := strings.Compare(trimWildcard(a), trimWildcard(b)); c != 0 {
			return c
		}
		return len(b) - len(a) // "a*" sorts before "a", which it covers
	})
	p := Paths{limited: true}
	for _, path := range list {
		if path == "*" {
			return Paths{}
		}
		if len(p.list) == 0 || !covers(p.list[len(p.list)-1], trimWildcard(path)) {
			p.list = append(p.list, path)
		}
	}
	return p
}

func trimWildcard(path string) string { return strings.TrimSuffix(path, "*") }

// covers reports whether path matches id. Both must be in lower case.
func covers(path, id string) bool {
	prefix, isPrefix := strings.CutSuffix(path, "*")
	return id == prefix || isPrefix && strings.HasPrefix(id, prefix)
}

// Allows reports whether p allows the document with the given ID.
func (p Paths) Allows(id string) bool {
	if !p.limited {
		return true
	}
	_, ok := p.find(string(docstore.FoldCase(id)))
	return ok
}

// find returns the path that covers id, which must be in lower case. No path of p covers another,
// so the only candidate is the last path that does not sort after id.
func (p Paths) find(id string) (path string, ok bool) {
	i, found := slices.BinarySearchFunc(p.list, id, func(path, id string) int { return strings.Compare(trimWildcard(path), id) })
	if !found {
		i--
	}
	if i < 0 || !covers(p.list[i], id) {
		return "", false
	}
	return p.list[i], true
}

// Intersect returns the paths that both p and other allow.
func (p Paths) Intersect(other Paths) Paths {
	switch {
	case !p.limited:
		return other
	case !other.limited:
		return p
	}
	return newPaths(append(p.coveredBy(other), other.coveredBy(p)...))
}

// coveredBy returns the paths of p that other covers completely. A path is covered by an identical
// path or by a prefix path. The ID "a" does not cover the prefix "a*", although find matches it.
func (p Paths) coveredBy(other Paths) (list []string) {
	for _, path := range p.list {
		if wider, ok := other.find(trimWildcard(path)); ok && (wider == path || wider != trimWildcard(wider)) {
			list = append(list, path)
		}
	}
	return list
}

// List returns the paths in lower case, in the form that ParsePaths accepts.
func (p Paths) List() []string {
	if !p.limited {
		return []string{"*"}
	}
	return slices.Clone(p.list)
}

// PathError reports an invalid path.
type PathError struct{ Path, Reason string }

func (e *PathError) Kind() fault.Kind { return fault.Invalid }

func (e *PathError) Error() string { return fmt.Sprintf("invalid path %q: %s", e.Path, e.Reason) }
