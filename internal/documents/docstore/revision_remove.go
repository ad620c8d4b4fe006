package docstore

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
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
// returns their number. If there is no policy at all, it removes all revisions, subject to
// opts.IncludeForced. A disabled policy still determines what is kept.
func (s *Store) EnforcePolicy(tx *storage.WriteTx, id string, opts EnforceOptions) (int, error) {
	collection, err := s.policyCollection(tx, id)
	if err != nil {
		return 0, err
	}
	policy := s.configuredPolicy(collection)
	if policy == nil {
		return s.removeUnconfiguredRevisions(tx, id, opts)
	}
	if !opts.includes(collection) {
		return 0, nil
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

// policyCollection returns the key of the collection whose policy limits a document's history,
// which can span several collections. That is the document's collection if it has a policy, and
// otherwise the collection of the newest revision.
func (s *Store) policyCollection(tx storage.Tx, id string) ([]byte, error) {
	row, found, err := s.documents.Get(tx, appendFolded(nil, id))
	if err == nil && (!found || s.configuredPolicy(row.Field(fieldCollectionKey)) == nil) {
		row, found, err = firstRow(s.historyRows(tx, id))
	}
	if err != nil || !found {
		return nil, err
	}
	return bytes.Clone(row.Field(fieldCollectionKey)), nil
}

// removeUnconfiguredRevisions removes a document's revisions in collections without a policy.
func (s *Store) removeUnconfiguredRevisions(tx *storage.WriteTx, id string, opts EnforceOptions) (int, error) {
	isRemovable := func(row *table.Row) bool {
		collection := row.Field(fieldCollectionKey)
		return s.configuredPolicy(collection) == nil && opts.includes(collection) &&
			(opts.IncludeForced || !docrow.HasAnyFlag(row.Field(fieldFlags), docrow.Forced))
	}
	kept := versionSet{} // the versions that no removal record may cover
	if s.needsRemovalRecords() {
		for row, err := range s.lastStoredRevisions(tx, id, math.MaxInt64) {
			if err != nil {
				return 0, err
			}
			if !isRemovable(&row) {
				kept.add(string(row.Field(fieldVector)))
			}
		}
	}
	return s.removeMatchingRevisions(tx, id, opts.Limit, func(row *table.Row) bool {
		return isRemovable(row) && !kept.contains(row)
	})
}

// versionSet is a set of versions; see changevector.Vector.Version. Like a removal record, it does
// not distinguish change vectors that differ only in how they reached this group.
type versionSet map[string]bool

// add adds the version of a change vector. It ignores a malformed vector, which no revision has.
func (set versionSet) add(vector string) {
	if v, err := changevector.Parse(vector); err == nil {
		set[v.Version().String()] = true
	}
}

func (set versionSet) contains(revision *table.Row) bool {
	if len(set) == 0 {
		return false
	}
	v, err := changevector.Parse(string(revision.Field(fieldVector)))
	return err == nil && set[v.Version().String()]
}

// RevisionFilter selects revisions of a document.
type RevisionFilter struct {
	From, To      time.Time // the range of last-modified times, both inclusive
	ChangeVectors []string  // if not nil, only revisions with one of these change vectors
}

// DeleteRevisions removes up to limit revisions of a document that match filter, and returns their
// number.
func (s *Store) DeleteRevisions(tx *storage.WriteTx, id string, filter RevisionFilter, limit int) (int, error) {
	// The revisions of a pair from another group have different vectors, but one record covers both.
	received := versionSet{}
	if filter.ChangeVectors != nil && s.needsRemovalRecords() {
		for ref, err := range s.RevisionRefs(tx, id, math.MaxInt64) {
			if err != nil {
				return 0, err
			}
			if changevector.IsReceived([]byte(ref.ChangeVector)) && slices.Contains(filter.ChangeVectors, ref.ChangeVector) {
				received.add(ref.ChangeVector)
			}
		}
	}
	return s.removeMatchingRevisions(tx, id, limit, func(row *table.Row) bool {
		at := ticksToTime(int64(binary.BigEndian.Uint64(row.Field(fieldTime))))
		if at.Before(filter.From) || at.After(filter.To) {
			return false
		}
		return filter.ChangeVectors == nil || slices.Contains(filter.ChangeVectors, string(row.Field(fieldVector))) ||
			received.contains(row)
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
