package monitor

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/samples"
	"github.com/rookerydb/rookery/internal/storage"
)

// Activity is a sample of a database's counters. Rates are differences between two samples.
type Activity struct {
	LastEtag  int64
	Indexed   int64 // documents that the indexes have mapped since the database was loaded
	DiskBytes int64
}

// Replica holds the recent samples of one open database.
type Replica struct {
	*replica.Replica
	onSample func(now time.Time, lastEtag int64)

	mu       sync.Mutex // guards activity
	activity samples.Window[Activity]
}

// NewReplica returns the service's state for a replica that was just opened. onSample is called
// after each sample, so that another service can take its own samples at the same moment.
func (s *Service) NewReplica(r *replica.Replica, onSample func(now time.Time, lastEtag int64)) *Replica {
	return &Replica{Replica: r, onSample: onSample}
}

// RunHistory samples the open databases until ctx ends.
func (s *Service) RunHistory(ctx context.Context) {
	ticker := time.NewTicker(samples.Interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		s.SampleHistory()
	}
}

// SampleHistory takes one sample of each open database.
func (s *Service) SampleHistory() {
	now := s.now()
	for r := range s.replicas.All() {
		r.sample(now)
	}
}

// sample adds one sample to the history. If the database has failed or is closing, the history gets
// a gap; the error is reported elsewhere.
func (r *Replica) sample(now time.Time) {
	a := Activity{Indexed: r.DB.Indexes().MappedCount()}
	err := r.DB.View(func(tx *storage.ReadTx) (err error) {
		a.LastEtag, err = r.DB.Store().Documents().LastEtag(tx)
		return err
	})
	if err != nil {
		return
	}
	a.DiskBytes = r.DB.DiskBytes()
	r.mu.Lock()
	r.activity.Add(now, a)
	r.mu.Unlock()
	r.onSample(now, a.LastEtag)
}

// ActivityHistory returns the samples of the last five minutes of a database on this node, oldest
// first. It is empty unless the database is open and RunHistory runs.
func (s *Service) ActivityHistory(database string) []samples.Sample[Activity] {
	d, ok := s.cluster.State().Database(database)
	if !ok {
		return nil
	}
	rep := s.replicas.Find(d.Name, d.ID)
	if rep == nil {
		return nil
	}
	rep.mu.Lock()
	defer rep.mu.Unlock()
	return rep.activity.Samples()
}
