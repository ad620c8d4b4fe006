package index

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// The reduce results of a static index can also be written as documents of a collection, where they
// can be loaded and indexed again. The changed groups are recorded in the same transaction as the
// entries, and the documents are written once that transaction is durable. A crash therefore loses
// no document; at worst some are written twice, which has no effect.
//
// A replacement index starts to write its output only after it has replaced its predecessor. It
// then deletes any of the predecessor's documents that it does not produce itself.

// OutputWriter stores the output documents of map-reduce indexes.
type OutputWriter interface {
	// WriteOutput stores the documents durably. It sets Err on each document that is rejected.
	WriteOutput(ctx context.Context, docs []OutputDocument) error
}

// OutputDocument is a document that an index builds from a reduce result.
type OutputDocument struct {
	ID   string
	Data jsondoc.Doc // nil means that the document is deleted
	// Collection is the collection that the index writes this document to. It matters only for a
	// delete that finds a document written by a user rather than by an index: such a document is
	// deleted only if it is in Collection. An empty Collection thus protects all user-written
	// documents.
	Collection string
	Err        error
}

const (
	// outputTree maps the lowercase ID of each output document to the ID of the reference document
	// that lists it (output_references.go), or to an empty value.
	outputTree = "made"
	// pendingOutputTree has a key for each document that has yet to be written or deleted. The key
	// is the document's ID. The value is the reduce.GroupID of its group as a string, or empty for
	// a reference document.
	pendingOutputTree = "made-due"

	// outputBatchMax limits the number of documents in one write, which other writers have to wait
	// for.
	outputBatchMax = 256
	// outputBatchBytesMax limits the total size of the documents in one write.
	outputBatchBytesMax = 1 << 20
)

// pendingOutput is an output document that must be written, or deleted if its group has no result.
type pendingOutput struct {
	id, group string
	hasResult bool
	refID     string // ID of the reference document that lists this document; empty for none
}

// newPendingOutput derives the ID of a group's output document from the group key, so that the ID
// is the same on every node and in every index with the same definition.
func newPendingOutput(collection string, c *reduce.Change) pendingOutput {
	hash := sha256.Sum256(c.Key)
	return pendingOutput{id: collection + "/" + hex.EncodeToString(hash[:16]), group: c.Group.String(), hasResult: c.Result != nil}
}

// putPendingOutput queues the documents for writePendingOutput, and updates the record of which
// output documents exist and which reference document lists each.
func putPendingOutput(tx *storage.WriteTx, pendingDocs []pendingOutput) error {
	if len(pendingDocs) == 0 {
		return nil
	}
	outputs, err := tx.WriteTree(outputTree)
	if err != nil {
		return err
	}
	pending, err := tx.WriteTree(pendingOutputTree)
	for _, d := range pendingDocs {
		if err == nil {
			err = pending.Put([]byte(d.id), []byte(d.group))
		}
		if err != nil {
			return err
		}
		oldRefID, _, err := outputs.Get([]byte(foldName(d.id)))
		if err == nil {
			err = moveOutputRef(tx, d.id, string(oldRefID), d.refID)
		}
		if err == nil && d.hasResult {
			err = outputs.Put([]byte(foldName(d.id)), []byte(d.refID))
		} else if err == nil {
			_, err = outputs.Delete([]byte(foldName(d.id)))
		}
		if err != nil {
			return err
		}
	}
	return err
}

// writePendingOutput writes one batch of pending output documents or, if none are pending, calls
// removeLeftoverOutput. It reports whether more work may remain.
func (x *Index) writePendingOutput(ctx context.Context) (more bool, err error) {
	if x.program.outputCollection == "" || x.isReplacement.Load() {
		return false, nil
	}
	docs, err := x.nextPendingOutput()
	if err != nil {
		return false, err
	}
	if len(docs) == 0 {
		return x.removeLeftoverOutput(ctx)
	}
	if err := x.set.opts.OutputWriter.WriteOutput(ctx, docs); err != nil {
		return false, fmt.Errorf("write reduce output documents: %w", err)
	}
	var failures []Failure
	for i := range docs {
		if err := docs[i].Err; err != nil {
			failures = append(failures, Failure{
				Timestamp: x.set.opts.Now().UTC(), Document: docs[i].ID, Action: actionReduce, Error: err.Error(),
			})
		}
	}
	return true, x.env.Update(func(tx *storage.WriteTx) error {
		pending, err := tx.WriteTree(pendingOutputTree)
		for i := range docs {
			if err == nil {
				_, err = pending.Delete([]byte(docs[i].ID))
			}
		}
		return errors.Join(err, putFailures(tx, failures))
	})
}

// nextPendingOutput returns the next batch of pending output documents with their current content.
func (x *Index) nextPendingOutput() (docs []OutputDocument, err error) {
	err = x.env.View(func(tx *storage.ReadTx) error {
		pending, _ := tx.Tree(pendingOutputTree)
		results, totalBytes := reduce.NewView(tx), 0
		cursor := pending.Cursor()
		for ok := cursor.First(); ok && len(docs) < outputBatchMax && totalBytes < outputBatchBytesMax; ok = cursor.Next() {
			doc := OutputDocument{ID: string(cursor.Key())}
			var err error
			if group, ok := reduce.ParseGroupID(string(cursor.Value())); ok {
				doc.Collection = x.program.outputCollection
				doc.Data, err = x.buildOutputDocument(results, group)
			} else {
				if pattern := x.program.outputRefs; pattern != nil {
					doc.Collection = pattern.collection
				}
				doc.Data, err = x.program.outputRefs.buildDocument(tx, doc.ID)
			}
			if err != nil {
				return err
			}
			docs, totalBytes = append(docs, doc), totalBytes+len(doc.Data)
		}
		return cursor.Err()
	})
	return docs, err
}

// buildOutputDocument returns the result of a group with the metadata of the output collection, or
// nil unless the group has exactly one.
func (x *Index) buildOutputDocument(results reduce.View, group reduce.GroupID) (jsondoc.Doc, error) {
	result, _, err := results.Result(group)
	if err != nil || reduce.CountOutputs(result) != 1 {
		return nil, err
	}
	text := result.AppendJSON(nil)
	return finishOutputDocument(text[:len(text)-1], x.program.outputCollection)
}

// removeLeftoverOutput deletes one batch of leftovers from the output collections: documents
// written by previous indexes but not produced by this one. Once it finds none, it records
// outputCleanedKey and does nothing from then on.
func (x *Index) removeLeftoverOutput(ctx context.Context) (more bool, err error) {
	if x.outputCleaned || !x.InitialBuildDone() {
		return false, nil
	}
	var leftovers []OutputDocument
	err = x.env.View(func(tx *storage.ReadTx) error {
		done, err := getMeta(tx, outputCleanedKey)
		if err != nil || done != nil {
			return err
		}
		outputs, _ := tx.Tree(outputTree)
		leftovers, err = x.findLeftoverOutput(x.program.outputCollection, func(id string) (bool, error) {
			_, known, err := outputs.Get([]byte(foldName(id)))
			return known, err
		})
		if pattern := x.program.outputRefs; pattern != nil && err == nil && len(leftovers) == 0 {
			leftovers, err = x.findLeftoverOutput(pattern.collection, func(id string) (bool, error) { return hasOutputRef(tx, id) })
		}
		return err
	})
	if err != nil {
		return false, err
	}
	if len(leftovers) > 0 {
		return true, x.set.opts.OutputWriter.WriteOutput(ctx, leftovers)
	}
	x.outputCleaned = true
	return false, x.env.Update(func(tx *storage.WriteTx) error { return putMeta(tx, outputCleanedKey, []byte{1}) })
}

// findLeftoverOutput returns deletes for up to outputBatchMax documents in the collection that were
// written by an index, but for which isOwn reports false.
func (x *Index) findLeftoverOutput(collection string, isOwn func(id string) (bool, error)) (list []OutputDocument, err error) {
	err = x.set.opts.Documents.View(func(tx *storage.ReadTx) error {
		for d, err := range x.set.store.InCollection(tx, collection, 0) {
			if err != nil || len(list) == outputBatchMax {
				return err
			}
			if d.Flags&docstore.FromIndex == 0 {
				continue
			}
			known, err := isOwn(d.ID)
			if err != nil {
				return err
			}
			if !known {
				list = append(list, OutputDocument{ID: d.ID})
			}
		}
		return nil
	})
	return list, err
}

// checkOutput validates the output settings of d, and sets p.outputRefs. Most importantly, the
// index must not index its own output, directly or through other indexes.
func (s *Set) checkOutput(p *program, d *Definition) error {
	reject := func(reason string, args ...any) error {
		return &DefinitionError{Name: d.Name, Reason: fmt.Sprintf("OutputReduceToCollection: "+reason, args...)}
	}
	switch {
	case d.OutputReduceToCollection == "" && d.PatternForOutputReduceToCollectionReferences != "":
		return &DefinitionError{Name: d.Name, Reason: "PatternForOutputReduceToCollectionReferences: it requires OutputReduceToCollection"}
	case d.OutputReduceToCollection == "":
		return nil
	case d.Reduce == "":
		return reject("it requires a reduce")
	case s.opts.OutputWriter == nil:
		return reject("no document store is configured")
	}
	if cycle := s.findDependencyPath(p, d, d.OutputReduceToCollection, nil); cycle != nil {
		return reject("the index would index its own output: %s", describePath(cycle))
	}
	var reason string
	if p.outputRefs, reason = d.parseOutputRefPattern(p.fields); reason != "" {
		return &DefinitionError{Name: d.Name, Reason: "PatternForOutputReduceToCollectionReferences: " + reason}
	}
	if p.outputRefs != nil {
		if cycle := s.findDependencyPath(p, d, p.outputRefs.collection, nil); cycle != nil {
			return reject("the index would index its own output: %s", describePath(cycle))
		}
	}
	return nil
}

// checkOutputCollectionEmpty rejects a definition whose output collection is not empty, unless an
// existing index with the same name already writes to that collection.
func (s *Set) checkOutputCollectionEmpty(d *Definition) error {
	if d.OutputReduceToCollection == "" {
		return nil
	}
	for _, x := range s.list.Load().all {
		if foldName(x.Name()) == foldName(d.Name) && foldName(x.program.outputCollection) == foldName(d.OutputReduceToCollection) {
			return nil
		}
	}
	return s.opts.Documents.View(func(tx *storage.ReadTx) error {
		if documents, _, err := s.store.CollectionState(tx, d.OutputReduceToCollection); err != nil || documents > 0 {
			return firstError(err, &DefinitionError{Name: d.Name, Reason: "OutputReduceToCollection: there are documents in " +
				d.OutputReduceToCollection +
				" already; delete them, or name another collection"})
		}
		return nil
	})
}

// dependencyEdge is one edge on a path from the output of an index back to that index: an index
// reads the documents of a collection.
type dependencyEdge struct{ collection, index string }

// reads reports whether the maps run on the documents of the collection.
func (p *program) reads(collection string) bool {
	return slices.ContainsFunc(p.sources, func(s *source) bool { return s.Collection == "" || s.Collection == foldName(collection) })
}

// findDependencyPath returns a path along which the documents of collection reach the index that d
// defines and p implements, possibly through the output of other indexes. It returns nil if there
// is none. prefix is the path that the search has followed so far.
func (s *Set) findDependencyPath(p *program, d *Definition, collection string, prefix []dependencyEdge) []dependencyEdge {
	if p.reads(collection) {
		return append(prefix, dependencyEdge{collection, d.Name})
	}
	for _, x := range s.list.Load().all {
		visited := slices.ContainsFunc(prefix, func(s dependencyEdge) bool { return s.index == x.Name() })
		if x.program.outputCollection == "" || visited || foldName(x.Name()) == foldName(d.Name) || !x.program.reads(collection) {
			continue
		}
		if path := s.findDependencyPath(p, d, x.program.outputCollection, append(prefix, dependencyEdge{collection, x.Name()})); path != nil {
			return path
		}
	}
	return nil
}

// producesCollection reports whether the documents of the collection derive from the output of x,
// directly or through other indexes. collection must be lowercase. An empty name means any
// collection, for which the result is always true.
func (x *Index) producesCollection(collection string) bool {
	reached := []string{foldName(x.program.outputCollection)}
	if pattern := x.program.outputRefs; pattern != nil {
		reached = append(reached, foldName(pattern.collection))
	}
	for i := 0; i < len(reached); i++ {
		if collection == "" || reached[i] == collection {
			return true
		}
		for _, other := range x.set.list.Load().all {
			output := foldName(other.program.outputCollection)
			if output != "" && !slices.Contains(reached, output) && other.program.reads(reached[i]) {
				reached = append(reached, output)
			}
		}
	}
	return false
}

func describePath(path []dependencyEdge) string {
	parts := make([]string, len(path))
	for i, s := range path {
		parts[i] = fmt.Sprintf("%s, read by %q", s.collection, s.index)
	}
	return strings.Join(parts, ", which outputs to ")
}
