package monitor

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Activity is a sample of a database's counters. Rates are differences between two samples.
type Activity struct {
	At        time.Time
	LastEtag  int64
	Indexed   int64 // documents that the indexes have mapped since the database was loaded
	DiskBytes int64
}

// ActivityHistory returns the samples of the last five minutes of a database on this node, oldest
// first. The history starts when the database is opened.
func (s *Service) ActivityHistory(database string) (list []Activity) {
	d, ok := s.cluster.State().Database(database)
	if !ok {
		return nil
	}
	r := s.replicas.Find(d.Name, d.ID)
	if r == nil {
		return nil
	}
	h, labels := s.Metrics(), metrics.Labels{d.Name}
	for etag := range h.RecentPoints(metrics.DatabaseLastEtag, labels, r.OpenedAt) {
		if etag.Note != d.ID {
			continue // a deleted database had the same name
		}
		indexed, _ := h.PointAt(metrics.DatabaseIndexedTotal, labels, etag.At)
		a := Activity{At: etag.At, LastEtag: int64(etag.Value), Indexed: int64(indexed.Value)}
		for _, kind := range []string{"data", "journals", "indexes"} {
			size, _ := h.PointAt(metrics.DatabaseSizeBytes, metrics.Labels{d.Name, kind}, etag.At)
			a.DiskBytes += int64(size.Value)
		}
		list = append(list, a)
	}
	return list
}

// ProcessSample holds the memory and CPU usage of the process at one point in time.
type ProcessSample struct {
	At time.Time
	memory.Reading
	AvailableBytes int64 // available on the machine, or to the control group of the process
	CPU            CPUTimes
}

// ProcessSamples returns the samples of the last half hour, oldest first.
func (s *Service) ProcessSamples() (list []ProcessSample) {
	h := s.Metrics()
	for sample := range h.PeriodicPoints(metrics.Goroutines, metrics.Labels{}, time.Time{}) {
		list = append(list, newProcessSample(sample.At, func(name metrics.Name, label string) float64 {
			p, _ := h.PointAt(name, metrics.Labels{label}, sample.At)
			return p.Value
		}))
	}
	return list
}

// ProcessSampleOf returns the usage of the process in a snapshot.
func ProcessSampleOf(snapshot *metrics.Snapshot) ProcessSample {
	return newProcessSample(snapshot.At.UTC(), func(name metrics.Name, label string) float64 {
		series, _ := snapshot.Find(name, metrics.Labels{label})
		return series.Value
	})
}

func newProcessSample(at time.Time, value func(name metrics.Name, label string) float64) ProcessSample {
	return ProcessSample{
		At:             at,
		ResidentBytes:  int64(value(metrics.ProcessResidentBytes, "")),
		HeapBytes:      int64(value(metrics.HeapObjectBytes, "")),
		Goroutines:     int(value(metrics.Goroutines, "")),
		Collections:    int64(value(metrics.GCCyclesTotal, "")),
		Paused:         metrics.Duration(value(metrics.GCPauseSecondsTotal, "")),
		AvailableBytes: int64(value(metrics.MemoryAvailableBytes, "")),
		CPU: CPUTimes{
			Process: metrics.Duration(value(metrics.CPUSecondsTotal, "process")),
			Machine: metrics.Duration(value(metrics.CPUSecondsTotal, "machine")),
			Idle:    metrics.Duration(value(metrics.CPUSecondsTotal, "idle")),
		},
	}
}
