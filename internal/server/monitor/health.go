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

// RunHealthReports gossips this node's health until ctx ends or a report cannot be published.
// Sampling can block on a stalled disk, so it runs in a second goroutine, and a stale sample is
// reported as a stall. While a replica on this node is catching up, each report is also pushed
// straight to the leader, whose observer promotes the replica.
func (s *Service) RunHealthReports(ctx context.Context) {
	var latest atomic.Pointer[healthSample]
	latest.Store(&healthSample{sampledAt: s.now(), record: gossip.Record{Started: s.startedAt.UTC(), Version: s.version}})
	var sampling sync.WaitGroup
	defer sampling.Wait()
	sampling.Go(func() {
		hs := healthSampler{service: s, lastSampledAt: s.now(), databases: map[string]databaseSample{}}
		hs.cpuTimes, _ = s.CPUTimes()
		for waitForNextReport(ctx, nil) {
			latest.Store(&healthSample{sampledAt: s.now(), record: hs.sample()})
		}
	})
	for running := true; running; running = waitForNextReport(ctx, s.reportNow) {
		hs := latest.Load()
		report := hs.record
		if age := s.now().Sub(hs.sampledAt); age > sampleAgeMax {
			report.Problems = append(
				slices.Clip(report.Problems),
				gossip.Problem{
					Kind: gossip.SlowDisk, Hangs: true, Text: fmt.Sprintf("The disk has not responded for %v.", age.Round(time.Second)),
				},
			)
		} else if err := s.DiskProblem(); err != nil {
			report.Problems = append(slices.Clip(report.Problems), gossip.Problem{Kind: gossip.SlowDisk, Hangs: true, Text: err.Error()})
		}
		report.Unreached = s.partitionedNodes()
		report.CatchingUp = s.node.CatchUps()
		report.Alerts = s.node.AlertReport()
		if err := s.cluster.PublishStatus(report); err != nil {
			s.log.Error("failed to publish the health report of this node", "err", err)
			return
		}
		if len(report.CatchingUp) > 0 {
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
	sampledAt time.Time
	record    gossip.Record
}

// healthSampler measures the health of this node. It keeps the counters of the previous sample,
// from which it computes rates. Only the sampling goroutine uses it.
type healthSampler struct {
	service       *Service
	lastSampledAt time.Time // time of the previous sample
	// lastRequests and cpuTimes are the results of Node.Requests and Service.CPUTimes at the
	// previous sample.
	lastRequests uint64
	cpuTimes     CPUTimes
	databases    map[string]databaseSample // the databases that were open at the previous sample, by name
	slowOps      uint64                    // number of slow disk operations since the current problem began
	lastSlowOp   time.Time                 // when the last slow disk operation was noticed
}

// databaseSample is the last sample of an open database. Its etag and document count are read again
// only after a commit; its replication links are read for every sample.
type databaseSample struct {
	// statsTx is the last committed transaction at the time that the etag and the document count
	// were read.
	statsTx storage.TxID
	// slowIO is the database's count of slow disk operations at the last sample.
	slowIO uint64
	gossip.Database
}

// sample returns the current problems, load and databases of this node.
func (hs *healthSampler) sample() gossip.Record {
	s, now := hs.service, hs.service.now()
	report := gossip.Record{Started: s.startedAt.UTC(), Version: s.version}
	if err := s.cluster.LoopError(); err != nil {
		report.Problems = append(report.Problems, gossip.Problem{Kind: gossip.LogFailed, Text: err.Error()})
	}
	if err := s.cluster.ExclusionError(); err != nil {
		report.Problems = append(report.Problems, gossip.Problem{Kind: gossip.Excluded, Text: err.Error()})
	}
	hs.readDatabases(&report)
	report.Problems = append(report.Problems, s.problems.Problems()...)
	if hs.slowOps > 0 && now.Sub(hs.lastSlowOp) < slowIOReportPeriod {
		report.Problems = append(
			report.Problems,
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
		report.Problems = append(report.Problems, gossip.Problem{
			Kind: gossip.LowMemory, Text: fmt.Sprintf("%d MiB of memory are available.", status.AvailableBytes>>20),
		})
	}
	times, _ := s.CPUTimes()
	report.Load.CPU, report.Load.MachineCPU = times.UsageSince(hs.cpuTimes)
	requests := s.node.Requests()
	report.Load.RequestsPerSecond = float64(requests-hs.lastRequests) / max(now.Sub(hs.lastSampledAt), time.Millisecond).Seconds()
	report.Load.MemoryBytes, report.Load.AvailableBytes = memory.TakeReading(os.DirFS("/")).ResidentBytes, status.AvailableBytes
	hs.lastSampledAt, hs.cpuTimes, hs.lastRequests = now, times, requests
	return report
}

// readDatabases adds the databases of this node and their problems to report, sorted by database
// name.
func (hs *healthSampler) readDatabases(report *gossip.Record) {
	open := map[string]databaseSample{}
	report.Problems = append(report.Problems, hs.service.node.LoadFailures()...)
	for rep := range hs.service.replicas.All() {
		name := rep.Record.Name
		if p, ok := problemBlockingWrites(rep); ok {
			report.Problems = append(report.Problems, p)
		}
		d, err := hs.readDatabase(rep, report)
		if err != nil {
			continue // the database is closing, or has failed, which is reported as a problem already
		}
		open[name] = d
		report.Databases = append(report.Databases, d.Database)
	}
	hs.databases = open
	slices.SortFunc(report.Databases, func(a, b gossip.Database) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(report.Problems, func(a, b gossip.Problem) int { return cmp.Compare(a.Database, b.Database) })
}

// problemBlockingWrites returns the problem that keeps an open database from accepting writes, and
// reports whether there is one.
func problemBlockingWrites(rep *Replica) (gossip.Problem, bool) {
	err := rep.DB.Failed()
	if err == nil && rep.DB.LastRefusal() != nil {
		err = rep.DB.CheckWritable() // checks whether disk space is available again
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

// readDatabase returns the sample of an open database. It also adds the database's pending writes
// to the load in report, and its new slow disk operations to hs.slowOps.
func (hs *healthSampler) readDatabase(rep *Replica, report *gossip.Record) (sample databaseSample, err error) {
	stats := rep.DB.StorageStats()
	sample, known := hs.databases[rep.Record.Name]
	if known && stats.SlowIO > sample.slowIO {
		hs.slowOps, hs.lastSlowOp = hs.slowOps+stats.SlowIO-sample.slowIO, hs.service.now()
	}
	if !known || stats.Tx != sample.statsTx {
		dbStats, err := rep.DB.Stats()
		if err != nil {
			return sample, err
		}
		sample = databaseSample{
			statsTx: stats.Tx, Database: gossip.Database{
				Name: rep.Record.Name, Etag: dbStats.Documents.LastEtag, Documents: dbStats.Documents.Documents,
			},
		}
		if err := rep.Links.SampleBacklog(); err != nil {
			return sample, err
		}
	}
	sample.slowIO, sample.Links = stats.SlowIO, nil
	report.Load.PendingWrites += rep.DB.WritesQueued()
	for _, linkState := range rep.Links.States() {
		link := gossip.Link{
			To:     linkState.Tag,
			IsDown: !linkState.Connected,
			Items:  linkState.Lag.Items,
			Bytes:  linkState.Lag.Bytes,
			Lag:    linkState.Lag.Duration,
		}
		link.Relays = linkState.IsRelaying
		if linkState.Err != nil {
			link.Error = linkState.Err.Error()
		}
		sample.Links = append(sample.Links, link)
	}
	return sample, nil
}
