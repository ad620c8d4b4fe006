package feed

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file computes cuts. A scan starts with the replica's known vector in one snapshot. For each
// pending row of the snapshot, it either lowers the vector until it no longer contains the row, or
// lists the row in cut.exceptions.
//
// The result is safe. Take any version that the cut contains and does not list as an exception. The
// replica knows all writes of that version, so it stores either the version itself or a newer one:
//
//   - If it stores the version itself, the row is not pending, so it was handled.
//   - If it stores a newer version, no consumer needs the old one, provided that the newer one is
//     not lost. That is why a cut is used only after a second replica has the snapshot's writes.
//
// The argument makes no assumption about the order in which writes arrived. The cost is one visit
// to each pending row, and only a small summary of those rows is kept in memory.

// lookahead summarizes the pending rows that the cursor has not read yet.
type lookahead struct {
	scannedUpTo   int64 // rows up to this etag were scanned
	parser        parser
	limiter       limiter
	watermarks    []replicaWatermarks
	stragglers    []trackedRow
	lastDeparture int64 // etag of the last row whose document left the collection
}

// replicaWatermarks holds the limits that unread rows put on one replica's entry in a cut. The
// limits are ascending, so the first remaining one is the minimum, as in a sliding-window minimum
// queue.
type replicaWatermarks struct {
	replica changevector.Entry
	marks   []watermark
}

// watermark is the lowest limit among rowCount unread rows. It applies until the cursor has read
// the row with untilEtag.
type watermark struct {
	limit, untilEtag int64
	rowCount         int
}

// add records the limit of the row with the given etag. The new limit outlasts all earlier ones, so
// it replaces every watermark that is not lower. Otherwise, to save memory, the row may share the
// last watermark, which keeps the cut slightly lower than necessary. The n-th watermark takes up to
// n/4 rows, so the number of watermarks grows with the square root of the number of rows.
func (w *replicaWatermarks) add(limit, etag int64) {
	n := len(w.marks)
	for n > 0 && w.marks[n-1].limit >= limit {
		n--
	}
	if n > 0 && n == len(w.marks) && w.marks[n-1].rowCount < n/4 {
		w.marks[n-1].untilEtag = etag
		w.marks[n-1].rowCount++
		return
	}
	w.marks = append(w.marks[:n], watermark{limit: limit, untilEtag: etag, rowCount: 1})
}

// add records what the unread pending row with the given etag requires of a cut: an exception if it
// is a straggler, and otherwise a limit. A local version needs neither, because no cut covers it. A
// departure only clears cut.coversDepartures.
func (l *lookahead) add(etag int64, v version) {
	if v.departure {
		l.lastDeparture = etag
	}
	if v.local || v.departure {
		return
	}
	limit, gap := l.limiter.limit(v.vector)
	if gap > stragglerGap && len(l.stragglers) < stragglersMax {
		l.stragglers = append(l.stragglers, trackedRow{etag: etag, vector: slices.Clone(v.vector)})
		return
	}
	i := slices.IndexFunc(l.watermarks, func(s replicaWatermarks) bool { return sameReplica(s.replica, limit) })
	if i < 0 {
		i, l.watermarks = len(l.watermarks), append(l.watermarks, replicaWatermarks{replica: limit})
	}
	l.watermarks[i].add(limit.Etag, etag)
}

// discardUpTo discards the information about rows that have been read.
func (l *lookahead) discardUpTo(readUpTo int64) {
	l.scannedUpTo = max(l.scannedUpTo, readUpTo)
	l.stragglers = slices.DeleteFunc(l.stragglers, func(r trackedRow) bool { return r.etag <= readUpTo })
	for i := range l.watermarks {
		for s := &l.watermarks[i]; len(s.marks) > 0 && s.marks[0].untilEtag <= readUpTo; {
			s.marks = s.marks[1:]
		}
	}
	l.watermarks = slices.DeleteFunc(l.watermarks, func(s replicaWatermarks) bool { return len(s.marks) == 0 })
}

// cutConstraints collects what pending rows require of a cut: upper limits for its entries,
// versions to list as exceptions, and whether a departure is pending.
type cutConstraints struct {
	limits              vector
	exceptions          []vector
	hasPendingDeparture bool
}

func (c *cutConstraints) addLimit(e changevector.Entry) {
	if slices.ContainsFunc(c.limits, func(l changevector.Entry) bool { return sameReplica(l, e) }) {
		lowerEntry(c.limits, e)
	} else {
		c.limits = append(c.limits, e)
	}
}

// openRowConstraints returns the constraints from the open rows, and the etag after which rows are
// unread. It begins a scan: it clears c.needsScan, and passes the vectors that Read has seen on to
// the lookahead's limiter. The caller must hold c.scanMu.
func (c *Cursor) openRowConstraints() (constraints cutConstraints, readUpTo int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.needsScan = false
	for i := range c.rows {
		switch r := &c.rows[i]; {
		case r.state != rowOpen || r.local:
		case r.departure:
			constraints.hasPendingDeparture = true
		case r.isStraggler && len(constraints.exceptions) < stragglersMax:
			constraints.exceptions = append(constraints.exceptions, r.vector)
		default:
			constraints.addLimit(r.limit)
		}
	}
	c.lookahead.limiter.merged = changevector.Merge(c.lookahead.limiter.merged, c.limiter.merged)
	return constraints, c.readUpTo
}

// scan visits a bounded number of unread rows. If it reaches the last one, it returns true and adds
// a pending cut, unless there are too many conflicts (see excludeConflicts).
func (c *Cursor) scan() (ended bool, err error) {
	c.scanMu.Lock()
	defer c.scanMu.Unlock()
	// Collect the open rows before taking the snapshot, so that the snapshot contains the
	// superseding write of every row dropped so far.
	constraints, readUpTo := c.openRowConstraints()
	c.lookahead.discardUpTo(readUpTo)
	err = c.db.View(func(tx *storage.ReadTx) error {
		last, err := c.db.Store().LastEtag(tx)
		if err != nil {
			return err
		}
		if ended, err = c.scanUnread(tx, &constraints, readUpTo, last); err != nil || !ended {
			return err
		}
		known, err := knownVector(tx, c.db.Store())
		if err != nil {
			return err
		}
		if ok, err := c.excludeConflicts(tx, &constraints); err != nil || !ok {
			return err
		}
		writers, err := trackedWriters(tx, c.db.Store())
		if err == nil {
			c.addPendingCut(constraints.buildCut(known), known, writers, last)
		}
		return err
	})
	return ended, err
}

// scanUnread collects the constraints from the rows after readUpTo. last is the last etag of the
// snapshot. It returns false if it stopped after scanRowsMax rows. If this replica is the only
// writer, the change vectors of documents follow the local etags, so a limit of readUpTo suffices
// and no row is read. That shortcut is not used for revisions.
func (c *Cursor) scanUnread(tx storage.Tx, constraints *cutConstraints, readUpTo, last int64) (bool, error) {
	unread, store := &c.lookahead, c.db.Store()
	if singleWriter, err := isSingleWriter(tx, store); err != nil || singleWriter && !c.source.Revisions {
		tag, id := store.LastWriter()
		constraints.addLimit(changevector.Entry{Tag: tag, Etag: readUpTo, DatabaseID: id})
		constraints.hasPendingDeparture = constraints.hasPendingDeparture || c.source.Deletes && readUpTo < last
		return err == nil, err
	}
	if mutation.Is(mutation.AdvancePastUnread) {
		return true, nil
	}
	rows := 0
	pins := storage.NewScanPins(tx)
	for step, err := range c.source.steps(tx, store, unread.scannedUpTo) {
		if err != nil {
			return false, err
		}
		v, pending, err := c.initial.isPending(c.source, step, &unread.parser)
		if err != nil {
			return false, err
		}
		if unread.scannedUpTo = step.etag; pending {
			unread.add(step.etag, v)
		}
		if rows++; rows == scanRowsMax || pins.Full() {
			return false, nil
		}
	}
	unread.scannedUpTo, constraints.hasPendingDeparture = last, constraints.hasPendingDeparture || unread.lastDeparture > readUpTo
	for _, s := range unread.watermarks {
		constraints.addLimit(changevector.Entry{Tag: s.replica.Tag, Etag: s.marks[0].limit, DatabaseID: s.replica.DatabaseID})
	}
	for _, r := range unread.stragglers {
		constraints.exceptions = append(constraints.exceptions, r.vector)
	}
	return true, nil
}

// excludeConflicts adds an exception for each document in conflict: the merge of the vectors of its
// conflicting versions. If another replica resolves the conflict, the resolved version gets that
// vector without a new write, so the cut could otherwise cover it although it was never delivered.
// excludeConflicts returns false if there are too many conflicting versions.
func (c *Cursor) excludeConflicts(tx storage.Tx, constraints *cutConstraints) (bool, error) {
	if c.source.Revisions {
		return true, nil
	}
	seen := 0
	for versions, err := range c.db.Store().DocumentsInConflict(tx, "") {
		if seen += len(versions); err != nil || seen > conflictVersionsMax {
			return false, err
		}
		var merged vector
		inSource := c.source.isAll()
		for i := range versions {
			v, err := changevector.Parse(versions[i].ChangeVector)
			if err != nil {
				return false, err
			}
			merged = changevector.Merge(merged, v.Local())
			inSource = inSource || c.source.hasCollection(versions[i].Collection)
		}
		if inSource && len(merged) > 0 {
			constraints.exceptions = append(constraints.exceptions, merged)
		}
	}
	return true, nil
}

// buildCut returns the largest cut within the known vector that satisfies the constraints.
func (c *cutConstraints) buildCut(known vector) cut {
	bound := slices.Clone(known)
	for _, limit := range c.limits {
		bound = bound.CapAt(limit)
	}
	exceptions := slices.DeleteFunc(c.exceptions, func(v vector) bool {
		return !changevector.ContainsLocalWrites(bound, v) || mutation.Is(mutation.OmitPending)
	})
	return cut{bound: withoutZeros(bound), exceptions: newVersionSet(exceptions), coversDepartures: !c.hasPendingDeparture}
}
