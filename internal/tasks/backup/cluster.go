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

func (r *Runner) source() clusterdata.Source {
	return clusterdata.Source{
		Cluster: r.o.Cluster, Database: r.o.DB.Name(), Keys: r.o.Keys, Encrypted: r.c.Key != nil, ClearText: r.c.AllowClearText,
	}
}

// databaseRecord returns the database's record in the cluster state. It returns false if the runner
// has no cluster, or the cluster has no such database.
func (r *Runner) record() (*state.Database, bool) {
	if r.o.Cluster == nil {
		return nil, false
	}
	return r.o.Cluster.State().Database(r.o.DB.Name())
}

// lastClusterTx returns the index of the last cluster-wide transaction that the database has
// applied. Every later state of the database includes it.
func (r *Runner) lastClusterTx() (uint64, error) {
	d, ok := r.record()
	if !ok {
		return 0, nil
	}
	index, err := r.o.DB.LastClusterTx(d.Topology.ClusterTransactionID)
	return uint64(index), err
}

// awaitClusterLog waits until this node has applied every cluster-wide transaction whose documents
// are already in the database. Replication can deliver the documents first, and captured cluster
// data would then lack the transaction's values. If no majority answers, the backup continues, and
// a restore reports what is missing.
func (r *Runner) awaitClusterLog(ctx context.Context) {
	if d, ok := r.record(); !ok || len(d.Topology.Nodes()) == 1 && len(d.Topology.Leaving) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, barrierTimeout)
	defer cancel()
	if err := r.o.Cluster.Barrier(ctx); err != nil {
		r.o.Logger.Debug("failed to wait for the cluster's log before reading cluster data", "err", err)
	}
}

// holdTransactions is Cluster.HoldTransactions for the runner's database.
func (r *Runner) holdTransactions() (release func()) {
	d, ok := r.record()
	if !ok {
		return func() {}
	}
	return r.o.Cluster.HoldTransactions(d.ID)
}

// recordChanges starts to record the changes of the database's values. It returns nil if the runner
// has no cluster.
func (r *Runner) recordChanges() *values.Recorder {
	d, ok := r.record()
	if !ok {
		return nil
	}
	return r.o.Cluster.RecordValues(d.ID, func() values.CommitPoint {
		return values.CommitPoint{Tx: r.env.LastCommit().Tx, Time: r.o.Now().UTC()}
	})
}

// hasClusterData reports whether the parent backup of up is known to contain the current cluster
// data.
func (r *Runner) hasClusterData(up *targetUpload) bool {
	if r.o.Cluster == nil {
		return true
	}
	r.mu.Lock()
	b := up.base
	r.mu.Unlock()
	if b == nil || b.id != up.parent.ID {
		return false
	}
	changed, err := clusterdata.Changed(r.source(), b.mark)
	return err == nil && !changed
}

// clusterCapture is the cluster data of one backup. It is nil if the Runner has no cluster.
type clusterCapture struct {
	spool  *spool
	stream archive.Stream
	mark   *clusterdata.Mark
}

// captureCluster writes the current cluster data to a spool. It returns nil if the runner has no
// cluster.
func (r *Runner) capture(ctx context.Context, lastClusterTx uint64) (_ *clusterCapture, err error) {
	if r.o.Cluster == nil {
		return nil, nil
	}
	r.awaitClusterLog(ctx)
	c := &clusterCapture{spool: &spool{runner: r}}
	w := archive.NewStreamWriter(c.spool, r.packing)
	if c.mark, err = clusterdata.Capture(r.source(), nil, lastClusterTx, w); err == nil {
		c.stream, err = w.Finish()
	}
	if err != nil {
		c.close()
		return nil, fmt.Errorf("read cluster data: %w", err)
	}
	return c, nil
}

// addTo adds the file to m and returns its description.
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

// clusterLog tracks the cluster data that is shipped along with the log to one target: a full file,
// followed by deltas.
type clusterLog struct {
	index   uint64            // log index of the last stored file
	mark    *clusterdata.Mark // nil if the next file must be a full one
	pending *packedCluster
	covered storage.TxID // the stored files have the values of all documents up to this commit

	// The time and size of the last full file, and the number and size of the deltas since.
	fullAt     time.Time
	fullBytes  int64
	deltas     int
	deltaBytes int64
}

// packedCluster is a file of cluster data that is ready for upload.
type packedCluster struct {
	archive.ClusterFile
	bytes []byte
	mark  *clusterdata.Mark
}

// resumeClusterLog returns a clusterLog that continues after the last file of cluster data in log,
// which may be nil.
func clusterLogOf(log *archive.LogFolder) (c clusterLog) {
	if log != nil && len(log.Cluster) > 0 {
		c.index = log.Cluster[len(log.Cluster)-1].Index
	}
	return c
}

// sendCluster stores the current cluster data. It returns an error only if the target failed, in
// which case the log must wait. Other problems do not hold up the log, and are left in
// s.clusterErr.
func (s *shipper) sendCluster(ctx context.Context) error {
	if s.r.o.Cluster == nil {
		return nil
	}
	last := s.r.env.LastCommit().Tx
	err := s.shipCluster(ctx) // retry a file whose upload failed earlier
	if err == nil {
		s.r.awaitClusterLog(ctx)
		s.clusterErr = s.packCluster()
		err = s.shipCluster(ctx)
	}
	if isBadUpload(err) {
		s.clusterErr = err
		return nil
	}
	if err == nil {
		s.cluster.covered = last
	}
	return err
}

// packCluster prepares the next file in s.cluster.pending, if the cluster data has changed.
func (s *shipper) packCluster() error {
	r, c := s.r, &s.cluster
	source := r.source()
	source.Changes = s.changes
	if changed, err := clusterdata.Changed(source, c.mark); err != nil || !changed {
		return err
	}
	since, now := c.mark, r.o.Now()
	if c.deltas >= deltasMax || c.deltaBytes > c.fullBytes || now.Sub(c.fullAt) > fullClusterDataEvery {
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
	if mark.Index() <= c.index { // the target received it before a restart
		if mark.Index() == c.index {
			c.mark = mark
		}
		return nil
	}
	f := archive.ClusterFile{Index: mark.Index(), Previous: c.index, Delta: since != nil, Tx: r.env.LastCommit().Tx, Time: r.o.Now()}
	f, b, err := s.timeline.PackCluster(f, data.Bytes(), r.packing)
	if err == nil {
		c.pending = &packedCluster{ClusterFile: f, bytes: b, mark: mark}
	}
	return err
}

// uploadPendingCluster uploads the pending file of cluster data, if there is one.
func (s *shipper) shipCluster(ctx context.Context) error {
	r, c := s.r, &s.cluster
	p := c.pending
	if p == nil {
		return nil
	}
	err := s.d.putBytes(ctx, s.target, p.Object, p.bytes, r.keepUntil(r.o.Now()))
	switch {
	case isBadUpload(err):
		r.recordDamage(s.d, p.Name)
		*c = clusterLog{index: p.Index}
		return err
	case err != nil:
		return err
	case p.Delta:
		c.index, c.mark, c.pending, c.deltas, c.deltaBytes = p.Index, p.mark, nil, c.deltas+1, c.deltaBytes+p.Size
	default:
		*c = clusterLog{index: p.Index, mark: p.mark, fullAt: p.Time, fullBytes: p.Size}
	}
	if s.changes != nil {
		s.changes.Discard(p.mark.ValuesIndex())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s.clusterIndex = p.Index
	return nil
}
