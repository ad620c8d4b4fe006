package seriesstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// IsDue reports whether ApplyPolicy would have work to do for r's series at time now.
func (r *Record) IsDue(c *timeseries.CollectionConfiguration, now timeseries.Instant) bool {
	rule, ok := c.Rule(r.Name)
	if !ok || r.Entries == 0 {
		return r.Entries == 0 && (rule.Target == "" || r.needsRollup(rule, now))
	}
	return r.needsRollup(rule, now) || r.Start < rule.Cutoff(now)
}

// needsRollup reports whether a frame that has ended by now has changed since it was rolled up.
func (r *Record) needsRollup(rule timeseries.Rule, now timeseries.Instant) bool {
	touched := r.pendingRollup(rule)
	return rule.Target != "" && !touched.empty() && touched.from < rule.Frame.Start(now)
}

// pendingRollup returns the time range that must be rolled up. That is the whole series if this
// rule has not been applied to it before.
func (r *Record) pendingRollup(rule timeseries.Rule) span {
	if r.fingerprint != rule.Fingerprint() {
		return span{from: r.Start, to: r.End}.union(r.touched)
	}
	return r.touched
}

// PolicyResult describes what ApplyPolicy did.
type PolicyResult struct {
	Rollup    WriteResult // the change to the target series of the rollup
	Retention WriteResult // the change to the series itself
	More      bool        // work remains that did not fit into this transaction, so call ApplyPolicy again
}

// ApplyPolicy rolls up a series into the series of the next policy, if config has one, and then
// removes the entries that have exceeded their retention. It does a bounded amount of work. Entries
// are removed only after their rollup has been written.
func (s *Store) ApplyPolicy(
	tx *storage.WriteTx, at SeriesID, c *timeseries.CollectionConfiguration, now timeseries.Instant,
) (PolicyResult, error) {
	seriesKey := seriesrow.AppendSeriesKey(nil, at.Document, at.Name)
	r, ok, err := s.anyRecord(tx, seriesKey)
	if err != nil || !ok {
		return PolicyResult{}, err
	}
	rule, applies := c.Rule(at.Name)
	if !applies || r.Entries == 0 && rule.Target == "" {
		if r.Entries == 0 {
			err = s.dropRecords(tx, seriesKey)
		}
		return PolicyResult{}, err
	}
	var done PolicyResult
	if r.needsRollup(rule, now) {
		if done.Rollup, err = s.rollUp(tx, at, &r, rule, now); err != nil {
			return done, err
		}
		if err := s.putRecord(tx, seriesKey, &r); err != nil {
			return done, err
		}
		if done.More = r.needsRollup(rule, now); done.More {
			return done, nil
		}
	}
	if r.Entries == 0 {
		if r.touched.empty() {
			err = s.dropRecords(tx, seriesKey)
		}
		return done, err
	}
	if cutoff := rule.Cutoff(now); r.Start < cutoff {
		done.Retention, done.More, err = s.removeBefore(tx, at, cutoff)
	}
	return done, err
}

// rollUp computes the rollup entries for the changed range of r's series, and shrinks r.touched by
// the part that it has completed.
func (s *Store) rollUp(tx *storage.WriteTx, at SeriesID, r *Record, rule timeseries.Rule, now timeseries.Instant) (WriteResult, error) {
	todo := r.pendingRollup(rule)
	from, next := s.View(tx, at.Document, at.Name), todo.from
	into := SeriesID{Document: at.Document, Collection: r.Collection, Name: rule.Target}
	touched := span{from: rule.Frame.Start(todo.from), to: min(todo.to, rule.Frame.Start(now)-1)}
	var old WriteResult
	// The rule has changed. Delete the old rule's frames, which would otherwise remain between the
	// new ones.
	if r.fingerprint != 0 && r.fingerprint != rule.Fingerprint() {
		var err error
		if old, err = s.Delete(tx, into, rule.FirstCompleteFrame(now), timeseries.InstantMax); err != nil {
			return WriteResult{}, err
		}
	}
	out, err := s.change(tx, into, touched, modeRollup, func(series *timeseries.Series) (timeseries.Change, error) {
		rolled, err := rule.Run(from, series, todo.from, todo.to, now)
		next = rolled.Next
		return rolled.Change, err
	})
	out.Created, out.Removed = out.Created && !old.Removed, out.Removed || old.Removed && !out.Created
	r.fingerprint, r.touched = rule.Fingerprint(), span{from: next, to: todo.to}
	if r.touched.empty() {
		r.touched = emptySpan()
	}
	return out, err
}

// removeBefore removes the entries before cutoff, or as many of them as fit into one transaction.
// It reports whether more remain.
func (s *Store) removeBefore(tx *storage.WriteTx, at SeriesID, cutoff timeseries.Instant) (WriteResult, bool, error) {
	end, err := s.View(tx, at.Document, at.Name).BatchEnd(cutoff, removeSegmentsMax)
	if err != nil {
		return WriteResult{}, false, err
	}
	out, err := s.change(tx, at, span{from: timeseries.InstantMin, to: end - 1}, modeRetention, func(series *timeseries.Series) (timeseries.Change, error) {
		change, err := series.Remove(timeseries.InstantMin, end-1)
		if err == nil && change.Segments > 0 {
			err = s.writer.putFirst()
		}
		return change, err
	})
	return out, end < cutoff, err
}

// rewriteFirst rewrites the first remaining segment. Removed segments leave no row, so its new etag
// is the only way for consumers of the change feed to notice the removal.
func (w *segmentWriter) putFirst() error {
	key, segment, err := w.After(timeseries.Key{At: timeseries.InstantMin - 1})
	if err != nil || segment == nil {
		return err
	}
	return w.Put(key, bytes.Clone(segment))
}
