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

// The groups of a definition can be documents of a collection as well: to be loaded, and indexed again. What has changed is noted with the rows, in one
// transaction, and the documents are written when that is durable. So a crash forgets none, and at worst some are written twice, which changes nothing.
//
// An index that will replace another begins with this when it has done so. Then it removes the documents that the other made and it does not.

// Maker stores documents that indexes make.
type Maker interface {
	// Make stores all of them durably, but those that are refused: these get an Err.
	Make(ctx context.Context, made []Made) error
}

// Made is a document that an index has made of a group.
type Made struct {
	ID   string
	Data jsondoc.Doc // nil: the document is to go
	// Collection is the index's collection for this ID. A delete spares a user's document in any
	// other collection, and every user's document if Collection is empty.
	Collection string
	Err        error
}

const (
	madeTree = "made"     // from ids, in lower case, of the documents that the index makes of groups to that of the document that lists them, or nothing
	dueTree  = "made-due" // from ids of those that are to be written to the names of their groups, or to nothing for lists

	// makeMax is how many documents are written at once: others who write wait for them.
	makeMax = 256
	// makeBytesMax likewise bounds their length.
	makeBytesMax = 1 << 20
)

// due is a document that is to be written, or removed when its group has no result.
type due struct {
	id, group string
	exists    bool
	list      string // id of the document that lists it
}

// dueOf names the document of a group by its key: on every node, and in every index of the same definition, it is the same.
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

// makeDocuments writes some of the documents that are due. more says that others are left.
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

// nextDue returns the next documents that are due, as they are to be.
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

// documentOf returns the result of a group with the metadata of its collection; nil when there is none.
func (x *Index) documentOf(results reduce.View, group reduce.Group) (jsondoc.Doc, error) {
	result, exists, err := results.Result(group)
	if err != nil || !exists {
		return nil, err
	}
	text := result.AppendJSON(nil)
	return parseMade(text[:len(text)-1], x.program.output)
}

// tidy removes, once, what other indexes have made in the collection before, and this one does not.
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

// strangers returns some documents of a collection that an index has made, but not this one.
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

// checkOutput says why the results of a definition cannot be documents: above all because the index would, by one way or another, follow itself.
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

// checkRoom refuses a new definition whose results would be among documents that have come by other ways.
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

// step is a part of a way from what an index makes back to it: documents of a collection are read by an index.
type step struct{ collection, index string }

// reads says whether maps are given documents of a collection.
func (p *program) reads(collection string) bool {
	return slices.ContainsFunc(p.sources, func(s *source) bool { return s.Collection == "" || s.Collection == key(collection) })
}

// wayTo returns how documents of a collection come to the index of d, by those of other indexes; nil when they do not.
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

// makes says whether documents of a collection are made of what x makes, by itself or by other indexes.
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
