package monitor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// stateSource measures whether each database of this node is up, and the state of its group. Unlike
// a databaseSource, it covers databases that failed to open, and never waits for the disk.
type stateSource struct {
	service *Service

	// The series are built again only if the cluster's state or a failure has changed.
	state    *state.State
	failures []databaseFailure
	series   metrics.Snapshot

	spare []databaseFailure // a buffer for the next read
}

// databaseFailure is the reason why a database is down. The text is empty if it is up.
type databaseFailure struct{ name, text string }

func (s *stateSource) read(out *metrics.Snapshot) {
	list := s.spare[:0]
	for _, p := range s.service.node.ReplicaProblems() {
		if p.Kind != gossip.DatabaseFailed {
			continue
		}
		list = append(list, databaseFailure{p.Database, p.Text})
	}
	for r := range s.service.replicas.All() {
		list = append(list, databaseFailure{r.Record.Name, errorText(r.DB.Failed())})
	}
	if st := s.service.cluster.State(); st != s.state || !slices.Equal(list, s.failures) {
		s.state = st
		s.series.Reset(out.At)
		addDatabaseStates(&s.series, st, list)
	}
	s.failures, s.spare = list, s.failures
	out.AddAll(&s.series)
}

func addDatabaseStates(out *metrics.Snapshot, st *state.State, list []databaseFailure) {
	failures := make(map[string]string, len(list))
	for _, f := range list {
		failures[f.name] = f.text
	}
	for _, name := range slices.Sorted(maps.Keys(failures)) {
		d, ok := st.Database(name)
		if !ok {
			continue
		}
		labels := metrics.Labels{name}
		out.Add(metrics.DatabaseUp, metrics.Series{
			Labels: labels, Value: metrics.Bool(failures[name] == ""), Note: failures[name],
		})
		out.Add(metrics.DatabaseMembers, metrics.Series{
			Labels: labels, Value: float64(len(d.Topology.Members)), Note: describeNonMembers(&d.Topology),
		})
		out.AddValue(metrics.DatabaseReplicationFactor, labels, float64(d.Topology.ReplicationFactor))
	}
}

func describeNonMembers(t *state.Topology) string {
	var list []string
	for _, tag := range t.Rehabs {
		list = append(list, tag+" is in rehab")
	}
	for _, tag := range t.Promotables {
		list = append(list, tag+" is catching up")
	}
	return strings.Join(list, ", ")
}

// databaseSource measures the documents, writes and replication of one open database.
type databaseSource struct {
	*replica.Replica
	labels metrics.Labels

	documents   *docstore.Stats // nil if they are unknown
	documentsTx storage.TxID    // the last commit before documents was read
	commits     *measure.Distribution
}

func openDatabaseSource(r *replica.Replica) sampler.ReadFunc {
	return (&databaseSource{Replica: r, labels: metrics.Labels{r.Record.Name}}).read
}

func (d *databaseSource) read(out *metrics.Snapshot) {
	err := d.DB.Failed()
	if err == nil && d.DB.LastRefusal() != nil {
		err = d.DB.CheckWritable() // checks whether disk space is available again
	}
	if _, closed := errors.AsType[*storage.ClosedError](err); closed {
		return
	}
	note := errorText(err)
	out.Add(metrics.DatabaseWritable, metrics.Series{Labels: d.labels, Value: metrics.Bool(err == nil), Note: note})
	out.Add(metrics.DatabaseDiskFull, metrics.Series{
		Labels: d.labels, Value: metrics.Bool(err != nil && storage.IsDiskFull(err)), Note: note,
	})
	stats := d.DB.StorageStats()
	d.readDocuments(out, stats.Tx)
	d.readFiles(out, &stats)
	d.readActivity(out)
	d.readLinks(out)
}

// readDocuments reads pages only if there was a commit since the previous call.
func (d *databaseSource) readDocuments(out *metrics.Snapshot, tx storage.TxID) {
	if d.documents == nil || tx != d.documentsTx {
		stats, err := d.DB.Stats()
		if err != nil || d.Links.SampleBacklog() != nil {
			return // the database is closing, or database_up reports that it has failed
		}
		d.documents, d.documentsTx = new(stats.Documents), tx
	}
	out.AddValue(metrics.DatabaseDocuments, d.labels, float64(d.documents.Documents))
	out.AddValue(metrics.DatabaseConflicts, d.labels, float64(d.documents.Conflicts))
	out.Add(metrics.DatabaseLastEtag, metrics.Series{
		Labels: d.labels, Value: float64(d.documents.LastEtag), Note: d.Record.ID,
	})
}

func (d *databaseSource) readFiles(out *metrics.Snapshot, stats *storage.Stats) {
	var indexBytes int64
	corruptReads, lastErr := d.DB.Env().CorruptReads()
	for _, x := range d.DB.Indexes().All() {
		name, _, env := x.Environment()
		if env == nil {
			continue
		}
		indexStats := env.Stats()
		indexBytes += indexStats.DataBytes + journalBytes(&indexStats)
		if n, err := env.CorruptReads(); n > 0 {
			corruptReads += n
			lastErr = cmp.Or(lastErr, fmt.Errorf("index %s: %w", name, err))
		}
	}
	name := d.Record.Name
	out.AddValue(metrics.DatabaseSizeBytes, metrics.Labels{name, "data"}, float64(stats.DataBytes))
	out.AddValue(metrics.DatabaseSizeBytes, metrics.Labels{name, "journals"}, float64(journalBytes(stats)))
	out.AddValue(metrics.DatabaseSizeBytes, metrics.Labels{name, "indexes"}, float64(indexBytes))
	out.Add(metrics.DatabaseChecksumFailuresTotal, metrics.Series{
		Labels: d.labels, Value: float64(corruptReads), Note: errorText(lastErr),
	})

	held := metrics.Series{Labels: d.labels}
	if holders := d.DB.SnapshotHolders(); len(holders) > 0 {
		held.Value = float64(holders[0].HeldBytes)
		held.Note = withhold.For(d.Record).Text(holders[0].Description)
	}
	out.Add(metrics.DatabaseHeldBackBytes, held)
}

func journalBytes(s *storage.Stats) int64 {
	return s.Journals.Bytes + s.Journals.NextBytes + s.Journals.SpareBytes
}

func (d *databaseSource) readActivity(out *metrics.Snapshot) {
	batches := d.DB.BatchTotals()
	if d.commits == nil || *d.commits != batches.Histogram {
		d.commits = new(batches.Histogram)
	}
	out.AddHistogram(metrics.DatabaseCommitDurationSeconds, d.labels, d.commits)
	out.AddValue(metrics.DatabaseWritesTotal, d.labels, float64(batches.Commands-batches.Refused))
	out.AddValue(metrics.DatabaseWritesQueued, d.labels, float64(d.DB.WritesQueued()))
	out.AddValue(metrics.DatabaseIndexedTotal, d.labels, float64(d.DB.Indexes().MappedCount()))

	queries, seconds := d.Queries.Totals()
	out.AddValue(metrics.DatabaseQueriesTotal, d.labels, float64(queries))
	out.AddValue(metrics.DatabaseQuerySecondsTotal, d.labels, seconds)

	stalls := d.DB.StallTotals()
	for _, cause := range slices.Sorted(maps.Keys(stalls)) {
		labels := metrics.Labels{d.Record.Name, string(cause)}
		out.AddValue(metrics.DatabaseStallSecondsTotal, labels, stalls[cause].Seconds())
	}
}

func (d *databaseSource) readLinks(out *metrics.Snapshot) {
	for _, link := range d.Links.States() {
		labels := metrics.Labels{d.Record.Name, link.Tag}
		out.Add(metrics.ReplicationConnected, metrics.Series{
			Labels: labels, Value: metrics.Bool(link.Connected), Note: withhold.For(d.Record).ErrorText(link.Err),
		})
		age := link.Lag.Duration
		// A link that has not tried to connect yet may not have loaded the position of its peer.
		if link.AcknowledgedEtag > 0 || link.Connected || link.Err != nil {
			age = d.Links.LagAge(link.AcknowledgedEtag, link.Lag)
		}
		out.AddValue(metrics.ReplicationLagSeconds, labels, age.Seconds())
		out.AddValue(metrics.ReplicationLinkLagSeconds, labels, link.Lag.Duration.Seconds())
		out.AddValue(metrics.ReplicationLagItems, labels, float64(link.Lag.Items))
		out.AddValue(metrics.ReplicationLagBytes, labels, float64(link.Lag.Bytes))
		out.AddValue(metrics.ReplicationRelaying, labels, metrics.Bool(link.IsRelaying))
		if !link.Standby { // a link that waits for the peer's mentor is not expected to advance
			out.AddValue(metrics.ReplicationPosition, labels, float64(link.AcknowledgedEtag))
		}
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
