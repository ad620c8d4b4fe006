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
		return r.Entries == 0 && (rule.Target == "" || r.hasUnrolled(rule, now))
	}
	return r.hasUnrolled(rule, now) || r.Start < rule.Cutoff(now)
}

// needsRollup reports whether a frame that has ended by now has changed since it was rolled up.
func (r *Record) hasUnrolled(rule timeseries.Rule, now timeseries.Instant) bool {
	touched := r.unrolled(rule)
	return rule.Target != "" && !touched.empty() && touched.from < rule.Frame.Start(now)
}

// pendingRollup returns the time range that must be rolled up. That is the whole series if this
// rule has not been applied to it before.
func (r *Record) unrolled(rule timeseries.Rule) span {
	if r.mark != rule.Mark() {
		return span{from: r.Start, to: r.End}.and(r.touched)
	}
	return r.touched
}

// PolicyResult describes what ApplyPolicy did.
type Applied struct {
	Rolled  Outcome // the change to the target series of the rollup
	Removed Outcome // the change to the series itself
	More    bool    // work remains that did not fit into this transaction, so call ApplyPolicy again
}

// ApplyPolicy rolls up a series into the next one, if c says so, and then removes the entries that
// have exceeded their retention. It does a bounded amount of work. Entries are removed only after
// their rollup has been written.
func (s *Store) ApplyPolicy(tx *storage.WriteTx, at Place, c *timeseries.CollectionConfiguration, now timeseries.Instant) (Applied, error) {
	place := seriesrow.AppendPlace(nil, at.Document, at.Name)
	r, ok, err := s.anyRecord(tx, place)
	if err != nil || !ok {
		return Applied{}, err
	}
	rule, applies := c.Rule(at.Name)
	if !applies || r.Entries == 0 && rule.Target == "" {
		if r.Entries == 0 {
			err = s.dropRecords(tx, place)
		}
		return Applied{}, err
	}
	var done Applied
	if r.hasUnrolled(rule, now) {
		if done.Rolled, err = s.rollUp(tx, at, &r, rule, now); err != nil {
			return done, err
		}
		if err := s.putRecord(tx, place, &r); err != nil {
			return done, err
		}
		if done.More = r.hasUnrolled(rule, now); done.More {
			return done, nil
		}
	}
	if r.Entries == 0 {
		if r.touched.empty() {
			err = s.dropRecords(tx, place)
		}
		return done, err
	}
	if cutoff := rule.Cutoff(now); r.Start < cutoff {
		done.Removed, done.More, err = s.removeBefore(tx, at, cutoff)
	}
	return done, err
}

// rollUp computes the rollup entries for the changed range of r's series, and shrinks r.touched by
// the part that it has completed.
func (s *Store) rollUp(tx *storage.WriteTx, at Place, r *Record, rule timeseries.Rule, now timeseries.Instant) (Outcome, error) {
	todo := r.unrolled(rule)
	from, next := s.View(tx, at.Document, at.Name), todo.from
	into := Place{Document: at.Document, Collection: r.Collection, Name: rule.Target}
	touched := span{from: rule.Frame.Start(todo.from), to: min(todo.to, rule.Frame.Start(now)-1)}
	var old Outcome
	// the rule has changed, and the old rule's frames would remain between the new ones
	if r.mark != 0 && r.mark != rule.Mark() {
		var err error
		if old, err = s.Delete(tx, into, rule.Whole(now), timeseries.InstantMax); err != nil {
			return Outcome{}, err
		}
	}
	out, err := s.change(tx, into, touched, rolls, func(series *timeseries.Series) (timeseries.Change, error) {
		rolled, err := rule.Run(from, series, todo.from, todo.to, now)
		next = rolled.Next
		return rolled.Change, err
	})
	out.Came, out.Went = out.Came && !old.Went, out.Went || old.Went && !out.Came
	r.mark, r.touched = rule.Mark(), span{from: next, to: todo.to}
	if r.touched.empty() {
		r.touched = nowhere()
	}
	return out, err
}

// removeBefore removes the entries before cutoff, or as many of them as fit into one transaction.
// It reports whether more remain.
func (s *Store) removeBefore(tx *storage.WriteTx, at Place, cutoff timeseries.Instant) (Outcome, bool, error) {
	part, err := s.View(tx, at.Document, at.Name).Part(cutoff, removeSegmentsMax)
	if err != nil {
		return Outcome{}, false, err
	}
	out, err := s.change(tx, at, span{from: timeseries.InstantMin, to: part - 1}, ages, func(series *timeseries.Series) (timeseries.Change, error) {
		change, err := series.Remove(timeseries.InstantMin, part-1)
		if err == nil && change.Segments > 0 {
			err = s.writing.putFirst()
		}
		return change, err
	})
	return out, part < cutoff, err
}

// putFirst rewrites the first remaining segment. Removed segments leave no row, so its new etag is
// the only way for consumers of the change feed to notice the removal.
func (w *writer) putFirst() error {
	key, segment, err := w.After(timeseries.Key{At: timeseries.InstantMin - 1})
	if err != nil || segment == nil {
		return err
	}
	return w.Put(key, bytes.Clone(segment))
}
