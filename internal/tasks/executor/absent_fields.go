package executor

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

// absentFields tracks, for one query, the fields missing from all documents, so that they can be
// left out of its auto-index. See docs/internals/adr/0092-absent-fields.md.
type absentFields struct {
	snapshot *storage.ReadTx // the snapshot that the query reads, or nil for the latest
	// watch reports which of the query's fields an index has encountered in a document since the
	// check method began its scan. It is nil until then.
	watch   *index.FieldWatch
	isEmpty bool     // the collection has no documents
	paths   []string // fields missing from all documents and from the chosen index
	// fields that appeared while the query was waiting, and must be indexed on the next attempt
	present []string
}

// check determines which of the needed fields are absent, by scanning the documents that earlier
// queries have not scanned for them. A field counts as present if the scan cannot prove its absence
// within absenceProofTimeout and the available memory, because indexing a field is always correct.
func (a *absentFields) check(ctx context.Context, set *index.Set, need index.Requirements) (err error) {
	source := schema.Source{Collection: need.Collection, Snapshot: a.snapshot}
	if a.isEmpty, err = set.FieldPresence().IsEmpty(ctx, source); a.isEmpty || err != nil {
		return err
	}
	// Start the watch before the scan. A document that gains a field is then seen either by the
	// scan or, when an index processes it, by the watch.
	a.watch = set.WatchFields(need)
	proofCtx, cancel := context.WithTimeout(ctx, absenceProofTimeout)
	defer cancel()
	for _, path := range a.watch.Paths() {
		if slices.Contains(a.present, path) {
			continue
		}
		absent, err := set.FieldPresence().IsAbsent(proofCtx, source, path)
		if err != nil && !memory.IsRefusal(err) && (proofCtx.Err() == nil || ctx.Err() != nil) {
			return err
		}
		if absent {
			a.paths = append(a.paths, path)
		}
	}
	return nil
}

// stillAbsent reports whether the fields are still absent in the newly opened index snapshot. It
// adds any field that has appeared to a.present. For a query of a past snapshot it always returns
// true, because the index then contains exactly the documents that check has searched.
func (a *absentFields) stillAbsent() bool {
	before := len(a.present)
	for _, path := range a.paths {
		if a.snapshot == nil && a.watch.Seen(path) {
			a.present = append(a.present, path)
		}
	}
	return len(a.present) == before
}

// reset closes the watch, and clears the results of check. It keeps a.present.
func (a *absentFields) reset() {
	if a.watch != nil {
		a.watch.Close()
	}
	a.watch, a.isEmpty, a.paths = nil, false, nil
}
