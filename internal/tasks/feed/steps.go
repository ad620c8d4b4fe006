package feed

import (
	"iter"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// step is an entry of the change feed that has not been decoded into a Row yet.
type step struct {
	etag       int64
	doc        *docstore.Step // for an extension row, the step of its document, or nil if there is none
	collection string         // the collection whose feed contains the step
	// extension is set if the step is an extension row (see extensions.go).
	extension *bundle.Change
}

// steps yields the steps after an etag, including steps that Source.includes rejects. The step is
// reused between iterations.
func (s Source) steps(tx storage.Tx, store *bundle.Store, after int64) iter.Seq2[*step, error] {
	if len(s.Collections) <= 1 && !s.hasExtensions() {
		return s.collectionSteps(tx, store, s.watchedCollection(), after)
	}
	return func(yield func(*step, error) bool) {
		var inputs []*mergeInput
		for _, name := range s.collectionNames() {
			inputs = append(inputs, &mergeInput{
				after: after, open: func(after int64) iter.Seq2[*step, error] { return s.collectionSteps(tx, store, name, after) },
			})
		}
		if s.hasExtensions() {
			inputs = append(inputs, &mergeInput{
				after: after, open: func(after int64) iter.Seq2[*step, error] { return s.extensionSteps(tx, store, after) },
			})
		}
		if err := s.merge(inputs, yield); err != nil {
			yield(nil, err)
		}
	}
}

func (s Source) collectionSteps(tx storage.Tx, store *bundle.Store, collection string, after int64) iter.Seq2[*step, error] {
	return func(yield func(*step, error) bool) {
		next := step{collection: collection}
		visit := func(doc *docstore.Step, err error) bool {
			if err != nil {
				return yield(nil, err)
			}
			next.etag, next.doc = doc.Etag, doc
			return yield(&next, nil)
		}
		if s.Revisions {
			store.ChangeFeed().RevisionSteps(tx, collection, after)(visit)
		} else {
			store.ChangeFeed().Steps(tx, collection, s.Deletes, after)(visit)
		}
	}
}

// merge yields the steps of all inputs in etag order. A write that moves a document between
// collections is a step in both, with the same etag. Only one of the two is yielded, preferably one
// that the source includes.
func (s Source) merge(inputs []*mergeInput, yield func(*step, error) bool) error {
	for last := int64(-1); ; {
		var first *mergeInput
		for _, input := range inputs {
			if err := input.fill(); err != nil {
				return err
			}
			if input.pos < len(input.buffer) && (first == nil || input.etag() < first.etag() || input.etag() == first.etag() && s.includes(input.head())) {
				first = input
			}
		}
		if first == nil {
			return nil
		}
		next := first.head()
		if first.pos++; next.etag != last && !yield(next, nil) {
			return nil
		}
		last = next.etag
	}
}

// mergeInput is one input of merge. It buffers its steps in chunks of increasing size.
type mergeInput struct {
	open   func(after int64) iter.Seq2[*step, error]
	after  int64 // etag of the last buffered step
	buffer []bufferedStep
	pos    int // index of the current step in buffer
	ended  bool
}

// bufferedStep is a step with its own copies of the values that it points to.
type bufferedStep struct {
	step
	docCopy       docstore.Step
	extensionCopy bundle.Change
}

func (in *mergeInput) etag() int64 { return in.buffer[in.pos].etag }

// head returns the current step. It points the step at its own copies only now, because the copies
// move whenever the buffer grows.
func (in *mergeInput) head() *step {
	buffered := &in.buffer[in.pos]
	if buffered.doc != nil {
		buffered.doc = &buffered.docCopy
	}
	if buffered.extension != nil {
		buffered.extension = &buffered.extensionCopy
	}
	return &buffered.step
}

// fill reads the next chunk of steps, if the buffer is used up and the input has not ended.
func (in *mergeInput) fill() error {
	if in.pos < len(in.buffer) || in.ended {
		return nil
	}
	limit := min(max(2, 4*len(in.buffer)), mergeRowsMax)
	in.buffer, in.pos = in.buffer[:0], 0
	for next, err := range in.open(in.after) {
		if err != nil {
			return err
		}
		buffered := bufferedStep{step: *next}
		if next.doc != nil {
			buffered.docCopy = *next.doc
		}
		if next.extension != nil {
			buffered.extensionCopy = *next.extension
		}
		if in.buffer, in.after = append(in.buffer, buffered), next.etag; len(in.buffer) == limit {
			return nil
		}
	}
	in.ended = true
	return nil
}

// hasRowsAfter reports whether Read may find a row after an etag. It may return true although Read
// will skip all remaining steps. If the source has extensions, or needsWakeFilter reports true,
// hasRowsAfter looks for a step that the source includes, but gives up and returns true after
// peekRowsMax steps. For other sources, any step counts.
func (s Source) hasRowsAfter(tx storage.Tx, store *bundle.Store, after int64) (bool, error) {
	visited := 0
	pins := storage.NewScanPins(tx)
	for next, err := range s.steps(tx, store, after) {
		if visited++; err != nil || !s.needsWakeFilter() && !s.hasExtensions() || s.includes(next) || visited == peekRowsMax || pins.Full() {
			return true, err
		}
	}
	return false, nil
}

// latestStep returns the latest step of a document in the source's collections.
func (s Source) latestStep(tx storage.Tx, store *bundle.Store, id string) (last step, found bool, err error) {
	for _, name := range s.collectionNames() {
		doc, ok, err := store.ChangeFeed().DocumentStep(tx, name, id)
		if err != nil {
			return last, false, err
		}
		if next := (step{etag: doc.Etag, doc: &doc, collection: name}); ok && s.includes(&next) && (!found || next.etag > last.etag) {
			last, found = next, true
		}
	}
	return last, found, nil
}

// revisionStep returns the step of one revision of a document, and whether it exists. The caller
// identifies the revision either by its local etag or by its version, and leaves the other
// argument zero.
func (s Source) revisionStep(tx storage.Tx, store *bundle.Store, id string, etag int64, v Version) (step, bool, error) {
	types := revision.Puts
	if v.Deleted {
		types = revision.Deletes
	}
	doc, ok, err := store.ChangeFeed().RevisionStep(tx, id, etag, v.ChangeVector, types)
	return step{etag: doc.Etag, doc: &doc}, ok, err
}

// count counts the documents and deletes after an etag, up to about lagDocumentsMax per collection.
func (s Source) count(tx storage.Tx, store *bundle.Store, after int64) (total int64, err error) {
	for _, name := range s.collectionNames() {
		n, err := store.ChangeFeed().CountChanges(tx, name, s.Deletes, s.Revisions, after, lagDocumentsMax)
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, nil
}
