package monitor

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/storage"
)

// RunHealthReports gossips this node's health until ctx ends. Sampling can block on a stalled disk,
// so it runs in a second goroutine, and a stale sample is reported as a stall.
func (s *Service) RunHealthReports(ctx context.Context) {
	var latest atomic.Pointer[healthSample]
	latest.Store(&healthSample{at: s.now(), record: gossip.Record{Started: s.startedAt.UTC(), Version: s.version}})
	var sampling sync.WaitGroup
	defer sampling.Wait()
	sampling.Go(func() {
		hs := healthSampler{service: s, at: s.now(), databases: map[string]databaseSample{}}
		hs.cpuTimes, _ = s.CPUTimes()
		for waitForNextReport(ctx, nil) {
			latest.Store(&healthSample{at: s.now(), record: hs.sample()})
		}
	})
	for again := true; again; again = waitForNextReport(ctx, s.reportNow) {
		hs := latest.Load()
		r := hs.record
		if age := s.now().Sub(hs.at); age > sampleAgeMax {
			r.Problems = append(
				slices.Clip(r.Problems),
				gossip.Problem{
					Kind: gossip.SlowDisk, Hangs: true, Text: fmt.Sprintf("The disk has not responded for %v.", age.Round(time.Second)),
				},
			)
		} else if err := s.DiskProblem(); err != nil {
			r.Problems = append(slices.Clip(r.Problems), gossip.Problem{Kind: gossip.SlowDisk, Hangs: true, Text: err.Error()})
		}
		r.Unreached = s.partitionedNodes()
		r.CatchingUp = s.node.CatchUps()
		if err := s.cluster.PublishStatus(r); err != nil {
			s.log.Error("failed to publish the health report of this node", "err", err)
			return
		}
		if len(r.CatchingUp) > 0 {
			s.cluster.PushStatusToLeader()
		}
	}
}

// ReportNow makes RunHealthReports publish the next report at once. It never blocks.
func (s *Service) ReportNow() {
	select {
	case s.reportNow <- struct{}{}:
	default:
	}
}

// waitForNextReport waits for reportInterval or for a signal on wake, which may be nil. It returns
// false if ctx ends first.
func waitForNextReport(ctx context.Context, wake <-chan struct{}) bool {
	timer := time.NewTimer(reportInterval)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-wake:
		return true
	case <-ctx.Done():
		return false
	}
}

// healthSample is the health of this node at one point in time.
type healthSample struct {
	at     time.Time
	record gossip.Record
}

// healthSampler measures the health of this node. It keeps the counters of the previous sample,
// from which it computes rates. Only the sampling goroutine uses it.
type healthSampler struct {
	service    *Service
	at         time.Time // time of the previous sample
	requests   uint64
	cpuTimes   CPUTimes
	databases  map[string]databaseSample // the databases that were open at the previous sample, by name
	slowOps    uint64                    // number of slow disk operations since the current problem began
	lastSlowOp time.Time                 // when the last slow disk operation was noticed
}

// databaseSample caches the statistics of an open database. They are read again only after a
// commit.
type databaseSample struct {
	tx     storage.TxID
	slowIO uint64
	gossip.Database
}

// sample returns the current problems, load and databases of this node.
func (hs *healthSampler) sample() gossip.Record {
	s, now := hs.service, hs.service.now()
	r := gossip.Record{Started: s.startedAt.UTC(), Version: s.version}
	if err := s.cluster.Failed(); err != nil {
		r.Problems = append(r.Problems, gossip.Problem{Kind: gossip.LogFailed, Text: err.Error()})
	}
	if err := s.cluster.Excluded(); err != nil {
		r.Problems = append(r.Problems, gossip.Problem{Kind: gossip.Excluded, Text: err.Error()})
	}
	hs.readDatabases(&r)
	r.Problems = append(r.Problems, s.problems.Problems()...)
	if hs.slowOps > 0 && now.Sub(hs.lastSlowOp) < slowIOReportPeriod {
		r.Problems = append(
			r.Problems,
			gossip.Problem{
				Kind: gossip.SlowDisk, Text: fmt.Sprintf("%d disk operations took longer than %v.", hs.slowOps,
					s.config.Storage.SlowIOThreshold),
			},
		)
	} else {
		hs.slowOps = 0
	}
	status := s.memory.Status()
	if status.Severity != memory.Normal {
		r.Problems = append(r.Problems, gossip.Problem{
			Kind: gossip.LowMemory, Text: fmt.Sprintf("%d MiB of memory are available.", status.AvailableBytes>>20),
		})
	}
	times, _ := s.CPUTimes()
	r.Load.CPU, r.Load.MachineCPU = times.SharesSince(hs.cpuTimes)
	requests := s.node.Requests()
	r.Load.RequestsPerSecond = float64(requests-hs.requests) / max(now.Sub(hs.at), time.Millisecond).Seconds()
	r.Load.MemoryBytes, r.Load.AvailableBytes = memory.ReadNow(os.DirFS("/")).ResidentBytes, status.AvailableBytes
	hs.at, hs.cpuTimes, hs.requests = now, times, requests
	return r
}

// readDatabases adds the databases of this node and their problems to report, sorted by database
// name.
func (hs *healthSampler) readDatabases(r *gossip.Record) {
	open := map[string]databaseSample{}
	r.Problems = append(r.Problems, hs.service.node.LoadFailures()...)
	for rep := range hs.service.replicas.All() {
		name := rep.Record.Name
		if p, ok := writeProblem(rep); ok {
			r.Problems = append(r.Problems, p)
		}
		d, err := hs.readDatabase(rep, r)
		if err != nil {
			continue // the database is closing, or has failed, which is reported as a problem already
		}
		open[name] = d
		r.Databases = append(r.Databases, d.Database)
	}
	hs.databases = open
	slices.SortFunc(r.Databases, func(a, b gossip.Database) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(r.Problems, func(a, b gossip.Problem) int { return cmp.Compare(a.Database, b.Database) })
}

// writeProblem returns the problem that keeps an open database from accepting writes, and reports
// whether there is one.
func writeProblem(rep *Replica) (gossip.Problem, bool) {
	err := rep.DB.Failed()
	if err == nil && rep.DB.LastRefusal() != nil {
		err = rep.DB.CanWrite() // checks whether disk space is available again
	}
	if err == nil {
		return gossip.Problem{}, false
	}
	p := gossip.Problem{Kind: gossip.DatabaseFailed, Database: rep.Record.Name, Text: err.Error()}
	if storage.IsDiskFull(err) {
		p.Kind = gossip.DiskFull
	}
	return p, true
}

// readDatabase returns the sample of an open database, and adds its pending writes to the load in
// report.
func (hs *healthSampler) readDatabase(rep *Replica, r *gossip.Record) (d databaseSample, err error) {
	stats := rep.DB.StorageStats()
	d, known := hs.databases[rep.Record.Name]
	if known && stats.SlowIO > d.slowIO {
		hs.slowOps, hs.lastSlowOp = hs.slowOps+stats.SlowIO-d.slowIO, hs.service.now()
	}
	if !known || stats.Tx != d.tx {
		dbStats, err := rep.DB.Stats()
		if err != nil {
			return d, err
		}
		d = databaseSample{
			tx: stats.Tx, Database: gossip.Database{
				Name: rep.Record.Name, Etag: dbStats.Documents.LastEtag, Documents: dbStats.Documents.Documents,
			},
		}
		if err := rep.Links.Measure(); err != nil {
			return d, err
		}
	}
	d.slowIO, d.Links = stats.SlowIO, nil
	r.Load.PendingWrites += rep.DB.WritesQueued()
	for _, s := range rep.Links.States() {
		link := gossip.Link{To: s.Tag, IsDown: !s.Connected, Items: s.Behind.Items, Bytes: s.Behind.Bytes, Lag: s.Behind.Duration}
		link.Relays = s.Relays
		if s.Err != nil {
			link.Error = s.Err.Error()
		}
		d.Links = append(d.Links, link)
	}
	return d, nil
}
