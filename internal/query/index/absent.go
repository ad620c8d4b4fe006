package index

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// Presence knows which fields the documents have: those that none has are kept out of auto-indexes. See docs/adr/0092-absent-fields.md.
func (s *Set) Presence() *schema.Presence { return s.presence }

// EachPath calls fn with the paths in documents that the need looks at, some more than once. Those in the metadata are left out: the server adds to it.
func (n *Need) EachPath(fn func(path string)) {
	each := func(path string) {
		if path != "" && !strings.HasPrefix(path, "@") {
			fn(path)
		}
	}
	for _, k := range n.GroupBy {
		each(k.Path)
	}
	for i := range n.Fields {
		each(n.Fields[i].Path)
		each(n.Fields[i].Longitude)
	}
}

// Without returns the need without the fields that look at any of the paths.
func (n Need) Without(paths []string) Need {
	n.Fields = slices.DeleteFunc(slices.Clone(n.Fields), func(f NeedField) bool {
		return slices.Contains(paths, f.Path) || slices.Contains(paths, f.Longitude)
	})
	return n
}

// Watch notices which of some paths the documents have that auto-indexes take in. An index that lacks a field answers for it as long as none of them has it.
type Watch struct {
	set        *Set
	collection string // in lower case; empty for all documents
	paths      []string
	met        []atomic.Bool // for each path
}

// Watch begins to watch the paths of a need. The caller must call Close.
func (s *Set) Watch(n Need) *Watch {
	w := &Watch{set: s, collection: key(n.Collection)}
	n.EachPath(func(path string) {
		if !slices.Contains(w.paths, path) {
			w.paths = append(w.paths, path)
		}
	})
	w.met = make([]atomic.Bool, len(w.paths))
	s.changeWatches(func(all []*Watch) []*Watch { return append(all, w) })
	return w
}

// Paths returns what is watched, each once.
func (w *Watch) Paths() []string { return w.paths }

// Met reports whether a document with path has been taken in since the watch began. Ask after the index is read: it is told before it commits.
func (w *Watch) Met(path string) bool { return w.met[slices.Index(w.paths, path)].Load() }

// Close ends the watch.
func (w *Watch) Close() {
	w.set.changeWatches(func(all []*Watch) []*Watch {
		return slices.DeleteFunc(all, func(other *Watch) bool { return other == w })
	})
}

// changeWatches replaces the list, which indexes read without a lock.
func (s *Set) changeWatches(change func([]*Watch) []*Watch) {
	s.watching.Lock()
	defer s.watching.Unlock()
	var all []*Watch
	if before := s.watches.Load(); before != nil {
		all = slices.Clone(*before)
	}
	s.watches.Store(new(change(all)))
}

// showWatches tells the watches of a document that x takes in.
func (x *Index) showWatches(root jsondoc.Value) {
	all := x.set.watches.Load()
	if all == nil || len(*all) == 0 || x.spec.Load().automatic == nil {
		return
	}
	for _, w := range *all {
		if w.collection != x.program.sources[0].Collection {
			continue
		}
		for i, path := range w.paths {
			if !w.met[i].Load() && root.Has(path) {
				w.met[i].Store(true)
			}
		}
	}
}
