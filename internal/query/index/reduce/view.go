package reduce

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// View reads the results as one transaction sees them. The results that it returns point into the
// transaction's pages. It is safe for concurrent use if the transaction is.
type View struct{ documents, keys, groups btree.View }

// NewView returns a View of tx. It is empty if nothing has been written.
func NewView(tx storage.Tx) View {
	var v View
	v.documents, _ = tx.Tree(documentsTree)
	v.keys, _ = tx.Tree(keysTree)
	v.groups, _ = tx.Tree(groupsTree)
	return v
}

// GroupCount returns the number of groups, including groups for which the reduce function failed.
func (v View) GroupCount() int { return int(v.keys.Entries()) }

// DocumentCount returns the number of documents that have rows.
func (v View) DocumentCount() int { return int(v.documents.Entries()) }

// Result returns the result of a group, or false if there is none. The error is a *CorruptError or
// a storage error.
func (v View) Result(g GroupID) (jsondoc.Doc, bool, error) {
	var key [groupIDBytes]byte
	value, ok, err := v.groups.Get(appendGroupID(key[:0], g))
	if err != nil || !ok || g == 0 {
		return nil, false, err
	}
	r, err := decodeRecord(value)
	return entry.PlainNumbers.ReplaceMarksIn(r.result), len(r.result) > 0, err
}

// ResultFinder returns a function that is like Result, but keeps the type marks, and is faster if groups
// are requested in ID order. The function is not safe for concurrent use.
func (v View) ResultFinder() func(GroupID) (jsondoc.Doc, bool, error) {
	cursor := v.groups.Cursor()
	var key [groupIDBytes]byte
	return func(g GroupID) (jsondoc.Doc, bool, error) {
		want := appendGroupID(key[:0], g)
		if !cursor.Valid() || !cursor.Next() || !bytes.Equal(cursor.Key(), want) {
			if !cursor.Seek(want) || !bytes.Equal(cursor.Key(), want) {
				return nil, false, cursor.Err()
			}
		}
		r, err := decodeRecord(cursor.Value())
		return r.result, len(r.result) > 0 && g != 0, err
	}
}

// Results yields the groups with IDs greater than afterID, in ID order. It sets only Change.Group
// and Change.Result, which is nil if the reduce function failed. It stops at the first error.
func (v View) Results(afterID GroupID) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		for r, err := range v.records(afterID) {
			if !yield(Change{Group: r.group, Result: entry.PlainNumbers.ReplaceMarksIn(r.result)}, err) {
				return
			}
		}
	}
}

// groupRecord is a record with the ID of its group.
type groupRecord struct {
	record
	group GroupID
}

// records yields the records of the groups with IDs greater than afterID, in ID order. The nodes of
// a group follow its record in groupsTree, so records seeks to each next ID to skip them.
func (v View) records(afterID GroupID) iter.Seq2[groupRecord, error] {
	return func(yield func(groupRecord, error) bool) {
		cursor := v.groups.Cursor()
		var key [groupIDBytes]byte
		for cursor.Seek(appendGroupID(key[:0], afterID+1)) {
			group, ok := decodeGroupID(cursor.Key())
			if !ok {
				yield(groupRecord{}, &CorruptError{Tree: groupsTree, Group: afterID + 1, Reason: "nodes belong to a missing group"})
				return
			}
			r, err := decodeRecord(cursor.Value())
			if !yield(groupRecord{record: r, group: group}, err) || err != nil {
				return
			}
			afterID = group
		}
		if err := cursor.Err(); err != nil {
			yield(groupRecord{}, err)
		}
	}
}
