package replication

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// A destination outside the group may be rolled back, that is, restart with older files. It then
// lacks changes that it has acknowledged, and also its own writes that it has sent here. To detect
// this, each side reports its high-water mark: the last etag that its replica has written or
// received in each epoch. If a hello has a lower mark than an earlier message of the same replica,
// the destination's progress is reset.
//
// Marks also arrive with the batches that the destination sends over other links, and thus on other
// connections. Such a batch may have been sent after the hello and still arrive before it. If the
// batch's mark is higher than the hello's in the remote replica's current epoch, that therefore
// proves nothing. An epoch that has ended cannot grow, however, so if the batch's mark is higher in
// such an epoch, the remote replica has lost writes. The hello names the current epoch
// (hello.Writer) so that the two cases can be told apart.

// highWaterMark returns this replica's high-water mark, encoded as a change vector.
func (s *Set) highWaterMark(tx storage.Tx) (string, error) {
	known, err := s.opts.DB.Store().KnownVector(tx)
	return extractMark(known, s.opts.Tag, s.opts.DB.ID()).String(), err
}

// extractMark returns the entries of v that belong to the high-water mark of a replica: for each of
// its epochs, the entry for its own writes, and the entry for the changes that it has received from
// other groups.
func extractMark(v changevector.Vector, tag, replica string) changevector.Vector {
	return changevector.Merge(v.ReplicaEntries(tag, replica), v.ReplicaEntries(changevector.ReceivedTag, replica))
}

// parseRemoteMark parses a mark that the other side has reported. An invalid mark counts as empty.
func (x *exchange) parseRemoteMark(text string) changevector.Vector {
	v, _ := changevector.Parse(text)
	return extractMark(v, x.remoteHello.Tag, x.remoteHello.Replica)
}

// lostWritePredicate returns a function that reports whether a change vector includes a lost write:
// a write that the remote replica made, but no longer had when it sent its hello.
func (x *exchange) lostWritePredicate() func(changevector.Vector) bool {
	if x.remoteHello.Mark == nil || x.remoteHello.Writer == "" {
		return func(changevector.Vector) bool { return false }
	}
	mark := x.parseRemoteMark(*x.remoteHello.Mark).Version()
	isLost := func(e changevector.Entry) bool {
		hasEnded := e.DatabaseID != x.remoteHello.Writer && changevector.SameReplica(e.DatabaseID, x.remoteHello.Replica)
		return hasEnded && !mark.Includes(e)
	}
	return func(v changevector.Vector) bool { return slices.ContainsFunc(v.Version(), isLost) }
}

// detectRollbackLocked checks whether the hello of x shows that the destination p has lost changes.
// That is the case if the hello's mark does not cover the mark that the same replica has reported
// earlier (p.Marks), or if the marks from other links (p.Received) include a lost write. It then
// counts a rollback and resets the progress of p to the start of the feed.
//
// A new destination has no marks yet. If its replica has started an epoch, a rollback cannot be
// ruled out, so its first pass ignores the holders in change vectors.
func (e *externalState) detectRollbackLocked(x *exchange, p *peer) {
	if x.remoteHello.Mark == nil {
		return
	}
	if len(p.Streams) == 0 {
		if p.FirstPass == passNotNeeded && x.remoteHello.Writer != x.remoteHello.Replica {
			p.FirstPass = passPending
		}
		return
	}
	current, previous := x.parseRemoteMark(*x.remoteHello.Mark), x.parseRemoteMark(p.Marks)
	order := changevector.Compare(previous, current)
	if (order == changevector.Before || order == changevector.Equal) && !x.lostWritePredicate()(x.parseRemoteMark(p.Received)) {
		return
	}
	e.set.opts.Logger.Warn("external destination was rolled back: resending changes",
		"db", e.set.opts.DB.Name(), "destination", p.Database, "node", x.remoteHello.Tag)
	p.Rollbacks++
	p.Streams = []stream{{Paths: p.Streams[0].Paths, Began: p.Streams[0].Began}}
	p.Marks, p.Received = current.String(), ""
	p.storedEtag, p.isChanged = 0, true
}

// recordMark records a high-water mark that the other side has reported.
func (x *exchange) recordMark(text string) {
	if text == "" {
		return
	}
	mark := x.parseRemoteMark(text).String()
	x.updatePeer(func(p *peer) {
		if p.Rollbacks == x.rollbacks && mergeMarks(&p.Marks, mark) {
			p.isChanged = true
		}
	})
}

// recordBatchMark is like recordMark, for the mark of a received batch. It also records the mark
// for the other links that send to the same database. Those links normally do not send back the
// writes that came from that database, so they must notice if it loses them.
func (x *exchange) recordBatchMark(text string) {
	x.recordMark(text)
	mark := x.parseRemoteMark(text).String()
	state := &x.set.external
	state.mu.Lock()
	defer state.mu.Unlock()
	for _, p := range state.peers {
		if p != x.peer && p.DatabaseID == x.remoteHello.GroupID && len(p.Streams) > 0 && mergeMarks(&p.Received, mark) {
			p.isChanged = true
		}
	}
}

// reportGroupMark sends the last etags of all replicas of this group, if they have changed. If all
// of them are rolled back, the sender then notices it whichever replica it connects to next.
func (im *importer) reportGroupMark() error {
	replicas := im.set.replicaIDs()
	if im.remoteHello.Mark == nil || len(replicas) == 1 { // Older builds do not expect the message.
		return nil
	}
	var known changevector.Vector
	err := im.set.opts.DB.View(func(tx *storage.ReadTx) (err error) {
		known, err = im.set.opts.DB.Store().KnownVector(tx)
		return err
	})
	mark := slices.DeleteFunc(known, func(e changevector.Entry) bool {
		isOfReplica := func(id string) bool { return changevector.SameReplica(id, e.DatabaseID) }
		return e.Tag == changevector.ReceivedTag || !slices.ContainsFunc(replicas, isOfReplica)
	}).String()
	if err != nil || mark == "" || mark == im.groupMark {
		return err
	}
	im.groupMark = mark
	return im.sendJSON(ackKind, externalAck{GroupMark: mark})
}

// recordGroupMark records the result of the other side's reportGroupMark. Like the marks from other
// links, it may be newer than the hello of a later session, so it belongs in peer.Received.
func (x *exchange) recordGroupMark(text string) {
	x.updatePeer(func(p *peer) {
		if p.Rollbacks == x.rollbacks && len(p.Streams) > 0 && mergeMarks(&p.Received, text) {
			p.isChanged = true
		}
	})
}

// mergeMarks merges the marks in text into *marks, and reports whether any was new. It changes
// nothing if the result would have more than marksPerDestinationMax entries.
func mergeMarks(marks *string, text string) bool {
	current, _ := changevector.Parse(*marks)
	more, _ := changevector.Parse(text)
	merged := changevector.Merge(current, more)
	if len(merged) > marksPerDestinationMax || slices.Equal(merged, current) {
		return false
	}
	*marks = merged.String()
	return true
}

// beginResendIfRolledBack prepares the exporter for a destination that was or may have been rolled
// back, and has not caught up since. Up to the given etag, the reader then sends even the changes
// that list the destination as a holder, because the destination may have lost them. If the
// rollback is certain, the destination has documents, and tombstones that it needs again have been
// purged, MissedDeletes is set.
func (e *exporter) beginResendIfRolledBack(last int64) error {
	var isRolledBack, isFirstPass bool
	e.updatePeer(func(p *peer) {
		if last == 0 { // An empty database has nothing to send back.
			p.FirstPass = passComplete
		}
		isRolledBack = p.Resent < e.rollbacks
		isFirstPass = p.FirstPass == passPending
	})
	if isRolledBack || isFirstPass {
		e.reader.resendUpTo = last
	}
	if !isRolledBack {
		return nil
	}
	return e.set.opts.DB.View(func(tx *storage.ReadTx) error {
		purged, err := e.set.opts.DB.Store().PurgedEtag(tx)
		if purged > e.reader.readUpTo && !e.lastAck.IsEmpty {
			e.updatePeer(func(p *peer) { p.MissedDeletes, p.isChanged = true, true })
		}
		return err
	})
}

// recordSentExternally records the end position of a batch before it is sent to a database outside
// the group.
func (g *epochGuard) recordSentExternally(position int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sentExternally = max(g.sentExternally, position)
}

// furthestKey returns the key of the highest position in the remote replica's feed that this
// replica has stored, with any task.
func (x *exchange) furthestKey() string {
	return externalPrefix + digest(x.remoteHello.GroupID, x.remoteHello.Replica)
}

// readFurthest returns the position under furthestKey, or 0 if the remote replica has sent nothing.
func (x *exchange) readFurthest() (etag int64, err error) {
	db := x.set.opts.DB
	err = db.View(func(tx *storage.ReadTx) error {
		position, err := db.Store().ReplicaPosition(tx, x.furthestKey())
		etag = position.Own
		return err
	})
	return etag, err
}

// verifyExternal checks position, the furthest etag that a database outside the group has reached
// in this replica's feed, through any task.
//
// If the only replica of a group is rolled back to files from before its first external replication
// task was created, those files show no sign of a destination. Unless EpochOptions.MayBeRestored
// reveals the rollback, the replica continues its epoch, and reuses etags that the destination has
// received. At the next session in either direction, the destination reports a position that this
// process has not sent. The replica then forks (see fork.go) at the etag that its files had when
// they were opened, and verifyExternal returns errForked.
//
// The check applies only while the replica continues the epoch of its files, and a fork starts a
// new epoch. A destination that reports false positions can therefore cause only one fork while the
// database is open.
func (g *epochGuard) verifyExternal(ctx context.Context, position int64) error {
	opts := &g.set.opts
	if position == 0 || opts.Epochs == nil || g.isNew || len(g.set.linkedReplicas()) > 0 || !opts.Epochs.Allowed() {
		return nil
	}
	g.mu.Lock()
	continuesEpoch := g.decided && g.epochAfter == 0
	if continuesEpoch && position > max(g.etagAtOpen, g.sentExternally) {
		tag, id := opts.DB.Store().LastWriter()
		end := changevector.Entry{Tag: tag, Etag: g.etagAtOpen, DatabaseID: id}
		g.fork = &forkCommand{end: end, next: g.newEpochLocked()}
	}
	g.mu.Unlock()
	return g.runFork(ctx)
}

// endResendIfComplete records that the destination has caught up after a rollback, if the safe etag
// covers all changes that had to be resent.
func (e *exporter) endResendIfComplete(safe int64) {
	if e.reader.resendUpTo > 0 && safe >= e.reader.resendUpTo {
		e.reader.resendUpTo = 0
		e.updatePeer(func(p *peer) {
			p.Resent = max(p.Resent, e.rollbacks)
			p.FirstPass = passComplete
			p.isChanged = true
		})
	}
}

// needsEpoch reports whether external replication requires a new epoch, because an outside database
// may have writes of this replica that neither its files nor another replica can account for. That
// is the case if any link sends, or if the database receives from outside.
func (e *externalState) needsEpoch() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, l := range e.links {
		if l.Sends {
			return true
		}
	}
	// If the whole group was rolled back, only the external sources can detect it. They do so by
	// the high-water mark, so the replica must not reuse the etags of its last epoch.
	return e.hasReceived || len(e.peers) > 0
}
