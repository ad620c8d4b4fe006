package executor

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

// absence keeps what no document has out of the index of one query. See docs/adr/0092-absent-fields.md.
type absence struct {
	past    *storage.ReadTx // the snapshot that the query reads; nil: the newest
	watch   *index.Watch    // nil until a field is checked
	empty   bool            // the collection has no documents
	paths   []string        // that no document has, and that the chosen index lacks
	present []string        // that turned up while the query waited
}

// check finds what is absent of a need. A field counts as present if that cannot be told in time: an index for it is never wrong.
func (a *absence) check(ctx context.Context, set *index.Set, need index.Need) (err error) {
	from := schema.Source{Collection: need.Collection, Past: a.past}
	if a.empty, err = set.Presence().IsEmpty(from); a.empty || err != nil {
		return err
	}
	a.watch = set.Watch(need) // first, so that each document is seen by the watch or by the proof
	within, cancel := context.WithTimeout(ctx, proofMax)
	defer cancel()
	for _, path := range a.watch.Paths() {
		if slices.Contains(a.present, path) {
			continue
		}
		absent, err := set.Presence().IsAbsent(within, from, path)
		if err != nil && (within.Err() == nil || ctx.Err() != nil) {
			return err
		}
		if absent {
			a.paths = append(a.paths, path)
		}
	}
	return nil
}

// holds reports whether the index that was just read has no document with an absent field. One that is read as of a past snapshot has just the documents of the proof.
func (a *absence) holds() bool {
	before := len(a.present)
	for _, path := range a.paths {
		if a.past == nil && a.watch.Met(path) {
			a.present = append(a.present, path)
		}
	}
	return len(a.present) == before
}

// reset ends the watch, and forgets all but what turned up.
func (a *absence) reset() {
	if a.watch != nil {
		a.watch.Close()
	}
	a.watch, a.empty, a.paths = nil, false, nil
}
