package monitor

import (
	"maps"
	"path/filepath"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// readDiskSpace measures the file system of the data directory. It can hang with the disk.
func (s *Service) readDiskSpace(out *metrics.Snapshot) {
	if free, ok := vfs.FreeBytes(s.disk.fs, s.config.DataDir); ok {
		out.AddValue(metrics.DiskFreeBytes, metrics.Labels{}, float64(free))
	}
	if size, ok := vfs.CapacityBytes(s.disk.fs, s.config.DataDir); ok {
		out.AddValue(metrics.DiskSizeBytes, metrics.Labels{}, float64(size))
	}
}

// diskOps has the value of the label "op" for each exported kind of operation.
var diskOps = map[iometrics.Kind]string{
	iometrics.JournalWrite: "journal", iometrics.DataWrite: "data", iometrics.Sync: "sync",
}

// ioSource measures the disk operations of the Raft log, the databases and their indexes. It takes
// no lock that is held during I/O, so it works while the disk hangs.
type ioSource struct {
	service *Service
	totals  iometrics.Aggregate

	slowCounts map[*replica.Replica]uint64 // of each database, at the previous read
	slowOps    uint64                      // since the current problem began
	lastSlowOp time.Time
}

func (d *ioSource) read(out *metrics.Snapshot) {
	var oldest metrics.Series
	inspect := func(recorder *iometrics.Recorder, dir string) {
		d.totals.Include(recorder)
		for _, op := range recorder.Running() {
			if age := out.At.Sub(op.Start).Seconds(); op.Kind.IsSingleCall() && age > oldest.Value {
				oldest = metrics.Series{Value: age, Note: filepath.Join(dir, op.File)}
			}
		}
	}
	inspect(d.service.cluster.IO(), d.service.systemDir)
	for r := range d.service.replicas.All() {
		if r.Idle.Load() {
			continue
		}
		inspect(r.DB.Env().IO(), r.DB.Dir())
		for _, x := range r.DB.Indexes().All() {
			if _, dir, env := x.Environment(); env != nil {
				inspect(env.IO(), dir)
			}
		}
	}
	out.Add(metrics.DiskOldestWriteSeconds, oldest)
	out.AddValue(metrics.DiskSlowOperations, metrics.Labels{}, float64(d.countSlowOps(out.At)))

	for _, kind := range iometrics.Kinds() {
		durations, bytes := d.totals.Totals(kind)
		out.AddHistogram(metrics.DiskOperationSeconds, metrics.Labels{kind.String()}, &durations)
		out.AddValue(metrics.DiskOperationBytesTotal, metrics.Labels{kind.String()}, float64(bytes))
		if op, ok := diskOps[kind]; ok {
			out.AddHistogram(metrics.DiskDurationSeconds, metrics.Labels{op}, &durations)
			out.AddValue(metrics.DiskWrittenBytesTotal, metrics.Labels{op}, float64(bytes))
		}
	}
}

// countSlowOps returns the number of slow operations since the last slowIOReportPeriod without any.
// It ignores the operations that opened a database.
func (d *ioSource) countSlowOps(now time.Time) uint64 {
	if d.slowCounts == nil {
		d.slowCounts = map[*replica.Replica]uint64{}
	}
	open := 0
	for r := range d.service.replicas.All() {
		open++
		previous, known := d.slowCounts[r]
		if known && r.Idle.Load() {
			continue
		}
		count := r.DB.Env().IO().SlowCount()
		d.slowCounts[r] = count
		if known && count > previous {
			d.slowOps += count - previous
			d.lastSlowOp = now
		}
	}
	if len(d.slowCounts) > open {
		maps.DeleteFunc(d.slowCounts, func(r *replica.Replica, _ uint64) bool {
			return d.service.replicas.Find(r.Record.Name, r.Record.ID) != r
		})
	}
	if now.Sub(d.lastSlowOp) >= slowIOReportPeriod {
		d.slowOps = 0
	}
	return d.slowOps
}
