package index

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// FieldPresence returns the tracker of which fields occur in documents. Fields that no document has
// are kept out of auto-indexes; see docs/internals/adr/0092-absent-fields.md.
func (s *Set) FieldPresence() *schema.Presence { return s.fieldPresence }

// EachPath calls fn with each document path in the requirements, possibly more than once. It skips
// metadata paths, because the server adds metadata that stored documents do not have.
func (r *Requirements) EachPath(fn func(path string)) {
	visit := func(path string) {
		if path != "" && !strings.HasPrefix(path, "@") {
			fn(path)
		}
	}
	for _, k := range r.GroupBy {
		visit(k.Path)
	}
	for i := range r.Fields {
		if r.Fields[i].Vector.Task != "" { // the script of a task may invent the name
			continue
		}
		visit(r.Fields[i].Path)
		visit(r.Fields[i].Longitude)
	}
}

// WithoutPaths returns the requirements without the fields that use any of the paths.
func (r Requirements) WithoutPaths(paths []string) Requirements {
	r.Fields = slices.DeleteFunc(slices.Clone(r.Fields), func(f RequiredField) bool {
		return f.Vector.Task == "" && slices.Contains(paths, f.Path) || slices.Contains(paths, f.Longitude)
	})
	return r
}

// FieldWatch detects whether auto-indexes process a document containing any of a set of paths. An
// index that lacks a field can serve a query on that field as long as no indexed document has it. A
// document may gain the field after the query has found it absent, so the query keeps a watch from
// before that check until it has opened its index snapshot.
type FieldWatch struct {
	set        *Set
	collection string // lowercase; empty for all documents
	paths      []string
	parsed     []fieldpath.Path // parallel to paths
	seen       []atomic.Bool    // parallel to paths
}

// WatchFields starts watching the paths in req. The caller must call Close.
func (s *Set) WatchFields(req Requirements) *FieldWatch {
	w := &FieldWatch{set: s, collection: foldName(req.Collection)}
	req.EachPath(func(path string) {
		if !slices.Contains(w.paths, path) {
			w.paths = append(w.paths, path)
			w.parsed = append(w.parsed, fieldpath.Parse(path))
		}
	})
	w.seen = make([]atomic.Bool, len(w.paths))
	s.updateWatches(func(watches []*FieldWatch) []*FieldWatch { return append(watches, w) })
	return w
}

// Paths returns the watched paths, without duplicates.
func (w *FieldWatch) Paths() []string { return w.paths }

// Seen reports whether a document with path has been indexed since the watch started. Call it after
// opening the index snapshot: a batch updates the watch before it commits.
func (w *FieldWatch) Seen(path string) bool { return w.seen[slices.Index(w.paths, path)].Load() }

// Close stops the watch.
func (w *FieldWatch) Close() {
	w.set.updateWatches(func(watches []*FieldWatch) []*FieldWatch {
		return slices.DeleteFunc(watches, func(other *FieldWatch) bool { return other == w })
	})
}

// updateWatches replaces the list of watches with a modified copy, because indexing loops read it
// without a lock.
func (s *Set) updateWatches(change func([]*FieldWatch) []*FieldWatch) {
	s.watchesMu.Lock()
	defer s.watchesMu.Unlock()
	var watches []*FieldWatch
	if before := s.watches.Load(); before != nil {
		watches = slices.Clone(*before)
	}
	s.watches.Store(new(change(watches)))
}

// notifyWatches is called for each document that x maps. If x is an auto-index, it marks the paths
// present in the document as seen, in every watch on the collection of x.
func (x *Index) notifyWatches(root jsondoc.Value) {
	watches := x.set.watches.Load()
	if watches == nil || len(*watches) == 0 || x.spec.Load().automatic == nil {
		return
	}
	for _, w := range *watches {
		if w.collection != x.program.sources[0].Collection {
			continue
		}
		for i, path := range w.parsed {
			if !w.seen[i].Load() && path.Exists(root) {
				w.seen[i].Store(true)
			}
		}
	}
}
