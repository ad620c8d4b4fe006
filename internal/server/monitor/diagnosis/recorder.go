package diagnosis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/ringfile"
)

// recorder decides when the metrics are saved, and saves them. Only one goroutine uses it.
type recorder struct {
	writer   ringfile.Writer
	lastSlot uint64
	savedAt  time.Time // time of the last saved sample

	// The fields below describe the last attempt to save, whether or not it succeeded.
	periodStart time.Time
	earlySaves  int              // extra saves since periodStart, triggered by alerts or memory growth
	alerts      []metrics.Series // the active alerts at the last save
	memoryBytes float64
}

// RunRecorder saves the metrics until ctx ends, and once more at the end.
func (s *Service) RunRecorder(ctx context.Context) {
	if s.recorder == nil {
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.record(ctx)
	}()
	<-ctx.Done()
	select {
	case <-done:
	case <-time.After(closeTimeout):
	}
}

func (s *Service) record(ctx context.Context) {
	defer s.recorder.writer.Close()
	failing := false
	for running := true; running; {
		running = wait(ctx, pollInterval)
		h := s.opts.Metrics()
		if h.Latest().At.IsZero() || running && !s.recorder.claimSaveIfDue(h.Latest()) {
			continue
		}
		err := s.recorder.save(h)
		if err != nil && !failing {
			s.opts.Logger.Warn("cannot save metrics; keeping them in memory", "err", err)
		}
		failing = err != nil
	}
}

// claimSaveIfDue reports whether a record is due, and if so counts it. A record is due each minute,
// when an alert is raised or cleared, and when memory has grown by a quarter, which may precede an
// OOM kill.
func (r *recorder) claimSaveIfDue(latest *metrics.Snapshot) bool {
	alerts := latest.Series[metrics.AlertActive] // always in the same order
	sameAlerts := slices.EqualFunc(alerts, r.alerts, func(a, b metrics.Series) bool { return a.Labels == b.Labels })
	memoryBytes := latest.Sum(metrics.MemoryBytes)
	switch {
	case latest.At.Sub(r.periodStart).Abs() >= saveInterval:
		r.periodStart, r.earlySaves = latest.At, 0
	case r.earlySaves < earlySavesMax && (!sameAlerts || memoryBytes > 1.25*r.memoryBytes):
		r.earlySaves++
	default:
		return false
	}
	r.alerts, r.memoryBytes = alerts, memoryBytes
	return true
}

// save writes the samples since the last record.
func (r *recorder) save(h *metrics.History) error {
	at := h.Latest().At.UTC()
	if at.Equal(r.savedAt) {
		return nil
	}
	if at.Before(r.savedAt) { // The clock was set back.
		r.savedAt = at.Add(-saveInterval)
	}
	data, err := metrics.AppendHistory(nil, h, metrics.Selection{After: r.savedAt, Include: withoutLabels("index", "task")})
	if err != nil || len(data) > recordBytesMax {
		data, err = metrics.AppendHistory(nil, h, metrics.Selection{After: r.savedAt, Include: withoutLabels("database")})
	}
	if err != nil {
		return err
	}
	if len(data) > recordBytesMax {
		return fault.Errorf(fault.TooLarge, "a record of %d bytes exceeds the limit of %d", len(data), recordBytesMax)
	}
	slots := encodeRecord(r.lastSlot+1, at, data)
	if err := r.writer.Write(r.lastSlot+1, slots); err != nil {
		return err
	}
	r.lastSlot += uint64(len(slots) / ringfile.SlotBytes)
	r.savedAt = at
	return nil
}

// withoutLabels returns a filter that accepts the alerts, and the metrics with none of the labels.
func withoutLabels(labels ...string) func(metrics.Name) bool {
	return func(name metrics.Name) bool {
		definition, _ := metrics.Lookup(name)
		isExcluded := func(label string) bool { return slices.Contains(labels, label) }
		return name == metrics.AlertActive || !slices.ContainsFunc(definition.Labels, isExcluded)
	}
}

// crash is a run of the server that ended without a clean shutdown.
type crash struct {
	startedAt   time.Time // zero if it is unknown
	restartedAt time.Time
}

func findCrashes(events []eventlog.Event) (crashes []crash) {
	var startedAt time.Time
	for _, e := range events {
		if e.IsUncleanStart() {
			crashes = append(crashes, crash{startedAt: startedAt, restartedAt: e.At})
		}
		if e.IsStart() {
			startedAt = e.At
		}
	}
	return crashes
}

// describeCrashes describes the last saved memory use of each of the latest crashes. It skips a run
// that saved no metrics.
func (r ring) describeCrashes(headers []recordHeader, crashes []crash) string {
	var lastRecords []recordHeader
	for _, c := range crashes[max(0, len(crashes)-crashesNotedMax):] {
		for _, h := range slices.Backward(headers) {
			if h.at().Before(c.restartedAt) && !h.at().Before(c.startedAt) {
				lastRecords = append(lastRecords, h)
				break
			}
		}
	}
	if len(lastRecords) == 0 {
		return ""
	}
	records, _ := r.read(lastRecords) // an unreadable record is nil, and is skipped below
	var texts []string
	for _, data := range records {
		if h, _, err := metrics.DecodeHistory(data); err == nil && DescribeMemory(h.Latest()) != "" {
			texts = append(texts, DescribeMemory(h.Latest()))
		}
	}
	if len(texts) == 0 {
		return ""
	}
	return "memory before each crash: " + strings.Join(texts, "; ")
}

// DescribeMemory returns a phrase with the memory use in s, or "" if s has none.
func DescribeMemory(s *metrics.Snapshot) string {
	if len(s.Series[metrics.MemoryBytes]) == 0 {
		return ""
	}
	text := fmt.Sprintf("%.0f MiB used", s.Sum(metrics.MemoryBytes)/(1<<20))
	if available, ok := s.Find(metrics.MemoryAvailableBytes, metrics.Labels{}); ok {
		text += fmt.Sprintf(" and %.0f MiB available", available.Value/(1<<20))
	}
	return text + " at " + s.At.UTC().Format(time.RFC3339)
}
