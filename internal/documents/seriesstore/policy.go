package seriesstore

import (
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

// Policy holds the rules for one call of ApplyPolicy.
type Policy struct {
	Config *timeseries.CollectionConfiguration
	Now    timeseries.Instant
	// RecordsRemovals enables the records that retention.go describes. Builds before cluster
	// version 10 cannot read them.
	RecordsRemovals  bool
	HasOtherReplicas bool
}

// replicatesRemovals reports whether removed entries must leave a tombstone for other replicas.
func (p Policy) replicatesRemovals() bool { return p.RecordsRemovals && p.HasOtherReplicas }

// PolicyResult describes what ApplyPolicy did.
type PolicyResult struct {
	Rollup      WriteResult // the change to the target series of the rollup
	Retention   WriteResult // the change to the series itself
	HasMoreWork bool        // work remains that did not fit into this transaction, so call ApplyPolicy again
}

// ApplyPolicy rolls up a series into the series of the next policy, if there is one, and then
// removes the entries that have exceeded their retention. It does a bounded amount of work. Entries
// are removed only after their rollup has been written. The record of a series without entries is
// dropped once nothing is left to roll up.
func (s *Store) ApplyPolicy(tx *storage.WriteTx, id SeriesID, p Policy) (PolicyResult, error) {
	seriesKey := seriesrow.AppendSeriesKey(nil, id.Document, id.Name)
	r, ok, err := s.loadRecord(tx, seriesKey)
	if err != nil || !ok {
		return PolicyResult{}, err
	}
	rule, applies := p.Config.Rule(id.Name)
	if !applies || r.Entries == 0 && rule.Target == "" {
		if r.Entries == 0 {
			err = s.dropRecords(tx, seriesKey)
		}
		return PolicyResult{}, err
	}
	var result PolicyResult
	if r.needsRollup(rule, p.Now) {
		if rule.LastExpired, err = loadLastExpired(tx, seriesKey); err != nil {
			return result, err
		}
		if result.Rollup, err = s.rollUp(tx, id, &r, rule, p); err != nil {
			return result, err
		}
		if err := s.putRecord(tx, seriesKey, &r); err != nil {
			return result, err
		}
		if result.HasMoreWork = r.needsRollup(rule, p.Now); result.HasMoreWork {
			return result, nil
		}
	}
	if r.Entries == 0 {
		if r.changedSinceRollup.empty() {
			err = s.dropRecords(tx, seriesKey)
		}
		return result, err
	}
	if cutoff := rule.Cutoff(p.Now); r.Start < cutoff {
		result.Retention, result.HasMoreWork, err = s.removeBefore(tx, &r, cutoff, p)
	}
	return result, err
}

// rollUp computes the rollup entries for the changed range of r's series, and shrinks
// r.changedSinceRollup by the part that it has completed. The result describes the net effect on
// the target series: a target that was deleted for a new rule and then written again counts as
// neither removed nor created.
func (s *Store) rollUp(tx *storage.WriteTx, id SeriesID, r *Record, rule timeseries.Rule, p Policy) (WriteResult, error) {
	pending := r.pendingRollup(rule)
	source := s.View(tx, id.Document, id.Name)
	target := SeriesID{Document: id.Document, Collection: r.Collection, Name: rule.Target}
	targetSpan := span{from: rule.Frame.Start(pending.from), to: min(pending.to, rule.Frame.Start(p.Now)-1)}
	var deletion WriteResult
	// The rule has changed. Delete the old rule's frames, which would otherwise remain between the
	// new ones.
	if r.ruleFingerprint != 0 && r.ruleFingerprint != rule.Fingerprint() {
		var err error
		if deletion, err = s.Delete(tx, target, rule.FirstCompleteFrame(p.Now), timeseries.InstantMax); err != nil {
			return WriteResult{}, err
		}
	}
	var rolled timeseries.RollupResult
	result, err := s.applyChange(tx, target, targetSpan, modeRollup, func(series *timeseries.Series) (timeseries.Change, error) {
		var err error
		rolled, err = rule.Run(source, series, pending.from, pending.to, p.Now)
		return rolled.Change, err
	})
	if err == nil && p.replicatesRemovals() && !result.Removed {
		err = s.addGapTombstones(tx, target, rolled.Deleted, max(s.writer.round, rolled.MaxRound))
	}
	result.Created, result.Removed = result.Created && !deletion.Removed, result.Removed || deletion.Removed && !result.Created
	r.ruleFingerprint, r.changedSinceRollup = rule.Fingerprint(), span{from: rolled.Next, to: pending.to}
	if r.changedSinceRollup.empty() {
		r.changedSinceRollup = emptySpan()
	}
	return result, err
}

// addGapTombstones stores a deleted range for each gap from which a rollup has deleted entries. The
// dead entries are not enough: they disappear with the last live entry of the series, perhaps
// before another replica has received them.
func (s *Store) addGapTombstones(tx *storage.WriteTx, id SeriesID, gaps []timeseries.Span, round uint32) error {
	seriesKey := seriesrow.AppendSeriesKey(nil, id.Document, id.Name)
	for _, gap := range gaps {
		tombstone := rangeTombstone{from: gap.From, to: gap.To, round: round}
		if err := s.addTombstone(tx, seriesKey, tombstone, s.stamp); err != nil {
			return err
		}
	}
	return nil
}
