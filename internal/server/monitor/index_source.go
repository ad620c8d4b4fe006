package monitor

import (
	"cmp"
	"maps"
	"time"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// indexSource measures the indexes of one open database.
type indexSource struct {
	*replica.Replica
	reads   uint64 // calls of read
	indexes map[*index.Index]*indexReading
}

// indexReading caches the measurements of an index that come from its pages.
type indexReading struct {
	lastRead uint64 // the value of indexSource.reads when the index was last listed

	valid                bool
	documentsTx, indexTx storage.TxID // the last commits before the fields below were read
	entries              int
	storedErrors         int
	staleSince           time.Time // when the index was first found stale; zero if it is not stale
	failures             int64     // the number of failures when lastError was read
	lastError            string
}

func openIndexSource(r *replica.Replica) sampler.ReadFunc {
	return (&indexSource{Replica: r, indexes: map[*index.Index]*indexReading{}}).read
}

func (s *indexSource) read(out *metrics.Snapshot) {
	s.reads++
	documentsTx := s.DB.StorageStats().Tx
	storedErrors := 0
	for _, x := range s.DB.Indexes().All() {
		reading := s.indexes[x.Index]
		if reading == nil {
			reading = new(indexReading)
			s.indexes[x.Index] = reading
		}
		reading.lastRead = s.reads
		reading.update(x, documentsTx, out.At)
		reading.addTo(out, s.Record.Name, x, withhold.For(s.Record))
		storedErrors += reading.storedErrors
	}
	out.AddValue(metrics.DatabaseStoredIndexErrors, metrics.Labels{s.Record.Name}, float64(storedErrors))
	maps.DeleteFunc(s.indexes, func(_ *index.Index, r *indexReading) bool { return r.lastRead != s.reads })
}

// update reads the statistics of x, unless it was up to date and there has been no commit since.
func (r *indexReading) update(x index.ListedIndex, documentsTx storage.TxID, now time.Time) {
	var indexTx storage.TxID
	if _, _, env := x.Environment(); env != nil {
		indexTx = env.Stats().Tx
	}
	if r.valid && r.staleSince.IsZero() && documentsTx == r.documentsTx && indexTx == r.indexTx {
		return
	}
	stats, err := x.Stats()
	r.valid = err == nil
	if err != nil {
		return
	}
	r.documentsTx, r.indexTx = documentsTx, indexTx
	r.entries, r.storedErrors = stats.Entries, stats.StoredFailures
	if !stats.Stale {
		r.staleSince = time.Time{}
	} else if r.staleSince.IsZero() {
		r.staleSince = now
	}
	if failures := stats.Failures + stats.ReduceFailures; failures != r.failures {
		if list, err := x.Failures(); err == nil && len(list) > 0 {
			r.failures, r.lastError = failures, list[len(list)-1].Error
		}
	}
}

func (r *indexReading) addTo(out *metrics.Snapshot, database string, x index.ListedIndex, policy withhold.Policy) {
	name, _, _ := x.Environment()
	labels := metrics.Labels{database, name}
	activity := x.Activity()
	state := string(activity.State)
	isHealthy := activity.State == index.StateNormal || activity.State == index.StateIdle
	if status := x.Status(); status == "Disabled" || isHealthy && status != "Running" {
		state = status
	}
	out.AddValue(metrics.IndexState, metrics.Labels{database, name, state}, 1)
	out.AddValue(metrics.IndexBusySecondsTotal, labels, activity.Busy.Seconds())
	out.AddValue(metrics.IndexPosition, labels, float64(activity.Committed))
	out.Add(metrics.IndexErrorsTotal, metrics.Series{
		Labels: labels, Value: float64(activity.Failures),
		Note: cmp.Or(policy.Text(r.lastError), policy.ErrorText(activity.Err)),
	})
	if !r.valid {
		return
	}
	// Under constant writes an index is always stale, but it lacks only the changes since it last
	// caught up. The lag of a stale index is never 0.
	var lag time.Duration
	if !r.staleSince.IsZero() {
		lag = max(time.Millisecond, min(out.At.Sub(r.staleSince), out.At.Sub(activity.CaughtUpAt)))
	}
	out.AddValue(metrics.IndexLagSeconds, labels, lag.Seconds())
	out.AddValue(metrics.IndexEntries, labels, float64(r.entries))
}
