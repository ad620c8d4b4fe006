package monitor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// RunHealthReports gossips this node's health until ctx ends or a report cannot be published.
// A report is a view of the latest metrics, so it never waits for the disk. While a replica on this
// node is catching up, each report is also pushed straight to the leader, whose observer promotes
// the replica.
func (s *Service) RunHealthReports(ctx context.Context) {
	for running := true; running; running = waitForNextReport(ctx, s.reportNow) {
		snapshot := s.Metrics().Latest()
		report := gossip.Record{
			PublishedAt: s.now().UTC(),
			Started:     s.startedAt.UTC(),
			Version:     s.version,
			Problems:    s.currentProblems(snapshot),
			Load:        reportedLoad(snapshot),
			Databases:   reportedDatabases(snapshot),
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

// waitForNextReport waits for reportInterval or for a signal on wake. It returns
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

// reportChangedProblems arranges for a report as soon as a snapshot shows that a problem has begun
// or ended, so that the observer does not wait for the next regular report.
func (s *Service) reportChangedProblems() {
	var previous []gossip.Problem
	s.sampler.AfterPublish(func(h *metrics.History, _ bool) {
		current := s.measuredProblems(h.Latest())
		for i := range current {
			current[i].Text = "" // it changes while the problem lasts
		}
		if !slices.Equal(current, previous) {
			s.ReportNow()
		}
		previous = current
	})
}

// currentProblems returns the problems of this node. Problems of the whole node come first, and the
// others are sorted by database.
func (s *Service) currentProblems(snapshot *metrics.Snapshot) (list []gossip.Problem) {
	if err := s.cluster.LoopError(); err != nil {
		list = append(list, gossip.Problem{Kind: gossip.LogFailed, Text: err.Error()})
	}
	if err := s.cluster.AbstentionError(); err != nil {
		list = append(list, gossip.Problem{Kind: gossip.Abstaining, Text: err.Error()})
	}
	if err := s.cluster.ExclusionError(); err != nil {
		list = append(list, gossip.Problem{Kind: gossip.Excluded, Text: err.Error()})
	}
	list = append(list, s.node.ReplicaProblems()...)
	list = append(list, s.measuredProblems(snapshot)...)
	if err := s.DiskProblem(); err != nil && !slices.ContainsFunc(list, func(p gossip.Problem) bool { return p.Hangs }) {
		list = append(list, gossip.Problem{Kind: gossip.SlowDisk, Hangs: true, Text: err.Error()})
	}
	slices.SortStableFunc(list, func(a, b gossip.Problem) int { return cmp.Compare(a.Database, b.Database) })
	return append(list, s.problems.Problems()...)
}

// measuredProblems returns the problems that follow from a snapshot. Unlike alerts, they begin
// without delay.
func (s *Service) measuredProblems(snapshot *metrics.Snapshot) (list []gossip.Problem) {
	for _, writable := range snapshot.Series[metrics.DatabaseWritable] {
		if writable.Value != 0 {
			continue
		}
		p := gossip.Problem{Kind: gossip.DatabaseFailed, Database: writable.Labels[0], Text: writable.Note}
		if full, _ := snapshot.Find(metrics.DatabaseDiskFull, writable.Labels); full.Value != 0 {
			p.Kind = gossip.DiskFull
		}
		list = append(list, p)
	}
	if n := snapshot.Sum(metrics.DiskSlowOperations); n > 0 {
		text := fmt.Sprintf("%.0f disk operations took longer than %v.", n, s.config.Storage.SlowIOThreshold)
		list = append(list, gossip.Problem{Kind: gossip.SlowDisk, Text: text})
	}
	if snapshot.Sum(metrics.MemoryLow) > 0 {
		text := fmt.Sprintf("%d MiB of memory are available.", int64(snapshot.Sum(metrics.MemoryAvailableBytes))>>20)
		list = append(list, gossip.Problem{Kind: gossip.LowMemory, Text: text})
	}
	if age := metrics.Duration(snapshot.Sum(metrics.HealthAgeSeconds)).Round(time.Second); age >= healthAgeMax {
		text := fmt.Sprintf("The disk has not responded for %v.", age)
		list = append(list, gossip.Problem{Kind: gossip.SlowDisk, Hangs: true, Text: text})
	}
	return list
}

func reportedLoad(snapshot *metrics.Snapshot) gossip.Load {
	cpu := func(part string) *float64 {
		if series, ok := snapshot.Find(metrics.CPUMachineRatio, metrics.Labels{part}); ok {
			return new(series.Value)
		}
		return nil
	}
	var diskFreeBytes *int64
	if series, ok := snapshot.Find(metrics.DiskFreeBytes, metrics.Labels{}); ok {
		diskFreeBytes = new(int64(series.Value))
	}
	return gossip.Load{
		DiskFreeBytes:     diskFreeBytes,
		CPU:               cpu("process"),
		MachineCPU:        cpu("machine"),
		MemoryBytes:       int64(snapshot.Sum(metrics.ProcessResidentBytes)),
		AvailableBytes:    int64(snapshot.Sum(metrics.MemoryAvailableBytes)),
		RequestsPerSecond: snapshot.Sum(metrics.RequestsPerSecond),
		PendingWrites:     int(snapshot.Sum(metrics.DatabaseWritesQueued)),
	}
}

// reportedDatabases returns the readable databases, sorted by name. databaseSource adds the metrics
// of a link together, so their series are parallel. The same holds for the etag and the documents.
func reportedDatabases(snapshot *metrics.Snapshot) (list []gossip.Database) {
	series := snapshot.Series
	links := map[string][]gossip.Link{}
	for i, connected := range series[metrics.ReplicationConnected] {
		name := connected.Labels[0]
		links[name] = append(links[name], gossip.Link{
			To:     connected.Labels[1],
			IsDown: connected.Value == 0,
			Error:  connected.Note,
			Items:  int64(series[metrics.ReplicationLagItems][i].Value),
			Bytes:  int64(series[metrics.ReplicationLagBytes][i].Value),
			Lag:    metrics.Duration(series[metrics.ReplicationLinkLagSeconds][i].Value),
			Relays: series[metrics.ReplicationRelaying][i].Value != 0,
		})
	}
	list = slices.Grow(list, len(series[metrics.DatabaseLastEtag]))
	for i, etag := range series[metrics.DatabaseLastEtag] {
		list = append(list, gossip.Database{
			Name:      etag.Labels[0],
			Etag:      int64(etag.Value),
			Documents: int64(series[metrics.DatabaseDocuments][i].Value),
			Links:     links[etag.Labels[0]],
		})
	}
	return list
}
