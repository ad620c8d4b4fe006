package docstore

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file removes revisions on request, outside a write of their document. An existing document
// keeps its HasRevisions flag, because clearing it would be a write.

// EnforceOptions controls what EnforcePolicy removes.
type EnforceOptions struct {
	Limit         int  // the maximum number of revisions to remove
	IncludeForced bool // in a collection without a policy, also remove revisions that were created on request
	// Collections restricts the removal to these collections, case-insensitively. nil means all.
	Collections []string
}

// includes reports whether the options apply to a collection. key is its lower-case name with the
// trailing zero byte.
func (o *EnforceOptions) includes(key []byte) bool {
	return o.Collections == nil || slices.ContainsFunc(o.Collections, func(name string) bool {
		return bytes.Equal(appendFolded(nil, name), bytes.TrimSuffix(key, []byte{0}))
	})
}

// EnforcePolicy removes up to opts.Limit revisions of a document that its policy does not keep, and
// returns their number. If the collection has no policy at all, it removes all revisions, subject
// to opts.IncludeForced. A disabled policy still determines what is kept.
func (s *Store) EnforcePolicy(tx *storage.WriteTx, id string, opts EnforceOptions) (int, error) {
	var collection []byte
	for row, err := range s.revisions.AscendPrefix(tx, "", rowKeyPrefix(id)) {
		if err != nil {
			return 0, err
		}
		collection = bytes.Clone(row.Field(fieldCollectionKey))
		break
	}
	if !opts.includes(collection) {
		return 0, nil
	}
	policy := s.configuredPolicy(collection)
	if policy == nil {
		return s.removeMatchingRevisions(tx, id, opts.Limit, func(row *table.Row) bool {
			return opts.IncludeForced || !docrow.HasAnyFlag(row.Field(fieldFlags), docrow.Forced)
		})
	}
	before, err := s.RevisionCount(tx, id)
	if err != nil {
		return 0, err
	}
	bounded := *policy
	bounded.DeletesMax = int64(opts.Limit)
	w := s.startWrite(tx, "EnforcePolicy", Any())
	w.setID(id)
	w.at, w.recordsRemovals = s.now(), true
	w.purgeRevisions(&bounded)
	w.putState()
	if err := w.finish(); err != nil {
		return 0, err
	}
	after, err := s.RevisionCount(tx, id)
	return int(before - after), err
}

// RevisionFilter selects revisions of a document.
type RevisionFilter struct {
	From, To      time.Time // the range of last-modified times, both inclusive
	ChangeVectors []string  // if not nil, only revisions with one of these change vectors
}

// DeleteRevisions removes up to limit revisions of a document that match filter, and returns their
// number.
func (s *Store) DeleteRevisions(tx *storage.WriteTx, id string, filter RevisionFilter, limit int) (int, error) {
	return s.removeMatchingRevisions(tx, id, limit, func(row *table.Row) bool {
		at := ticksToTime(int64(binary.BigEndian.Uint64(row.Field(fieldTime))))
		return !at.Before(filter.From) && !at.After(filter.To) &&
			(filter.ChangeVectors == nil || slices.Contains(filter.ChangeVectors, string(row.Field(fieldVector))))
	})
}

// removeMatchingRevisions removes the first limit revisions for which shouldRemove returns true.
func (s *Store) removeMatchingRevisions(tx *storage.WriteTx, id string, limit int, shouldRemove func(*table.Row) bool) (int, error) {
	w := s.startWrite(tx, "DeleteRevisions", Any())
	w.setID(id)
	w.recordsRemovals = true
	key := rowKeyPrefix(id)
	var etags [][]byte
	for row, err := range s.revisions.AscendPrefix(tx, "", key) {
		if err == nil {
			err = checkLengths(revisionsTable, &row)
		}
		if err != nil {
			w.err = err
			return 0, w.finish()
		}
		if shouldRemove(&row) {
			// the row points into a page, which the first write invalidates
			etags = append(etags, bytes.Clone(row.Field(fieldEtag)))
		}
		if len(etags) == limit {
			break
		}
	}
	for _, etag := range etags {
		row, ok, err := s.revisions.Get(tx, append(bytes.Clone(key), etag...))
		if w.err = err; err == nil && ok {
			w.removeRevision(&row)
		}
		if w.err != nil {
			return 0, w.finish()
		}
	}
	w.putState()
	return len(etags), w.finish()
}

// IDsWithRevisions yields the lower-case IDs of the documents that have revisions, starting after
// the given ID. The sequence ends at the first error.
func (s *Store) IDsWithRevisions(tx storage.Tx, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		tree, ok := tx.Tree(revisionCountsTree)
		if !ok {
			return
		}
		c := tree.Cursor()
		for ok := c.Seek(append([]byte(after), 0)); ok; ok = c.Next() {
			if !yield(string(c.Key()), nil) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield("", err)
		}
	}
}
