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
// then deletes the documents that the predecessor wrote and that it does not produce itself.

// OutputWriter stores the output documents of map-reduce indexes.
type Maker interface {
	// WriteOutput stores the documents durably. It sets Err on each document that is rejected.
	Make(ctx context.Context, made []Made) error
}

// OutputDocument is a document that an index builds from a reduce result.
type Made struct {
	ID   string
	Data jsondoc.Doc // nil means that the document is deleted
	// Collection is the index's collection for this ID. A delete spares a user's document in any
	// other collection, and every user's document if Collection is empty.
	Collection string
	Err        error
}

const (
	// maps the lowercase ID of each output document to the ID of its reference document, if any
	madeTree = "made"
	dueTree  = "made-due" // maps the ID of each document to write to its group name; empty for reference documents

	// outputBatchMax limits the number of documents in one write, which other writers have to wait
	// for.
	makeMax = 256
	// outputBatchBytesMax limits the total size of the documents in one write.
	makeBytesMax = 1 << 20
)

// pendingOutput is an output document that must be written, or deleted if its group has no result.
type due struct {
	id, group string
	exists    bool
	list      string // ID of the reference document that lists it
}

// newPendingOutput derives the ID of a group's output document from the group key, so that the ID
// is the same on every node and in every index with the same definition.
func dueOf(collection string, c *reduce.Change) due {
	hash := sha256.Sum256(c.Key)
	return due{id: collection + "/" + hex.EncodeToString(hash[:16]), group: c.Group.String(), exists: c.Row != nil}
}

func putDue(tx *storage.WriteTx, all []due) error {
	if len(all) == 0 {
		return nil
	}
	made, err := tx.WriteTree(madeTree)
	if err != nil {
		return err
	}
	waiting, err := tx.WriteTree(dueTree)
	for _, d := range all {
		if err == nil {
			err = waiting.Put([]byte(d.id), []byte(d.group))
		}
		if err != nil {
			return err
		}
		before, _, err := made.Get([]byte(key(d.id)))
		if err == nil {
			err = moveInLists(tx, d.id, string(before), d.list)
		}
		if err == nil && d.exists {
			err = made.Put([]byte(key(d.id)), []byte(d.list))
		} else if err == nil {
			_, err = made.Delete([]byte(key(d.id)))
		}
		if err != nil {
			return err
		}
	}
	return err
}

// writePendingOutput writes one batch of pending output documents. more reports that further work
// may remain.
func (x *Index) makeDocuments(ctx context.Context) (more bool, err error) {
	if x.program.output == "" || x.replaces.Load() {
		return false, nil
	}
	made, err := x.nextDue()
	if err != nil {
		return false, err
	}
	if len(made) == 0 {
		return x.tidy(ctx)
	}
	if err := x.set.o.Maker.Make(ctx, made); err != nil {
		return false, fmt.Errorf("write documents made of groups: %w", err)
	}
	var failures []Failure
	for i := range made {
		if err := made[i].Err; err != nil {
			failures = append(failures, Failure{Timestamp: x.set.o.Now().UTC(), Document: made[i].ID, Action: actionReduce, Error: err.Error()})
		}
	}
	return true, x.env.Update(func(tx *storage.WriteTx) error {
		waiting, err := tx.WriteTree(dueTree)
		for i := range made {
			if err == nil {
				_, err = waiting.Delete([]byte(made[i].ID))
			}
		}
		return errors.Join(err, putFailures(tx, failures))
	})
}

// nextPendingOutput returns the next batch of pending output documents with their current content.
func (x *Index) nextDue() (made []Made, err error) {
	err = x.env.View(func(tx *storage.ReadTx) error {
		waiting, _ := tx.Tree(dueTree)
		results, bytes := reduce.NewView(tx), 0
		cursor := waiting.Cursor()
		for ok := cursor.First(); ok && len(made) < makeMax && bytes < makeBytesMax; ok = cursor.Next() {
			m := Made{ID: string(cursor.Key())}
			var err error
			if group, ok := reduce.ParseGroup(string(cursor.Value())); ok {
				m.Collection = x.program.output
				m.Data, err = x.documentOf(results, group)
			} else {
				if l := x.program.lists; l != nil {
					m.Collection = l.collection
				}
				m.Data, err = x.program.lists.document(tx, m.ID)
			}
			if err != nil {
				return err
			}
			made, bytes = append(made, m), bytes+len(m.Data)
		}
		return cursor.Err()
	})
	return made, err
}

// outputDocumentOf returns the result of a group with the metadata of the output collection, or nil
// if the group has no result.
func (x *Index) documentOf(results reduce.View, group reduce.Group) (jsondoc.Doc, error) {
	result, exists, err := results.Result(group)
	if err != nil || !exists {
		return nil, err
	}
	text := result.AppendJSON(nil)
	return parseMade(text[:len(text)-1], x.program.output)
}

// removeStaleOutput deletes the documents that earlier indexes wrote to the output collections and
// that this index does not produce. It runs to completion once per index.
func (x *Index) tidy(ctx context.Context) (more bool, err error) {
	if x.tidied || !x.Built() {
		return false, nil
	}
	var left []Made
	err = x.env.View(func(tx *storage.ReadTx) error {
		done, err := getOwn(tx, tidyKey)
		if err != nil || done != nil {
			return err
		}
		own, _ := tx.Tree(madeTree)
		left, err = x.strangers(x.program.output, func(id string) (bool, error) {
			_, known, err := own.Get([]byte(key(id)))
			return known, err
		})
		if l := x.program.lists; l != nil && err == nil && len(left) == 0 {
			left, err = x.strangers(l.collection, func(id string) (bool, error) { return hasList(tx, id) })
		}
		return err
	})
	if err != nil {
		return false, err
	}
	if len(left) > 0 {
		return true, x.set.o.Maker.Make(ctx, left)
	}
	x.tidied = true
	return false, x.env.Update(func(tx *storage.WriteTx) error { return putOwn(tx, tidyKey, []byte{1}) })
}

// findStaleOutput returns a batch of documents in the collection that were written by an index but
// do not belong to this one.
func (x *Index) strangers(collection string, isOwn func(id string) (bool, error)) (list []Made, err error) {
	err = x.set.o.Documents.View(func(tx *storage.ReadTx) error {
		for d, err := range x.set.store.InCollection(tx, collection, 0) {
			if err != nil || len(list) == makeMax {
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
				list = append(list, Made{ID: d.ID})
			}
		}
		return nil
	})
	return list, err
}

// checkOutput validates the output settings of d. Most importantly, the index must not index its
// own output, directly or through other indexes.
func (s *Set) checkOutput(p *program, d *Definition) error {
	refuse := func(why string, args ...any) error {
		return &DefinitionError{Name: d.Name, Why: fmt.Sprintf("OutputReduceToCollection: "+why, args...)}
	}
	switch {
	case d.OutputReduceToCollection == "" && d.PatternForOutputReduceToCollectionReferences != "":
		return &DefinitionError{Name: d.Name, Why: "PatternForOutputReduceToCollectionReferences: it requires OutputReduceToCollection"}
	case d.OutputReduceToCollection == "":
		return nil
	case d.Reduce == "":
		return refuse("it requires a reduce")
	case s.o.Maker == nil:
		return refuse("there is nothing that stores documents")
	}
	if way := s.wayTo(p, d, d.OutputReduceToCollection, nil); way != nil {
		return refuse("the index would index its own output: %s", describeWay(way))
	}
	var why string
	if p.lists, why = d.parseLists(p.fields); why != "" {
		return &DefinitionError{Name: d.Name, Why: "PatternForOutputReduceToCollectionReferences: " + why}
	}
	if p.lists != nil {
		if way := s.wayTo(p, d, p.lists.collection, nil); way != nil {
			return refuse("the index would index its own output: %s", describeWay(way))
		}
	}
	return nil
}

// checkOutputCollectionEmpty rejects a new definition whose output collection already contains
// other documents.
func (s *Set) checkRoom(d *Definition) error {
	if d.OutputReduceToCollection == "" {
		return nil
	}
	for _, x := range s.list.Load().all {
		if key(x.Name()) == key(d.Name) && key(x.program.output) == key(d.OutputReduceToCollection) {
			return nil
		}
	}
	return s.o.Documents.View(func(tx *storage.ReadTx) error {
		for _, err := range s.store.InCollection(tx, d.OutputReduceToCollection, 0) {
			return cmpError(err, &DefinitionError{Name: d.Name, Why: "OutputReduceToCollection: there are documents in " + d.OutputReduceToCollection +
				" already; delete them, or name another collection"})
		}
		return nil
	})
}

// dependencyEdge is one edge on a path from the output of an index back to that index: an index
// reads the documents of a collection.
type step struct{ collection, index string }

// reads reports whether the maps run on the documents of the collection.
func (p *program) reads(collection string) bool {
	return slices.ContainsFunc(p.sources, func(s *source) bool { return s.Collection == "" || s.Collection == key(collection) })
}

// findDependencyPath returns a path along which the documents of collection reach the index of d,
// possibly through the output of other indexes. It returns nil if there is none.
func (s *Set) wayTo(p *program, d *Definition, collection string, before []step) []step {
	if p.reads(collection) {
		return append(before, step{collection, d.Name})
	}
	for _, x := range s.list.Load().all {
		passed := slices.ContainsFunc(before, func(s step) bool { return s.index == x.Name() })
		if x.program.output == "" || passed || key(x.Name()) == key(d.Name) || !x.program.reads(collection) {
			continue
		}
		if way := s.wayTo(p, d, x.program.output, append(before, step{collection, x.Name()})); way != nil {
			return way
		}
	}
	return nil
}

// producesCollection reports whether the documents of the collection derive from the output of x,
// directly or through other indexes.
func (x *Index) makes(collection string) bool {
	reached := []string{key(x.program.output)}
	if l := x.program.lists; l != nil {
		reached = append(reached, key(l.collection))
	}
	for i := 0; i < len(reached); i++ {
		if collection == "" || reached[i] == collection {
			return true
		}
		for _, other := range x.set.list.Load().all {
			output := key(other.program.output)
			if output != "" && !slices.Contains(reached, output) && other.program.reads(reached[i]) {
				reached = append(reached, output)
			}
		}
	}
	return false
}

func describeWay(way []step) string {
	parts := make([]string, len(way))
	for i, s := range way {
		parts[i] = fmt.Sprintf("%s, read by %q", s.collection, s.index)
	}
	return strings.Join(parts, ", which makes documents of ")
}
