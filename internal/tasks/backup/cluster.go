package backup

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
)

func (r *Runner) clusterSource() clusterdata.Source {
	return clusterdata.Source{
		Cluster: r.opts.Cluster, Database: r.opts.DB.Name(), Keys: r.opts.Keys, Encrypted: r.config.Key != nil, ClearText: r.config.AllowClearText,
	}
}

// databaseRecord returns the database's record in the cluster state. It returns false if the runner
// has no cluster, or the cluster has no such database.
func (r *Runner) databaseRecord() (*state.Database, bool) {
	if r.opts.Cluster == nil {
		return nil, false
	}
	return r.opts.Cluster.State().Database(r.opts.DB.Name())
}

// lastClusterTx returns the Raft log index of the last cluster-wide transaction that the database
// has applied. A copy of the database that is taken afterwards contains the documents of that
// transaction and of all earlier ones, so the cluster data of the same backup can omit those
// transactions.
func (r *Runner) lastClusterTx() (uint64, error) {
	record, ok := r.databaseRecord()
	if !ok {
		return 0, nil
	}
	index, err := r.opts.DB.LastClusterTx(record.Topology.ClusterTransactionID)
	return uint64(index), err
}

// awaitRaftLog waits until this node has applied, from the Raft log, every cluster-wide transaction
// whose documents are already in the database. Replication can deliver the documents first, and
// captured cluster data would then lack the transaction's compare-exchange values. A database that
// has no other replica need not wait. If no majority responds, the backup continues, and a restore
// reports what is missing.
func (r *Runner) awaitRaftLog(ctx context.Context) {
	if record, ok := r.databaseRecord(); !ok || len(record.Topology.Nodes()) == 1 && len(record.Topology.Leaving) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, barrierTimeout)
	defer cancel()
	if err := r.opts.Cluster.Barrier(ctx); err != nil {
		r.opts.Logger.Debug("failed to wait for the cluster's log before reading cluster data", "err", err)
	}
}

// holdTransactions keeps the cluster from discarding the cluster-wide transactions that the
// database applies from now until release is called, so that a backup can still capture them; see
// cluster.Cluster.HoldTransactions. It does nothing if the database has no record in a cluster.
func (r *Runner) holdTransactions() (release func()) {
	record, ok := r.databaseRecord()
	if !ok {
		return func() {}
	}
	return r.opts.Cluster.HoldTransactions(record.ID)
}

// recordChanges starts to record the changes of the database's compare-exchange values and
// identities, each with the database's last commit at that time. It returns nil if the runner has
// no cluster, or the cluster has no such database.
func (r *Runner) recordChanges() *values.Recorder {
	record, ok := r.databaseRecord()
	if !ok {
		return nil
	}
	return r.opts.Cluster.RecordValueChanges(record.ID, func() values.CommitPoint {
		return values.CommitPoint{Tx: r.env.LastCommit().Tx, Time: r.opts.Now().UTC()}
	})
}

// parentHasCurrentClusterData reports whether the upload's parent backup is known to contain the
// current cluster data. That can be known only for a base backup that this Runner wrote.
func (r *Runner) parentHasCurrentClusterData(up *targetUpload) bool {
	if r.opts.Cluster == nil {
		return true
	}
	r.mu.Lock()
	base := up.base
	r.mu.Unlock()
	if base == nil || base.id != up.parent.ID {
		return false
	}
	changed, err := clusterdata.Changed(r.clusterSource(), base.mark)
	return err == nil && !changed
}

// clusterCapture is the cluster data of one backup: the database's record, compare-exchange values
// and identities. A *clusterCapture is nil if the Runner has no cluster.
type clusterCapture struct {
	spool  *spool
	stream archive.Stream
	mark   *clusterdata.Mark
}

// captureClusterData writes the current cluster data to a spool, without the cluster-wide
// transactions up to lastClusterTx. It returns nil if the runner has no cluster.
func (r *Runner) captureClusterData(ctx context.Context, lastClusterTx uint64) (_ *clusterCapture, err error) {
	if r.opts.Cluster == nil {
		return nil, nil
	}
	r.awaitRaftLog(ctx)
	c := &clusterCapture{spool: &spool{runner: r}}
	w := archive.NewStreamWriter(c.spool, r.packing)
	if c.mark, err = clusterdata.Capture(r.clusterSource(), nil, lastClusterTx, w); err == nil {
		c.stream, err = w.Finish()
	}
	if err != nil {
		c.close()
		return nil, fmt.Errorf("read cluster data: %w", err)
	}
	return c, nil
}

// addTo names the file of cluster data, adds it to m, and returns its description.
func (c *clusterCapture) addTo(m *archive.Manifest) archive.Object {
	c.stream.Name = m.ClusterName(c.stream)
	m.Cluster, m.ClusterIndex = &c.stream, c.mark.Index()
	return c.stream.Object
}

func (c *clusterCapture) markOrNil() *clusterdata.Mark {
	if c == nil {
		return nil
	}
	return c.mark
}

func (c *clusterCapture) close() {
	if c != nil {
		c.spool.close()
	}
}

// clusterLog tracks the files of cluster data that are shipped along with the continuous log to one
// target: a full file with all the data, followed by deltas, each with the changes since
// the previous file.
type clusterLog struct {
	index uint64 // Raft log index of the cluster state in the last stored file
	// summary of the last stored file, against which the next delta is computed; nil if the next
	// file must be a full one
	mark *clusterdata.Mark
	// pending is the file that is packed but not stored yet, or nil.
	pending   *packedClusterFile
	coveredTx storage.TxID // the stored files hold the values of all cluster-wide transactions up to this commit

	// The time and size of the last full file, and the number and size of the deltas since.
	lastFullAt time.Time
	fullBytes  int64
	deltas     int
	deltaBytes int64
}

// packedClusterFile is a file of cluster data that is ready for upload.
type packedClusterFile struct {
	archive.ClusterFile
	bytes []byte
	mark  *clusterdata.Mark
}

// resumeClusterLog returns a clusterLog that continues after the last file of cluster data in log,
// which may be nil.
func resumeClusterLog(log *archive.LogFolder) (c clusterLog) {
	if log != nil && len(log.Cluster) > 0 {
		c.index = log.Cluster[len(log.Cluster)-1].Index
	}
	return c
}

// checkLastClusterFile requests a snapshot if the newest restore point depends on a last file of
// cluster data that is damaged. The previous shipper may have stopped before it read that file back,
// or before the snapshot that it requested was complete.
func (s *shipper) checkLastClusterFile(ctx context.Context, listing *targetListing) error {
	log, head := listing.catalog.Log(listing.timeline.Name()), listing.head()
	if log == nil || head == nil || len(log.Cluster) == 0 {
		return nil
	}
	last := log.Cluster[len(log.Cluster)-1]
	if last.Index <= head.ClusterIndex {
		return nil
	}
	err := archive.Check(ctx, listing.target, last.Object)
	if !isErrorType[*archive.DamagedError](err) {
		return err
	}
	s.runner.mu.Lock()
	defer s.runner.mu.Unlock()
	s.snapshotRequested = true
	return nil
}

// sendClusterData stores the current cluster data in the target. It returns an error only if the
// target failed, in which case no further file of the continuous log may be shipped until a retry
// succeeds. Other problems do not delay the continuous log, and are left in s.clusterErr.
func (s *shipper) sendClusterData(ctx context.Context) error {
	if s.runner.opts.Cluster == nil {
		return nil
	}
	last := s.runner.env.LastCommit().Tx
	err := s.uploadPendingClusterData(ctx) // retry a file whose upload failed earlier
	if err == nil {
		s.runner.awaitRaftLog(ctx)
		s.clusterErr = s.packClusterData()
		err = s.uploadPendingClusterData(ctx)
	}
	if isBadUpload(err) {
		s.clusterErr = err
		return nil
	}
	if err == nil {
		s.cluster.coveredTx = last
	}
	return err
}

// packClusterData prepares the next file in s.cluster.pending, if the cluster data has changed. The
// file is a delta, unless the deltas since the last full file are too many or too large, or that
// file is too old.
func (s *shipper) packClusterData() error {
	r, log := s.runner, &s.cluster
	source := r.clusterSource()
	source.Changes = s.changes
	if changed, err := clusterdata.Changed(source, log.mark); err != nil || !changed {
		return err
	}
	since, now := log.mark, r.opts.Now()
	if log.deltas >= deltasMax || log.deltaBytes > log.fullBytes || now.Sub(log.lastFullAt) > fullClusterDataInterval {
		since = nil
	}
	lastClusterTx, err := r.lastClusterTx()
	if err != nil {
		return err
	}
	var data bytes.Buffer
	mark, err := clusterdata.Capture(source, since, lastClusterTx, &data)
	if err != nil {
		return fmt.Errorf("read cluster data: %w", err)
	}
	if mark.Index() <= log.index { // the target received this state, or a later one, before a restart
		if mark.Index() == log.index {
			log.mark = mark
		}
		return nil
	}
	f := archive.ClusterFile{Index: mark.Index(), Previous: log.index, Delta: since != nil, Tx: r.env.LastCommit().Tx, Time: r.opts.Now()}
	f, b, err := s.timeline.PackCluster(f, data.Bytes(), r.packing)
	if err == nil {
		log.pending = &packedClusterFile{ClusterFile: f, bytes: b, mark: mark}
	}
	return err
}

// uploadPendingClusterData uploads the pending file of cluster data, if there is one. If the target
// corrupts the file, no delta can build on it, so the next file will be a full one. After any other
// error, the file stays pending.
func (s *shipper) uploadPendingClusterData(ctx context.Context) error {
	r, log := s.runner, &s.cluster
	pending := log.pending
	if pending == nil {
		return nil
	}
	err := s.dest.putBytes(ctx, s.target, pending.Object, pending.bytes, r.keepUntil(r.opts.Now()))
	switch {
	case isBadUpload(err):
		r.recordDamage(s.dest, pending.Name)
		*log = clusterLog{index: pending.Index}
		return err
	case err != nil:
		return err
	case pending.Delta:
		log.index, log.mark, log.pending, log.deltas, log.deltaBytes = pending.Index, pending.mark, nil, log.deltas+1, log.deltaBytes+pending.Size
	default:
		*log = clusterLog{index: pending.Index, mark: pending.mark, lastFullAt: pending.Time, fullBytes: pending.Size}
	}
	if s.changes != nil {
		s.changes.Discard(pending.mark.ValuesIndex())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s.clusterIndex = pending.Index
	return nil
}
