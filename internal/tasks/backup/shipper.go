package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Reasons for gaps, other than the start of a new timeline.
const (
	reasonLogDamaged   = "a log file in the target is damaged"
	reasonChainDamaged = "a file of a backup in the target is damaged or missing"
	reasonLogMissing   = "a log file is missing from the target"
	reasonJournalsGone = "the node could not keep its journals until they were shipped"
)

// shipper ships the log to one target. It works in steps, normally one every shipInterval. A step
// has three parts:
//
//   - If necessary, it connects: it lists the target to find where the target's log ends, and takes
//     a hold on the journals from there.
//   - It uploads the new commits and cluster data.
//   - From time to time it audits the target: it lists the target again, to check that no uploaded
//     file has disappeared.
//
// A shipper never waits for a backup: after a gap it continues from the newest commit, and the log
// becomes restorable again once a snapshot ends at or after that commit.
type shipper struct {
	runner *Runner
	dest   *destination

	shipMu ctxMutex // guards the fields below, up to auditedTx
	target objstore.Target
	writer *archive.LogWriter
	// pending is the log file that is packed but not known to be stored, or nil. It is retried
	// unchanged: an upload whose response was lost may have succeeded, and a file with more records
	// would get another name and duplicate it.
	pending *packedLog
	cluster clusterLog
	// records changes of compare-exchange values and identities; nil if the runner has no cluster
	changes    *values.Recorder
	clusterErr error        // the error that kept the current step from storing cluster data
	afterGap   bool         // the next log file follows a gap: no log file in the target ends at s.position
	admittedTx storage.TxID // see admitCommits
	syncedAt   time.Time    // when the replica of a strict database was last known to be current
	lastStep   time.Time
	lastAudit  time.Time // the next audit is due auditInterval after this time
	// auditedTx is s.position.Tx at the last audit. A listing may omit files that were only just
	// uploaded, but the files up to this commit are old enough that the next audit must find them.
	auditedTx storage.TxID

	// The fields below are guarded by Runner.mu. Changing them also requires shipMu, except in
	// dropHold, when damage is recorded, and when a backup completes.
	timeline *archive.Timeline
	// the hold on the journals that are not shipped yet; nil until the target has been listed
	hold            *storage.LogHold
	contiguousAfter storage.TxID // the target holds every commit in (contiguousAfter, position]
	// position is the commit after which shipping continues: the last one that was shipped or given
	// up as part of a gap.
	position          storage.LogPoint
	shippedUntil      time.Time // every commit made before this time has been shipped, or is in a gap
	logBytes          int64     // size of the log since the base backup
	snapshotRequested bool      // a snapshot is needed although the log is restorable
	// failure is set if the last step failed.
	failure *Failure

	clusterIndex        uint64       // archive.ClusterFile.Index of the last cluster data that this shipper stored
	auditRequested      bool         // damage was found, so an audit is due
	verifiedTx          storage.TxID // s.position.Tx when the last verification began
	damagedClusterFiles []string     // damaged files of cluster data for which a snapshot was already requested
}

// packedLog is a log file that is ready for upload.
type packedLog struct {
	archive.LogFile
	bytes []byte
	// last is the commit of the file's last record, whose transaction ID is LogFile.Last.
	last storage.LogPoint
}

func newShipper(r *Runner, d *destination) *shipper {
	s := &shipper{runner: r, dest: d, shipMu: newCtxMutex(), changes: r.recordChanges()}
	r.mu.Lock()
	defer r.mu.Unlock()
	d.shipper = s
	return s
}

// isConnected reports whether the shipper has listed the target and holds the journals for the
// current timeline. s may be nil. It requires Runner.mu, as do the next three methods.

func (s *shipper) isConnected() bool {
	return s != nil && s.hold != nil && s.timeline == s.runner.state.Timeline
}

// isRestorable reports whether the commit s.position can be restored: there is a base backup, and
// no gap between it and that commit.
func (s *shipper) isRestorable() bool {
	return s.dest.base != nil && s.dest.base.end.Tx >= s.contiguousAfter
}

// needsBackup reports whether the log needs a new base backup: it is not restorable, a snapshot was
// requested, it has grown too long to replay, or the object lock of its chain ends too soon.
func (s *shipper) needsBackup() bool {
	return !s.isRestorable() || s.snapshotRequested || s.logBytes > s.runner.tuning.replayBytesMax || !s.runner.lockSuffices(s.dest.base.keepUntil)
}

// updateSafePoint advances the safe point and closes an open gap, if the log is restorable. Call it
// after the position or the base backup has changed.
func (s *shipper) updateSafePoint() {
	if s.isConnected() && s.isRestorable() {
		s.dest.advanceSafePoint(s.dest.base.end, s.dest.base.time)
		s.dest.advanceSafePoint(s.position, s.shippedUntil)
		s.dest.state.closeGap(s.dest.base.time)
	}
}

// run ships the log until ctx is done.
func (s *shipper) run(ctx context.Context) {
	if s.changes != nil {
		defer s.changes.Close()
	}
	defer s.finish(ctx)
	for ctx.Err() == nil {
		if s.shipMu.lock(ctx) != nil {
			return
		}
		if s.isDue() {
			_ = s.step(ctx) // Status reports the error
		}
		s.shipMu.unlock()
		_ = retry.Sleep(ctx, pollInterval)
	}
}

// finish ships the last commits to a healthy target when the task stops. If the task stops for a
// compaction or a change of owner, its next Runner starts a new timeline and would never ship them.
func (s *shipper) finish(ctx context.Context) {
	s.runner.mu.Lock()
	healthy := s.isConnected() && s.failure == nil
	s.runner.mu.Unlock()
	if healthy {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalShipTimeout)
		defer cancel()
		_ = s.shipNow(ctx) // the error is ignored, because the hold retains any unshipped journals
	}
}

// isDue reports whether it is time for the next step. Commits are batched for shipInterval. Unless
// the last step failed, a step is due earlier if the shipper has yet to connect, or if enough
// commits for several log files are waiting.
func (s *shipper) isDue() bool {
	s.runner.mu.Lock()
	defer s.runner.mu.Unlock()
	return time.Since(s.lastStep) >= shipInterval || s.failure == nil && (!s.isConnected() || s.hold.HeldBytes() >= 4*logFileBytes)
}

// shipNow ships all commits made so far.
func (s *shipper) shipNow(ctx context.Context) error {
	if err := s.shipMu.lock(ctx); err != nil {
		return err
	}
	defer s.shipMu.unlock()
	return s.step(ctx)
}

// step calls ship and records the outcome in s.failure. The caller holds shipMu.
func (s *shipper) step(ctx context.Context) error {
	r := s.runner
	s.lastStep = time.Now()
	err := s.ship(ctx)
	if ctx.Err() != nil || isErrorType[*storage.ClosedError](err) {
		return err
	}
	r.mu.Lock()
	previous := s.failure
	s.failure = updateFailure(previous, err, r.opts.Now())
	r.mu.Unlock()
	if err != nil && previous == nil {
		r.opts.Logger.Warn("cannot ship the log to a backup target", "target", s.dest.Location(), "err", err)
		r.saveState()
	} else if err == nil && previous != nil {
		r.opts.Logger.Info("log shipping to a backup target resumed", "target", s.dest.Location())
	}
	return err
}

// ship does the work of one step: it connects if necessary, sends new commits, and audits the
// target if that is due.
//
// If a problem with a file has set s.auditRequested, the audit is due at once. That audit must find
// the log at least up to s.verifiedTx, so that it also notices a log file that the last
// verification found missing. The next file of cluster data is then a full one and not a delta (see
// clusterLog), because the damaged file may be one on which the deltas build.
func (s *shipper) ship(ctx context.Context) error {
	hold, err := s.ensureConnected(ctx)
	if err != nil {
		return err
	}
	hold, refusal := s.admitCommits(ctx, hold)
	if refusal != nil && s.position.Tx >= s.admittedTx {
		return refusal
	}
	if err := cmp.Or(s.send(ctx, hold), refusal); err != nil {
		return err
	}
	s.runner.mu.Lock()
	if s.auditRequested {
		s.auditRequested, s.lastAudit, s.auditedTx, s.cluster.lastFullAt = false, time.Time{}, max(s.auditedTx, s.verifiedTx), time.Time{}
	}
	s.runner.mu.Unlock()
	if time.Since(s.lastAudit) < auditInterval {
		return nil
	}
	return s.audit(ctx, hold)
}

// send uploads new log records and cluster data.
func (s *shipper) send(ctx context.Context, hold *storage.LogHold) error {
	s.clusterErr = nil
	covered := s.cluster.coveredTx
	if err := s.sendRecords(ctx, hold); err != nil {
		if goneErr, ok := errors.AsType[*storage.LogGoneError](err); ok {
			s.dropHold(hold, goneErr)
		}
		return err
	}
	if s.cluster.coveredTx == covered { // the cluster data was not sent along with a log file
		if err := s.sendClusterData(ctx); err != nil {
			return err
		}
	}
	return s.clusterErr
}

// ensureConnected returns the shipper's hold on the journals, connecting first if necessary. It
// starts a new timeline if the target's history has diverged from the database's.
func (s *shipper) ensureConnected(ctx context.Context) (*storage.LogHold, error) {
	timeline := s.runner.currentTimeline()
	for {
		s.runner.mu.Lock()
		hold, ok := s.hold, s.isConnected()
		s.runner.mu.Unlock()
		if ok {
			return hold, nil
		}
		diverged, err := s.connect(ctx, timeline)
		if err = cmp.Or(err, s.runner.checkOpen()); err != nil {
			return nil, err
		}
		if diverged {
			s.runner.startTimeline(timeline, reasonRolledBack)
		}
		timeline = s.runner.currentTimeline()
	}
}

// connect finds the end of the target's log, and takes a hold on the database's journals from
// there. If those journals are gone, it continues from the end of the base backup if that is
// possible and not earlier, and otherwise from the last commit. If the target contains commits
// outside the database's history, connect reports the divergence and leaves the shipper
// unconnected.
func (s *shipper) connect(ctx context.Context, timeline *archive.Timeline) (diverged bool, err error) {
	r := s.runner
	listing, err := r.listTarget(ctx, s.dest, timeline)
	if err != nil {
		return false, err
	}
	if r.contradictsDatabase(listing) {
		return true, nil
	}
	intactEnd, hasLog, err := r.findLogEnd(ctx, s.dest, listing)
	if err != nil {
		return false, err
	}
	// Ignore a timeline file that the target has corrupted: the log can be restored without that
	// file, and the next backup tries to replace it.
	if err := timeline.Put(ctx, listing.target, r.config.Key, r.keepUntil(r.opts.Now())); err != nil && !isBadUpload(err) {
		return false, err
	}
	if err := s.checkLastClusterFile(ctx, listing); err != nil {
		return false, err
	}
	var points []storage.LogPoint // points from which the log could continue, best first
	if hasLog {
		points = append(points, intactEnd)
	}
	if head := listing.head(); head != nil && head.Documents.End.Tx >= listing.log.end {
		points = append(points, head.Documents.End)
	}
	hold, resumePoint, err := s.holdFirstAvailable(points, listing.log.end)
	if goneErr, ok := errors.AsType[*storage.LogGoneError](err); ok && goneErr.Diverged {
		return true, nil
	} else if err != nil {
		return false, err
	}
	s.target, s.pending, s.writer, s.lastAudit, s.auditedTx = listing.target, nil, nil, time.Now(), resumePoint.Tx
	s.afterGap = listing.log.end == 0 || resumePoint.Tx != listing.log.end
	s.cluster = resumeClusterLog(listing.catalog.Log(timeline.Name()))
	s.resumeAt(listing, hold, resumePoint, intactEnd)
	return false, nil
}

// holdFirstAvailable holds the journals from the first of the given points that is still available
// and not before minTx, or else from the last commit. If the journals after the last commit are
// gone before it can hold them, it tries once more with the newest commit. It returns the hold and
// the point at which it begins.
func (s *shipper) holdFirstAvailable(points []storage.LogPoint, minTx storage.TxID) (*storage.LogHold, storage.LogPoint, error) {
	for i := 0; ; i++ {
		point := s.runner.env.LastCommit()
		if i < len(points) {
			point = points[i]
		}
		hold, err := s.runner.env.HoldLog(s.dest.holdName, point)
		if goneErr, ok := errors.AsType[*storage.LogGoneError](err); ok && !goneErr.Diverged && i <= len(points) || err == nil && point.Tx < minTx {
			continue
		}
		return hold, point, err
	}
}

// resumeAt records that shipping continues after resumePoint. intactEnd is the last commit in the
// target's newest intact log file, or zero. It is before the end of the target's log
// (listing.log.end) if the last log file is damaged.
//
// If resumePoint is the end of the target's log, the log continues unbroken. If it is later than
// the end of that log or, without a log, than the end of the base backup, the commits in between
// are a gap. resumeAt records that gap, or else the last gap that the listing shows. It records no
// gap if the target has no base backup, or if a new timeline has begun since the listing.
func (s *shipper) resumeAt(listing *targetListing, hold *storage.LogHold, resumePoint, intactEnd storage.LogPoint) {
	s.runner.mu.Lock()
	defer s.runner.mu.Unlock()
	s.timeline = listing.timeline
	s.hold = hold
	s.position = resumePoint
	s.shippedUntil = resumePoint.Time
	s.logBytes = listing.log.bytes
	s.contiguousAfter = resumePoint.Tx
	if s.verifiedTx, s.clusterIndex = 0, 0; listing.timeline != s.runner.state.Timeline {
		return
	}
	gap := listing.log.gap
	switch head := listing.head(); {
	case resumePoint.Tx == listing.log.end:
		s.contiguousAfter = listing.log.after
	case listing.log.end > intactEnd.Tx: // the last log file is damaged, and listing.log.gap describes that gap
	case listing.log.end > 0:
		gap = &Gap{AfterTx: intactEnd.Tx, From: intactEnd.Time, Reason: reasonJournalsGone}
	case head != nil && resumePoint.Tx > head.Documents.End.Tx:
		gap = &Gap{AfterTx: head.Documents.End.Tx, From: head.Time, Reason: reasonJournalsGone}
	}
	if gap != nil && s.dest.base != nil {
		s.recordGap(*gap)
	}
	s.updateSafePoint()
}

// recordGap records a gap in the log, unless the same gap is already known. If the base backup ends
// before the gap does, the commits after the gap cannot be restored. The safe point then moves back
// to the last commit before the gap or to the end of the base backup, whichever is later. The
// caller holds Runner.mu.
func (s *shipper) recordGap(g Gap) {
	state, base := s.dest.state, s.dest.base
	if !s.isRestorable() && base != nil && state.Safe.Tx > g.AfterTx && state.Safe.Tx > base.end.Tx {
		state.Safe, state.SafeAt = base.end, base.time
		if g.AfterTx > base.end.Tx {
			state.Safe, state.SafeAt = storage.LogPoint{Tx: g.AfterTx}, g.From
		}
	}
	for _, known := range state.Gaps {
		if known.AfterTx == g.AfterTx && (known.To.IsZero() || s.isRestorable()) {
			return
		}
	}
	state.openGap(g)
	s.runner.opts.Logger.Warn("the continuous log has a gap, which the next backup closes", "target", s.dest.Location(),
		"from", g.From, "tx", g.AfterTx, "reason", g.Reason)
}

// dropHold records that the database has discarded the journals that the given hold was retaining.
// The shipper has no new hold until the target can be listed again.
func (s *shipper) dropHold(hold *storage.LogHold, goneErr *storage.LogGoneError) {
	s.runner.mu.Lock()
	alreadyDropped := s.hold != hold
	if !alreadyDropped {
		if s.isConnected() {
			s.recordGap(Gap{
				AfterTx: s.position.Tx, From: cmp.Or(maxTime(s.shippedUntil, s.dest.state.SafeAt), s.runner.created),
				Reason: fmt.Sprintf("%s: %s", reasonJournalsGone, goneErr.Reason),
			})
		}
		s.hold = nil
	}
	s.runner.mu.Unlock()
	if !alreadyDropped {
		s.runner.saveState()
	}
}

func maxTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// sendRecords uploads the pending log file and then all new records, and advances the safe point.
func (s *shipper) sendRecords(ctx context.Context, hold *storage.LogHold) error {
	if err := s.sendPendingLogFile(ctx, hold); err != nil {
		return err
	}
	now, started := s.runner.opts.Now(), time.Now()
	if s.runner.env.LastCommit().Tx == s.position.Tx {
		s.writer = nil // release the buffer while the database is idle
	} else if err := s.packAndSendRecords(ctx, hold); err != nil {
		if s.pending == nil {
			s.writer = nil // discard any records that the writer has buffered
		}
		return err
	}
	s.runner.mu.Lock()
	defer s.runner.mu.Unlock()
	if s.runner.opts.DB.IsStrict() {
		now = now.Add(-max(started.Sub(s.syncedAt), 0))
	}
	s.shippedUntil = now
	s.updateSafePoint()
	return nil
}

// packAndSendRecords packs the held records into log files, and uploads each file.
func (s *shipper) packAndSendRecords(ctx context.Context, hold *storage.LogHold) error {
	if s.writer == nil {
		s.writer = archive.NewLogWriter(s.runner.packing)
	}
	var last storage.LogPoint
	flush := func() error {
		f, b := s.writer.Finish()
		f.AfterGap, s.afterGap = s.afterGap, false
		f.Name = s.timeline.LogName(f)
		s.pending = &packedLog{LogFile: f, bytes: b, last: last}
		return s.sendPendingLogFile(ctx, hold)
	}
	for record, err := range hold.Records() {
		if err == nil && record.Tx > s.admittedTx {
			break
		}
		if err == nil {
			err = s.writer.Add(record)
		}
		if last = record.LogPoint; err == nil && s.writer.Bytes() >= s.runner.tuning.logFileBytes {
			err = flush()
		}
		if err != nil {
			return err
		}
	}
	if s.writer.Bytes() == 0 {
		return nil
	}
	return flush()
}

// sendPendingLogFile uploads the pending log file, if any, and advances the hold past its records.
// If the target corrupts the file, its records become a gap. After any other error, the file stays
// pending. (mutation.ShipUnconfirmed is a deliberate bug for mutation testing, which ignores that
// error.)
func (s *shipper) sendPendingLogFile(ctx context.Context, hold *storage.LogHold) error {
	r, pending := s.runner, s.pending
	if pending == nil {
		return nil
	}
	// Cluster data goes first, so that the target never contains the documents of a cluster-wide
	// transaction without its compare-exchange values. The opposite is harmless, because a restore
	// ignores values that are newer than the commit that it restores.
	if s.cluster.coveredTx < pending.Last {
		if err := s.sendClusterData(ctx); err != nil {
			return err
		}
	}
	err := s.dest.putBytes(ctx, s.target, pending.Object, pending.bytes, r.keepUntil(r.opts.Now()))
	badUpload := isBadUpload(err)
	if badUpload {
		r.recordDamage(s.dest, pending.Name)
		// Persist the damage before shipping continues. After a restart the shipper reads only the
		// last log file, so it would not discover again that an earlier one is damaged.
		err = r.writeState()
	}
	if err != nil && !mutation.Is(mutation.ShipUnconfirmed) {
		return err
	}
	r.mu.Lock()
	s.pending, s.position, s.shippedUntil, s.logBytes = nil, pending.last, maxTime(s.shippedUntil, pending.last.Time), s.logBytes+pending.Size
	if badUpload {
		s.contiguousAfter = pending.Last
		s.recordGap(Gap{AfterTx: pending.First - 1, From: pending.Earliest, Reason: reasonLogDamaged})
	}
	s.updateSafePoint()
	r.mu.Unlock()
	return hold.Advance(pending.last)
}
