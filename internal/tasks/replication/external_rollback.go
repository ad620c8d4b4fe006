package replication

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// A destination outside the group may come back with older files. It then lacks changes that it
// has acknowledged, and its own writes that it has sent here. To notice that, each side reports its
// high-water mark: the last etag that its replica has written or received in each epoch. A hello
// with a lower mark than an earlier message had restarts the destination's progress.

// highWaterMark returns the mark of this replica as text.
func (s *Set) highWaterMark(tx storage.Tx) (string, error) {
	known, err := s.o.DB.Store().Known(tx)
	return marksOf(known, s.o.Tag, s.o.DB.ID()).String(), err
}

// marksOf returns the entries of v that belong to the high-water mark of a replica.
func marksOf(v changevector.Vector, tag, replica string) changevector.Vector {
	return changevector.Merge(v.OfReplica(tag, replica), v.OfReplica(changevector.ReceivedTag, replica))
}

// theirMark parses a mark that the other side has reported. An invalid one counts as empty.
func (x *exchange) theirMark(text string) changevector.Vector {
	v, _ := changevector.Parse(text)
	return marksOf(v, x.theirs.Tag, x.theirs.Replica)
}

// detectRollbackLocked restarts the progress of p if the hello of x shows that p has lost changes.
func (o *outside) detectRollbackLocked(x *exchange, p *peer) {
	if x.theirs.Mark == nil || len(p.Streams) == 0 {
		return
	}
	now, before := x.theirMark(*x.theirs.Mark), x.theirMark(p.Marks)
	if order := changevector.Compare(before, now); order == changevector.Before || order == changevector.Equal {
		return
	}
	o.set.o.Logger.Warn("a database outside the group has lost changes that it had: sending them again",
		"db", o.set.o.DB.Name(), "destination", p.Database, "node", x.theirs.Tag)
	p.Rollbacks++
	p.Streams = []stream{{Paths: p.Streams[0].Paths, Began: p.Streams[0].Began}}
	p.Marks, p.stored, p.isChanged = now.String(), 0, true
}

// noteMark records a mark from a message of the other side.
func (x *exchange) noteMark(text string) {
	if text == "" {
		return
	}
	mark := x.theirMark(text).String()
	x.count(func(p *peer) {
		if p.Rollbacks == x.rollbacks && p.mergeMarks(mark) {
			p.isChanged = true
		}
	})
}

// mergeMarks adds marks to those of d, and reports whether any was new.
func (d *destination) mergeMarks(text string) bool {
	mine, _ := changevector.Parse(d.Marks)
	more, _ := changevector.Parse(text)
	merged := changevector.Merge(mine, more)
	if len(merged) > marksPerDestinationMax || slices.Equal(merged, mine) {
		return false
	}
	d.Marks = merged.String()
	return true
}

// beginResend makes the exporter send even the changes that name the destination as their holder,
// if the destination was rolled back and has not caught up since.
func (e *exporter) beginResend(last int64) error {
	var needed bool
	e.count(func(p *peer) { needed = p.Resent < e.rollbacks })
	if !needed {
		return nil
	}
	e.reader.resendUpto = last
	return e.set.o.DB.View(func(tx *storage.ReadTx) error {
		forgotten, err := e.set.o.DB.Store().Store.Forgotten(tx)
		if forgotten > e.reader.at && !e.heard.IsEmpty {
			e.count(func(p *peer) { p.MissedDeletes, p.isChanged = true, true })
		}
		return err
	})
}

// endResend records that the destination has caught up, once safe covers all that was to be resent.
func (e *exporter) endResend(safe int64) {
	if e.reader.resendUpto > 0 && safe >= e.reader.resendUpto {
		e.reader.resendUpto = 0
		e.count(func(p *peer) { p.Resent, p.isChanged = max(p.Resent, e.rollbacks), true })
	}
}

// needsEpoch reports whether a database outside the group may have changes of this replica that
// neither its files nor another replica can account for.
func (o *outside) needsEpoch(hasReplicas bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, l := range o.links {
		if l.Sends {
			return true
		}
	}
	// A source detects the rollback of a single replica by its mark, which must not be reused.
	return !hasReplicas && (o.hasReceived || len(o.peers) > 0)
}
