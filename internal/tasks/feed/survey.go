package feed

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// This file computes cuts. A scan starts with the replica's known vector in one snapshot. For each
// pending row of the snapshot, it either lowers the vector until it no longer contains the row, or
// lists the row as an exception in cut.owed.
//
// The result is safe. Take any version that the cut contains and does not list as an exception. The
// replica knows all writes of that version, so it stores either the version itself or a newer one:
//   - If it stores the version itself, the row is not pending, so it was handled.
//   - If it stores a newer version, no consumer needs the old one, provided that the newer one is
//     not lost. That is why a cut is used only after a second replica has the snapshot's writes.
//
// The argument makes no assumption about the order in which writes arrived. The cost is one visit
// to each pending row, and only a small summary of those rows is kept in memory.

// lookahead summarizes the pending rows that the cursor has not read yet.
type ahead struct {
	upto       int64 // rows up to this etag were scanned
	parser     parser
	limiter    limiter
	stairs     []stairs
	stragglers []yielded
	departure  int64 // etag of the last row whose document left the collection
}

// watermarks holds the limits that unread rows put on one replica's entry in a cut. The limits are
// ascending, so the first remaining one is the minimum, as in a sliding-window minimum queue.
type stairs struct {
	replica changevector.Entry
	steps   []stair
}

// watermark is a limit that applies until the row with the etag until has been read.
type stair struct {
	limit, until int64
	rows         int
}

// add records the limit of a row. To save memory, later rows share a watermark, which keeps the cut
// slightly lower than necessary: n rows need about √n watermarks.
func (s *stairs) add(limit, etag int64) {
	n := len(s.steps)
	for n > 0 && s.steps[n-1].limit >= limit {
		n--
	}
	if n > 0 && n == len(s.steps) && s.steps[n-1].rows < n/4 {
		s.steps[n-1].until = etag
		s.steps[n-1].rows++
		return
	}
	s.steps = append(s.steps[:n], stair{limit: limit, until: etag, rows: 1})
}

func (a *ahead) add(etag int64, v version) {
	if v.departure {
		a.departure = etag
	}
	if v.local || v.departure {
		return
	}
	limit, gap := a.limiter.limit(v.vector)
	if gap > stragglerGap && len(a.stragglers) < stragglersMax {
		a.stragglers = append(a.stragglers, yielded{etag: etag, version: version{vector: slices.Clone(v.vector)}})
		return
	}
	i := slices.IndexFunc(a.stairs, func(s stairs) bool { return sameReplica(s.replica, limit) })
	if i < 0 {
		i, a.stairs = len(a.stairs), append(a.stairs, stairs{replica: limit})
	}
	a.stairs[i].add(limit.Etag, etag)
}

// discardUpTo discards the information about rows that have been read.
func (a *ahead) forget(upto int64) {
	a.upto = max(a.upto, upto)
	a.stragglers = slices.DeleteFunc(a.stragglers, func(r yielded) bool { return r.etag <= upto })
	for i := range a.stairs {
		for s := &a.stairs[i]; len(s.steps) > 0 && s.steps[0].until <= upto; {
			s.steps = s.steps[1:]
		}
	}
	a.stairs = slices.DeleteFunc(a.stairs, func(s stairs) bool { return len(s.steps) == 0 })
}

// cutConstraints collects what pending rows require of a cut: upper limits for its entries,
// versions to list as exceptions, and whether a departure is pending.
type waiting struct {
	limits     vector
	owed       []vector
	departures bool
}

func (w *waiting) limit(e changevector.Entry) {
	if slices.ContainsFunc(w.limits, func(l changevector.Entry) bool { return sameReplica(l, e) }) {
		lower(w.limits, e)
	} else {
		w.limits = append(w.limits, e)
	}
}

// openRowConstraints returns the constraints from the open rows, and the etag after which rows are
// unread.
func (c *Cursor) openRows() (w waiting, upto int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changed = false
	for i := range c.rows {
		switch r := &c.rows[i]; {
		case r.state != open || r.local:
		case r.departure:
			w.departures = true
		case r.far && len(w.owed) < stragglersMax:
			w.owed = append(w.owed, r.vector)
		default:
			w.limit(r.limit)
		}
	}
	c.ahead.limiter.top = changevector.Merge(c.ahead.limiter.top, c.limiter.top)
	return w, c.upto
}

// scan visits a bounded number of unread rows. If it reaches the last one, it adds a pending cut
// and returns true.
func (c *Cursor) survey() (ended bool, err error) {
	c.surveying.Lock()
	defer c.surveying.Unlock()
	// Must precede the snapshot, so that the snapshot has the write that superseded any dropped
	// row.
	w, upto := c.openRows()
	c.ahead.forget(upto)
	err = c.db.View(func(tx *storage.ReadTx) error {
		last, err := c.db.Store().LastEtag(tx)
		if err != nil {
			return err
		}
		if ended, err = c.lookAhead(tx, &w, upto, last); err != nil || !ended {
			return err
		}
		known, err := knownIn(tx, c.db.Store())
		if err != nil {
			return err
		}
		if ok, err := c.oweConflicts(tx, &w); err != nil || !ok {
			return err
		}
		writers, err := writersIn(tx, c.db.Store())
		if err == nil {
			c.offer(w.cut(known), known, writers, last)
		}
		return err
	})
	return ended, err
}

// scanUnread adds the constraints from the rows after upto to w. It returns false if it stopped
// after scanRowsMax rows.
func (c *Cursor) lookAhead(tx storage.Tx, w *waiting, upto, last int64) (bool, error) {
	a, store := &c.ahead, c.db.Store()
	if plain, err := isPlain(tx, store); err != nil || plain && !c.source.Revisions {
		tag, id := store.Owner()
		w.limit(changevector.Entry{Tag: tag, Etag: upto, DatabaseID: id})
		w.departures = w.departures || c.source.Deletes && upto < last
		return err == nil, err
	}
	if planted.Is(planted.ClaimKnown) {
		return true, nil
	}
	rows := 0
	for step, err := range c.source.steps(tx, store, a.upto) {
		if err != nil {
			return false, err
		}
		v, waits, err := c.taken.waits(c.source, step, &a.parser)
		if err != nil {
			return false, err
		}
		if a.upto = step.etag; waits {
			a.add(step.etag, v)
		}
		if rows++; rows == visitRows {
			return false, nil
		}
	}
	a.upto, w.departures = last, w.departures || a.departure > upto
	for _, s := range a.stairs {
		w.limit(changevector.Entry{Tag: s.replica.Tag, Etag: s.steps[0].limit, DatabaseID: s.replica.DatabaseID})
	}
	for _, r := range a.stragglers {
		w.owed = append(w.owed, r.vector)
	}
	return true, nil
}

// excludeConflicts adds an exception for each document in conflict. Such a document can get the
// merge of its versions' vectors without a new write, if another replica resolves the conflict.
// excludeConflicts returns false if there are too many conflicting versions.
func (c *Cursor) oweConflicts(tx storage.Tx, w *waiting) (bool, error) {
	if c.source.Revisions {
		return true, nil
	}
	seen := 0
	for versions, err := range c.db.Store().InConflict(tx, "") {
		if seen += len(versions); err != nil || seen > versionsMax {
			return false, err
		}
		var merged vector
		isHere := c.source.isAll()
		for i := range versions {
			v, err := changevector.Parse(versions[i].ChangeVector)
			if err != nil {
				return false, err
			}
			merged = changevector.Merge(merged, v.Local())
			isHere = isHere || c.source.names(versions[i].Collection)
		}
		if isHere && len(merged) > 0 {
			w.owed = append(w.owed, merged)
		}
	}
	return true, nil
}

// cut returns the largest cut within known that satisfies the constraints.
func (w *waiting) cut(known vector) cut {
	done := slices.Clone(known)
	for _, limit := range w.limits {
		done = done.Lower(limit)
	}
	owed := slices.DeleteFunc(w.owed, func(v vector) bool { return !docstore.Contains(done, v) || planted.Is(planted.ForgetOwed) })
	return cut{done: withoutZeros(done), owed: versionsOf(owed), departures: !w.departures}
}
