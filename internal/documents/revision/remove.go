package revision

import (
	"bytes"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file removes revisions on request.

// RemoveOptions holds what all requests to remove revisions share.
type RemoveOptions struct {
	Limit int // the maximum number of revisions to remove
	// ForBackup leaves removal records even without peers, so that a logical backup sees them.
	ForBackup bool
}

// EnforceOptions controls what Enforce removes.
type EnforceOptions struct {
	IncludeForced bool // in a collection without a policy, also remove revisions that were created on request
	// Collections restricts the removal to these collections, case-insensitively. nil means all.
	Collections []string
}

func (o *EnforceOptions) includes(collectionKey []byte) bool {
	matches := func(name string) bool { return bytes.Equal(docrow.KeyPrefix(name), collectionKey) }
	return o.Collections == nil || slices.ContainsFunc(o.Collections, matches)
}

// remover carries out one request.
type remover struct {
	*History
	remaining  int
	isRecorded bool
}

func (s *Store) runRemover(tx *storage.WriteTx, id string, opts RemoveOptions, run func(*remover) error) (int, error) {
	r := remover{remaining: opts.Limit}
	err := s.documents.UpdateHistory(tx, id, func(h *History) error {
		r.History = h
		r.isRecorded = opts.ForBackup || h.cfg.HasPeers()
		return run(&r)
	})
	return opts.Limit - r.remaining, err
}

func (r *remover) removeAll(etags []int64) error {
	r.remaining -= len(etags)
	if !r.isRecorded || len(etags) == 0 {
		return r.remove(etags...)
	}
	// The limit must not split a pair, because one record covers both revisions.
	put, isPaired, err := r.pairedPut(etags[len(etags)-1])
	if err != nil {
		return err
	}
	if isPaired && !slices.Contains(etags, put) {
		etags = append(slices.Clip(etags), put)
	}
	return r.removeAndRecord(etags)
}

// pairedPut returns the etag of the put revision, if the given one is the delete revision of a pair.
func (r *remover) pairedPut(etag int64) (put int64, isPaired bool, err error) {
	row, err := r.store.indexedRow(r.tx, r.prefix, etag)
	if err != nil || !isDelete(&row) {
		return 0, false, err
	}
	partner, isPaired, err := r.store.findPartner(r.tx, &row)
	if !isPaired {
		return 0, false, err
	}
	return docrow.Etag(partner), true, nil
}

// removeMatching removes the oldest revisions that match, up to the limit.
func (r *remover) removeMatching(match func(*table.Row) (bool, error)) error {
	var etags []int64
	for row, err := range r.store.ordered(r.tx, r.prefix, oldestFirst) {
		if err != nil {
			return err
		}
		if len(etags) == r.remaining {
			break
		}
		isMatch, err := match(&row.Row)
		if err != nil {
			return err
		}
		if isMatch {
			etags = append(etags, docrow.Etag(&row.Row))
		}
	}
	return r.removeAll(etags)
}

// Purge removes the history of a deleted document.
func (h *History) Purge() error { return h.PurgeBefore(nil) }

// PurgeBefore is like Purge for a delete that this replica applies late. It keeps the revisions that
// descend from the given change vector, unless that is nil.
func (h *History) PurgeBefore(vector changevector.Vector) error {
	r := remover{History: h, remaining: math.MaxInt, isRecorded: h.cfg.HasPeers()}
	return r.removeMatching(func(row *table.Row) (bool, error) {
		return vector == nil || !changevector.IncludesWrites(vectorOf(row), vector), nil
	})
}

// Enforce removes the revisions of a document that its policy does not keep, and returns their number.
// A disabled policy still determines what is kept. If there is no policy, Enforce removes the revisions
// in collections without one, and applies the policy of the revision that is then the newest.
func (s *Store) Enforce(tx *storage.WriteTx, id string, enforce EnforceOptions, opts RemoveOptions) (int, error) {
	return s.runRemover(tx, id, opts, func(r *remover) error {
		collection, err := r.configuredCollection()
		if err == nil && collection == nil {
			collection, err = r.newestCollection()
		}
		if err == nil && r.cfg.ConfiguredPolicy(collection) == nil {
			if err := r.removeUnconfigured(&enforce); err != nil {
				return err
			}
			collection, err = r.newestCollection()
		}
		policy := r.cfg.ConfiguredPolicy(collection)
		if err != nil || policy == nil || r.remaining == 0 || !enforce.includes(collection) {
			return err
		}
		return r.removeExpired(*policy)
	})
}

func (r *remover) removeExpired(policy docpolicy.Revisions) error {
	// One more revision shows whether the policy or the limit ends this batch.
	policy.DeletesMax = int64(r.remaining) + 1
	etags, err := r.expired(&policy)
	if err != nil || len(etags) == 0 {
		return err
	}
	if len(etags) > r.remaining || !r.isRecorded {
		return r.removeAll(etags[:min(len(etags), r.remaining)])
	}
	last := len(etags) - 1
	if _, isPaired, err := r.pairedPut(etags[last]); err != nil {
		return err
	} else if !isPaired {
		return r.removeAll(etags)
	}
	// The policy keeps the put revision of this pair, which an explicit record would cover too.
	if err := r.removeAll(etags[:last]); err != nil || !r.cfg.ReplicatesRetention {
		return err
	}
	r.remaining--
	return r.removeOldest(etags[last:])
}

// removeUnconfigured removes the revisions in collections without a policy.
func (r *remover) removeUnconfigured(enforce *EnforceOptions) error {
	isRemovable := func(row *table.Row) bool {
		collection := row.Field(docrow.FieldCollectionKey)
		isProtected := !enforce.IncludeForced && flagsOf(row)&docrow.Forced != 0
		return r.cfg.ConfiguredPolicy(collection) == nil && enforce.includes(collection) && !isProtected
	}
	return r.removeMatching(func(row *table.Row) (bool, error) {
		if !isRemovable(row) {
			return false, nil
		}
		// One record covers both revisions of a pair. A sole replica needs no record, but must not
		// end up with another history.
		partner, isPaired, err := r.store.findPartner(r.tx, row)
		return !isPaired || isRemovable(partner), err
	})
}

// Filter selects revisions of a document.
type Filter struct {
	From, To      time.Time // the range of last-modified times, both inclusive
	ChangeVectors []string  // if not nil, only revisions with one of these change vectors
	KeepsForced   bool      // skip the revisions that were created on request
}

// Delete removes the revisions of a document that match filter, and returns their number.
func (s *Store) Delete(tx *storage.WriteTx, id string, filter Filter, opts RemoveOptions) (int, error) {
	selected := map[string]bool{}
	for _, text := range filter.ChangeVectors {
		for vector := range withAliases([]byte(text)) {
			selected[string(vector)] = true
		}
	}
	return s.runRemover(tx, id, opts, func(r *remover) error {
		return r.removeMatching(func(row *table.Row) (bool, error) {
			at := docrow.TicksToTime(docrow.Ticks(row))
			vector := row.Field(docrow.FieldVector)
			switch {
			case at.Before(filter.From) || at.After(filter.To):
				return false, nil
			case filter.KeepsForced && flagsOf(row)&docrow.Forced != 0:
				return false, nil
			case filter.ChangeVectors == nil || selected[string(vector)]:
				return true, nil
			case !r.isRecorded || !changevector.IsReceived(vector):
				return false, nil
			}
			// The revisions of a pair from another group have different vectors, but one record
			// covers both.
			partner, isPaired, err := s.findPartner(tx, row)
			return isPaired && selected[string(partner.Field(docrow.FieldVector))], err
		})
	})
}

// Keep calls keep for each of a document's revisions, and removes the revision if it returns false.
func (s *Store) Keep(tx *storage.WriteTx, id string, keep func(Ref) bool) error {
	_, err := s.runRemover(tx, id, RemoveOptions{Limit: math.MaxInt}, func(r *remover) error {
		return r.removeMatching(func(row *table.Row) (bool, error) { return !keep(refOf(row)), nil })
	})
	return err
}
