package revision

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
)

// retention decides which revisions a policy removes, given the history from its oldest revision on.
type retention struct {
	remaining int64 // the number of revisions that may still be removed
	cutoff    int64 // a revision from this time on is kept, with all that follow it
}

func newRetention(p *docpolicy.Revisions, count int64, now time.Time) retention {
	if !p.HasLimits() {
		return retention{}
	}
	r := retention{remaining: count - 1, cutoff: math.MaxInt64} // The newest revision never expires.
	if p.Keep != nil {
		r.remaining = count - *p.Keep
	}
	if p.DeletesMax > 0 {
		r.remaining = min(r.remaining, p.DeletesMax)
	}
	if p.KeepAge > 0 {
		r.cutoff = docrow.TimeToTicks(now.Add(-p.KeepAge))
	}
	return r
}

// removes reports whether the next revision, which has the given time, is removed.
func (r *retention) removes(ticks int64) bool {
	if ticks >= r.cutoff {
		r.remaining = 0
	}
	r.remaining--
	return r.remaining >= 0
}

// A TrimPlan finds the revisions that retention removes, without writing. It can include revisions
// that are not stored yet, for a write that other replicas will apply.
type TrimPlan struct {
	store   *Store
	tx      storage.Tx
	prefix  []byte
	etags   []int64 // the stored revisions to remove, oldest first
	pending []pendingRevision
}

type pendingRevision struct {
	ticks int64
	drop  func()
}

// PlanTrim returns an empty plan for the history of a document.
func (s *Store) PlanTrim(tx storage.Tx, id string) *TrimPlan {
	return &TrimPlan{store: s, tx: tx, prefix: docrow.KeyPrefix(id)}
}

// Append adds a future revision with the given time. Apply calls drop if it would be removed.
func (t *TrimPlan) Append(ticks int64, drop func()) {
	t.pending = append(t.pending, pendingRevision{ticks: ticks, drop: drop})
}

// Apply adds the revisions that p does not keep to the plan. p may be nil.
func (t *TrimPlan) Apply(p *docpolicy.Revisions) error {
	count, err := tally.Load(t.tx, countsTree, lowerID(t.prefix))
	skip := len(t.etags)
	r := newRetention(p, count+int64(len(t.pending)-skip), t.store.now())
	if err != nil || r.remaining <= 0 {
		return err
	}
	for row, err := range t.store.ordered(t.tx, t.prefix, oldestFirst) {
		if err != nil {
			return err
		}
		if skip--; skip < 0 && r.removes(docrow.Ticks(&row.Row)) {
			t.etags = append(t.etags, docrow.Etag(&row.Row))
		}
		if r.remaining <= 0 {
			return nil
		}
	}
	for len(t.pending) > 0 && r.removes(t.pending[0].ticks) {
		t.pending[0].drop()
		t.pending = t.pending[1:]
	}
	return nil
}

// Encode returns the argument for History.ApplyTrim.
func (t *TrimPlan) Encode() ([]byte, error) {
	if len(t.etags) == 0 {
		return nil, nil
	}
	covered, err := t.store.retentionScope(t.tx, t.prefix, t.etags)
	return appendScope(nil, &covered), err
}

// expired returns the etags of the revisions that p does not keep, oldest first.
func (h *History) expired(p *docpolicy.Revisions) ([]int64, error) {
	plan := TrimPlan{store: h.store, tx: h.tx, prefix: h.prefix}
	err := plan.Apply(p)
	return plan.etags, err
}

// retentionScope returns the scope that covers the given revisions, which are the oldest of a history.
func (s *Store) retentionScope(tx storage.Tx, prefix []byte, etags []int64) (covered scope, err error) {
	for _, etag := range etags {
		row, err := s.indexedRow(tx, prefix, etag)
		if err != nil {
			return covered, err
		}
		known := changevector.Merge(covered.known, vectorOf(&row).Version())
		if len(known) > changevector.EntriesMax {
			break // The next write removes the rest.
		}
		covered.known = known
		if covered.upTo, err = keyOfRow(tx, &row); err != nil {
			return covered, err
		}
	}
	return covered, nil
}

// Trim removes the oldest revisions that p does not keep. p may be nil.
func (h *History) Trim(p *docpolicy.Revisions) error {
	if !p.HasLimits() {
		return nil
	}
	etags, err := h.expired(p)
	if err != nil {
		return err
	}
	switch {
	case !h.cfg.HasOtherReplicas || mutation.Is(mutation.RetainInArrivalOrder):
		return h.remove(etags...)
	case !h.cfg.ReplicatesRetention:
		return h.removeIndependently(len(etags))
	}
	return h.removeOldest(etags)
}

// removeIndependently removes the n oldest revisions, as each other replica does on its own. Among equal
// keys it ignores the flag Conflicted, which replicas learn at different times; see appendEntry.
func (h *History) removeIndependently(n int) error {
	type candidate struct {
		entry
		tieBreaker uint64
	}
	var oldest []candidate
	for row, err := range h.store.ordered(h.tx, h.prefix, oldestFirst) {
		if err != nil {
			return err
		}
		if len(oldest) >= n && (n == 0 || row.key != oldest[n-1].key) {
			break
		}
		tieBreaker := uint64(typeOf(flagsOf(&row.Row)))<<32 | uint64(hashWrites(row.Field(docrow.FieldVector)))
		oldest = append(oldest, candidate{entry{key: row.key, etag: docrow.Etag(&row.Row)}, tieBreaker})
	}
	slices.SortFunc(oldest, func(a, b candidate) int {
		return cmp.Or(a.key.Compare(b.key), cmp.Compare(a.tieBreaker, b.tieBreaker))
	})
	for _, c := range oldest[:n] {
		if err := h.remove(c.etag); err != nil {
			return err
		}
	}
	return nil
}

// TrimIfIn calls Trim if the newest revision is in the given collection. Otherwise the document may
// have moved to a collection that keeps more, and only its revisions have arrived so far.
func (h *History) TrimIfIn(collectionKey []byte, p *docpolicy.Revisions) error {
	if newest, err := h.newestCollection(); err != nil || !bytes.Equal(newest, collectionKey) {
		return err
	}
	return h.Trim(p)
}

// removeOldest removes the given revisions, which are the oldest, and leaves a retention record.
func (h *History) removeOldest(etags []int64) error {
	covered, err := h.store.retentionScope(h.tx, h.prefix, etags)
	if err != nil || len(etags) == 0 {
		return err
	}
	return h.retire(&covered)
}

// retire removes the revisions in a retention scope, and records that if there were any.
func (h *History) retire(covered *scope) error {
	etags, _, err := h.coveredRevisions(covered)
	if err != nil || len(etags) == 0 {
		return err
	}
	if err := h.record(etags[0], covered); err != nil {
		return err
	}
	return h.remove(etags...)
}

// highestRetiredKey returns the highest key that a retention record covers, or the zero Key.
func (h *History) highestRetiredKey() (highest Key, err error) {
	_, err = h.store.findRecords(h.tx, retentionPrefix(h.prefix), func(covered *scope) bool {
		if covered.upTo.Compare(highest) > 0 {
			highest = covered.upTo
		}
		return false
	})
	return highest, err
}

// ApplyTrim removes the revisions of an encoded TrimPlan.
func (h *History) ApplyTrim(plan []byte) error {
	if len(plan) == 0 {
		return nil
	}
	covered, err := decodeScope(plan)
	if err != nil {
		return err
	}
	return h.retire(&covered)
}

// wouldKeep reports whether p would keep r in the history, as far as the oldest revision shows.
func (h *History) wouldKeep(r *Revision, p *docpolicy.Revisions) (bool, error) {
	oldest, found, err := first(h.store.ordered(h.tx, h.prefix, oldestFirst))
	if !found || oldest.key.compareTimes(r.Key) <= 0 {
		return true, err
	}
	count, err := tally.Load(h.tx, countsTree, lowerID(h.prefix))
	retention := newRetention(p, count+1, h.store.now())
	return !retention.removes(r.Ticks), err
}

// configuredCollection returns the collection key of the document, if it exists and the collection
// has a policy. That policy limits the whole history, which can span several collections. Otherwise
// the policy of newestCollection does.
func (h *History) configuredCollection() ([]byte, error) {
	row, found, err := h.store.documents.HeadRow(h.tx, lowerID(h.prefix))
	if !found || row.Kind() != docrow.DocumentKind || h.cfg.ConfiguredPolicy(row.Field(docrow.FieldCollectionKey)) == nil {
		return nil, err
	}
	return bytes.Clone(row.Field(docrow.FieldCollectionKey)), nil
}

// newestCollection returns the collection key of the newest revision, or nil if there is none.
func (h *History) newestCollection() ([]byte, error) {
	newest, found, err := first(h.store.ordered(h.tx, h.prefix, newestFirst))
	if !found {
		return nil, err
	}
	return bytes.Clone(newest.Field(docrow.FieldCollectionKey)), nil
}
