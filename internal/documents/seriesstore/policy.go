package seriesstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// IsDue reports whether ApplyPolicy would have work to do for r's series at time now. The record of
// a series without entries is due if its deletion can be rolled up now, or if config does not roll
// up the series, so that the record can be dropped.
func (r *Record) IsDue(config *timeseries.CollectionConfiguration, now timeseries.Instant) bool {
	rule, ok := config.Rule(r.Name)
	if !ok || r.Entries == 0 {
		return r.Entries == 0 && (rule.Target == "" || r.needsRollup(rule, now))
	}
	return r.needsRollup(rule, now) || r.Start < rule.Cutoff(now)
}

// needsRollup reports whether the rule rolls up the series, and a completed time frame has changed
// since the last rollup. The frame containing the given time is not complete.
func (r *Record) needsRollup(rule timeseries.Rule, now timeseries.Instant) bool {
	pending := r.pendingRollup(rule)
	return rule.Target != "" && !pending.empty() && pending.from < rule.Frame.Start(now)
}

// pendingRollup returns the time range that must be rolled up. That is the whole series if this
// rule has not been applied to it before.
func (r *Record) pendingRollup(rule timeseries.Rule) span {
	if r.ruleFingerprint != rule.Fingerprint() {
		return span{from: r.Start, to: r.End}.union(r.changedSinceRollup)
	}
	return r.changedSinceRollup
}

// PolicyResult describes what ApplyPolicy did.
type PolicyResult struct {
	Rollup      WriteResult // the change to the target series of the rollup
	Retention   WriteResult // the change to the series itself
	HasMoreWork bool        // work remains that did not fit into this transaction, so call ApplyPolicy again
}

// ApplyPolicy rolls up a series into the series of the next policy, if config has one, and then
// removes the entries that have exceeded their retention. It does a bounded amount of work. Entries
// are removed only after their rollup has been written. The record of a series without entries is
// dropped once nothing is left to roll up.
func (s *Store) ApplyPolicy(
	tx *storage.WriteTx, id SeriesID, config *timeseries.CollectionConfiguration, now timeseries.Instant,
) (PolicyResult, error) {
	seriesKey := seriesrow.AppendSeriesKey(nil, id.Document, id.Name)
	r, ok, err := s.loadRecord(tx, seriesKey)
	if err != nil || !ok {
		return PolicyResult{}, err
	}
	rule, applies := config.Rule(id.Name)
	if !applies || r.Entries == 0 && rule.Target == "" {
		if r.Entries == 0 {
			err = s.dropRecords(tx, seriesKey)
		}
		return PolicyResult{}, err
	}
	var result PolicyResult
	if r.needsRollup(rule, now) {
		if result.Rollup, err = s.rollUp(tx, id, &r, rule, now); err != nil {
			return result, err
		}
		if err := s.putRecord(tx, seriesKey, &r); err != nil {
			return result, err
		}
		if result.HasMoreWork = r.needsRollup(rule, now); result.HasMoreWork {
			return result, nil
		}
	}
	if r.Entries == 0 {
		if r.changedSinceRollup.empty() {
			err = s.dropRecords(tx, seriesKey)
		}
		return result, err
	}
	if cutoff := rule.Cutoff(now); r.Start < cutoff {
		result.Retention, result.HasMoreWork, err = s.removeBefore(tx, id, cutoff)
	}
	return result, err
}

// rollUp computes the rollup entries for the changed range of r's series, and shrinks
// r.changedSinceRollup by the part that it has completed. The result describes the net effect on
// the target series: a target that was deleted for a new rule and then written again counts as
// neither removed nor created.
func (s *Store) rollUp(tx *storage.WriteTx, id SeriesID, r *Record, rule timeseries.Rule, now timeseries.Instant) (WriteResult, error) {
	pending := r.pendingRollup(rule)
	source, next := s.View(tx, id.Document, id.Name), pending.from
	target := SeriesID{Document: id.Document, Collection: r.Collection, Name: rule.Target}
	targetSpan := span{from: rule.Frame.Start(pending.from), to: min(pending.to, rule.Frame.Start(now)-1)}
	var deletion WriteResult
	// The rule has changed. Delete the old rule's frames, which would otherwise remain between the
	// new ones.
	if r.ruleFingerprint != 0 && r.ruleFingerprint != rule.Fingerprint() {
		var err error
		if deletion, err = s.Delete(tx, target, rule.FirstCompleteFrame(now), timeseries.InstantMax); err != nil {
			return WriteResult{}, err
		}
	}
	result, err := s.applyChange(tx, target, targetSpan, modeRollup, func(series *timeseries.Series) (timeseries.Change, error) {
		rolled, err := rule.Run(source, series, pending.from, pending.to, now)
		next = rolled.Next
		return rolled.Change, err
	})
	result.Created, result.Removed = result.Created && !deletion.Removed, result.Removed || deletion.Removed && !result.Created
	r.ruleFingerprint, r.changedSinceRollup = rule.Fingerprint(), span{from: next, to: pending.to}
	if r.changedSinceRollup.empty() {
		r.changedSinceRollup = emptySpan()
	}
	return result, err
}

// removeBefore removes the entries before cutoff, or as many of them as fit into one transaction.
// It reports whether more remain.
func (s *Store) removeBefore(tx *storage.WriteTx, id SeriesID, cutoff timeseries.Instant) (WriteResult, bool, error) {
	end, err := s.View(tx, id.Document, id.Name).BatchEnd(cutoff, removeSegmentsMax)
	if err != nil {
		return WriteResult{}, false, err
	}
	result, err := s.applyChange(tx, id, span{from: timeseries.InstantMin, to: end - 1}, modeRetention,
		func(series *timeseries.Series) (timeseries.Change, error) {
			change, err := series.Remove(timeseries.InstantMin, end-1)
			if err == nil && change.SegmentsChanged > 0 {
				err = s.writer.rewriteFirst()
			}
			return change, err
		})
	return result, end < cutoff, err
}

// rewriteFirst rewrites the first remaining segment. Removed segments leave no row, so its new etag
// is the only way for consumers of the change feed to notice the removal.
func (w *segmentWriter) rewriteFirst() error {
	key, segment, err := w.After(timeseries.Key{At: timeseries.InstantMin - 1})
	if err != nil || segment == nil {
		return err
	}
	return w.Put(key, bytes.Clone(segment))
}
