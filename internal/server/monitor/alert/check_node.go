package alert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// checkCrashLoop cannot rely on the counter alone, because each crash empties the history in memory.
func checkCrashLoop(e *evaluation) {
	total := e.get(metrics.UncleanStartsTotal)
	recent, ok := e.find(metrics.RecentUncleanStarts)
	if !ok && total.Value > 0 {
		recent.Value = e.history.Increase(metrics.UncleanStartsTotal, total, e.now.Add(-CrashWindow))
	}
	if recent.Value >= 3 {
		e.report("", "", "Node %s started %.0f times in 15 minutes after a crash or a kill%s",
			e.node, recent.Value, detail(total.Note))
	}
}

func checkItemQuarantined(e *evaluation) {
	for _, s := range e.above(metrics.QuarantinedItems, 0) {
		db, work := s.Labels[0], s.Labels[1]
		e.report(db, work, "Node %s crashed repeatedly in %s of database %s, and has set aside %s%s",
			e.node, work, db, count(s.Value, "item"), detail(s.Note))
	}
}

func checkDiskLow(e *evaluation) {
	free, ok := e.find(metrics.DiskFreeBytes)
	size := e.get(metrics.DiskSizeBytes).Value
	threshold := min(size/10, 10<<30)
	if !ok || free.Value >= 1.5*threshold {
		return
	}
	var extra string
	if list := largest(e.all(metrics.DatabaseSizeBytes)); list != "" {
		extra = " Largest databases: " + list + "."
	}
	past, ok := e.firstPoint(metrics.DiskFreeBytes, free.Labels, e.now.Add(-5*time.Minute))
	if ok && past.Value > free.Value {
		secondsLeft := free.Value / (past.Value - free.Value) * e.now.Sub(past.At).Seconds()
		if secondsLeft < (48 * time.Hour).Seconds() {
			extra += " At the recent rate, the disk is full in " + formatSeconds(secondsLeft) + "."
		}
	}
	f := e.report("", "", "The disk of node %s has %s of %s free (%.0f%%).%s",
		e.node, formatBytes(free.Value), formatBytes(size), 100*free.Value/size, extra)
	f.marginal = free.Value >= threshold
}

// largest sums sizes by their first label, and lists the three largest sums.
func largest(sizes []metrics.Series) string {
	sums := map[string]float64{}
	for _, s := range sizes {
		sums[s.Labels[0]] += s.Value
	}
	names := slices.SortedFunc(maps.Keys(sums), func(a, b string) int {
		return cmp.Or(cmp.Compare(sums[b], sums[a]), cmp.Compare(a, b))
	})
	names = names[:min(len(names), 3)]
	for i, name := range names {
		names[i] = name + " " + formatBytes(sums[name])
	}
	return strings.Join(names, ", ")
}

// checkDiskSlow judges the journal writes between the last two samples. Every sample during the
// hold must be slow, so a single slow write on an idle node raises nothing.
func checkDiskSlow(e *evaluation) {
	const largeWriteBytes = 4 << 20 // a healthy disk may need 100 ms for the batches of an import
	times := e.history.Times()
	if len(times) < 2 {
		return
	}
	journal := metrics.Labels{"journal"}
	since := times[len(times)-2]
	writes := slices.Collect(e.history.Points(metrics.DiskDurationSeconds, journal, since))
	if len(writes) < 2 || writes[1].Summary.P50 <= 0.1 {
		return
	}
	f := e.report("", "", "The median journal write on node %s takes about %s.", e.node, formatSeconds(writes[1].Summary.P50))
	f.Since = writes[1].At.Add(-metrics.HistoryInterval)
	if bytes := slices.Collect(e.history.Points(metrics.DiskWrittenBytesTotal, journal, since)); len(bytes) == 2 {
		f.marginal = bytes[1].Value-bytes[0].Value > largeWriteBytes*(writes[1].Value-writes[0].Value)
	}
}

func checkDiskHangs(e *evaluation) {
	for _, s := range e.above(metrics.DiskOldestWriteSeconds, 2) {
		e.report("", "", "A write on node %s has not finished after %s%s", e.node, formatSeconds(s.Value), detail(s.Note))
	}
}

func checkLowMemory(e *evaluation) {
	if !e.isSet(metrics.MemoryLow) {
		return
	}
	e.report("", "", "Node %s has only %s of memory available, and holds %s%s",
		e.node, formatBytes(e.get(metrics.MemoryAvailableBytes).Value),
		formatBytes(e.history.Latest().Sum(metrics.MemoryBytes)), detail(largest(e.all(metrics.MemoryBytes))))
}

// checkMemoryGrowing compares minimums, which do not depend on when the garbage collector ran.
// Each period must contribute to the growth: caches that fill after a start grow quickly at first
// and then hardly at all.
func checkMemoryGrowing(e *evaluation) {
	const (
		periods = 6
		period  = 5 * time.Minute
	)
	var minimums [periods]float64 // newest first
	for i := range minimums {
		end := e.now.Add(-time.Duration(i) * period)
		minimums[i] = e.lowestMemory(end.Add(-period), end)
		if minimums[i] == 0 || i > 0 && minimums[i] >= minimums[i-1] {
			return
		}
	}
	oldest, newest := minimums[periods-1], minimums[0]
	// Under a light load, the buffers for unflushed pages fill slowly and steadily. Their size
	// depends on the machine's memory (see memory.Profile), so the threshold does too.
	growthBytesMin := min(max(e.get(metrics.MemoryAvailableBytes).Value/32, 64<<20), 256<<20)
	if newest-oldest < max(oldest/2, growthBytesMin) {
		return
	}
	var note string
	for _, s := range e.all(metrics.MemoryBytes) {
		note = cmp.Or(note, s.Note)
	}
	f := e.report("", "", "The memory of node %s grew from %s to %s in 30 minutes%s",
		e.node, formatBytes(oldest), formatBytes(newest), detail(note))
	for i := 1; i < periods; i++ {
		f.marginal = f.marginal || minimums[i-1]-minimums[i] < (newest-oldest)/20
	}
}

// lowestMemory returns the lowest sum of the parts of memory among the samples in [from, to), or 0
// if there are no samples.
func (e *evaluation) lowestMemory(from, to time.Time) float64 {
	times := e.history.Times()
	first, _ := slices.BinarySearchFunc(times, from, time.Time.Compare)
	end, _ := slices.BinarySearchFunc(times, to, time.Time.Compare)
	if first == end {
		return 0
	}
	sums := make([]float64, end-first)
	for _, part := range e.all(metrics.MemoryBytes) {
		i := first
		for p := range e.history.Points(metrics.MemoryBytes, part.Labels, from) {
			if !p.At.Before(to) {
				break
			}
			for times[i].Before(p.At) {
				i++
			}
			sums[i-first] += p.Value
		}
	}
	return slices.Min(sums)
}

func checkFilesLow(e *evaluation) {
	for _, s := range e.above(metrics.OpenFilesRatio, 0.8) {
		e.report("", "", "Node %s uses %.0f%% of its file descriptors%s", e.node, 100*s.Value, detail(s.Note))
	}
}

func checkAddressSpaceLow(e *evaluation) {
	for _, s := range e.above(metrics.AddressSpaceRatio, 0.8) {
		e.report("", "", "Node %s uses %.0f%% of its address space.", e.node, 100*s.Value)
	}
}

// checkCPUSaturated also accepts the average of the last samples, so that one second of waiting
// for the disk does not restart a hold of minutes.
func checkCPUSaturated(e *evaluation) {
	for _, s := range e.above(metrics.CPUUsedRatio, 0.5) {
		sum, n := s.Value, 1.0
		for p := range e.history.Points(metrics.CPUUsedRatio, s.Labels, e.now.Add(-30*time.Second)) {
			sum += p.Value
			n++
		}
		if used := max(s.Value, sum/n); used > 0.9 {
			e.report("", "", "Node %s uses %.0f%% of its processors%s", e.node, 100*used, detail(s.Note))
		}
	}
}

func checkCertificateExpiring(e *evaluation) {
	const daySeconds = 24 * 60 * 60
	for _, s := range e.above(metrics.CertificateExpiry, 0) {
		kind := s.Labels[0]
		daysLeft := -e.secondsSince(s.Value) / daySeconds
		if daysLeft > 14 || daysLeft > 0 && e.isSet(metrics.CertificateRenews, kind) {
			continue
		}
		verb := "expired"
		if daysLeft > 0 {
			verb = fmt.Sprintf("expires in %.1f days,", daysLeft)
		}
		e.report("", kind, "The %s certificate %q %s at %s.", kind, s.Note, verb, formatTimestamp(s.Value))
	}
}

func checkAccessRefused(e *evaluation) {
	for _, s := range e.above(metrics.AuthRefusalsTotal, 0) {
		if n := e.increase(metrics.AuthRefusalsTotal, s, time.Minute); n >= 20 {
			e.report("", "", "Node %s refused %.0f requests or logins in the last minute.", e.node, n)
		}
	}
}

func checkMemoryLockFailed(e *evaluation) {
	for _, s := range e.above(metrics.MemoryLockFailures, 0) {
		e.report("", "", "Node %s failed %s to lock decrypted pages in memory, so they may be swapped to disk.",
			e.node, count(s.Value, "time"))
	}
}

func checkUnsafeSetting(e *evaluation) {
	for _, s := range e.above(metrics.UnsafeSetting, 0) {
		e.report("", s.Labels[0], "Node %s runs with %s%s", e.node, s.Labels[0], detail(s.Note))
	}
}
