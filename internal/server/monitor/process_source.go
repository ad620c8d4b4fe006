package monitor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/rookerydb/rookery/internal/base/cores"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// processSource measures the memory, CPU use and request rate of the process.
type processSource struct {
	service  *Service
	cpuQuota float64 // in processors; 0 until it has been read

	// The rates that were last computed, and the counters at that time.
	rates    metrics.Snapshot
	cpu      CPUTimes
	requests uint64
}

func (p *processSource) read(out *metrics.Snapshot) {
	p.readMemory(out)
	cpu, ok := p.service.CPUTimes()
	if ok {
		out.AddValue(metrics.CPUSecondsTotal, metrics.Labels{"process"}, cpu.Process.Seconds())
		out.AddValue(metrics.CPUSecondsTotal, metrics.Labels{"machine"}, cpu.Machine.Seconds())
		out.AddValue(metrics.CPUSecondsTotal, metrics.Labels{"idle"}, cpu.Idle.Seconds())
	}
	if out.At.Sub(p.rates.At).Abs() >= rateIntervalMin {
		p.updateRates(out.At, cpu)
	}
	out.AddAll(&p.rates)
}

func (p *processSource) updateRates(now time.Time, cpu CPUTimes) {
	since := p.rates.At
	requests := p.service.node.Requests()
	p.rates.Reset(now)
	if seconds := now.Sub(since).Seconds(); !since.IsZero() && seconds > 0 {
		p.rates.AddValue(metrics.RequestsPerSecond, metrics.Labels{}, float64(requests-p.requests)/seconds)
		if process, machine := cpu.UsageSince(p.cpu); process != nil {
			// GOMAXPROCS does not show the limit of a container, because the server raises it.
			if p.cpuQuota == 0 {
				p.cpuQuota = readCPUQuota(os.DirFS("/"))
			}
			available := seconds * min(p.cpuQuota, float64(cores.Count()))
			used := (cpu.Process - p.cpu.Process).Seconds()
			p.rates.AddValue(metrics.CPUUsedRatio, metrics.Labels{}, min(1, used/available))
			p.rates.AddValue(metrics.CPUMachineRatio, metrics.Labels{"process"}, *process)
			p.rates.AddValue(metrics.CPUMachineRatio, metrics.Labels{"machine"}, *machine)
		}
	}
	p.cpu, p.requests = cpu, requests
}

func (p *processSource) readMemory(out *metrics.Snapshot) {
	reading := memory.TakeReading(os.DirFS("/"))
	if reading.ResidentBytes > 0 {
		out.AddValue(metrics.ProcessResidentBytes, metrics.Labels{}, float64(reading.ResidentBytes))
	}
	out.AddValue(metrics.HeapObjectBytes, metrics.Labels{}, float64(reading.HeapBytes))
	out.AddValue(metrics.Goroutines, metrics.Labels{}, float64(reading.Goroutines))
	out.AddValue(metrics.GCCyclesTotal, metrics.Labels{}, float64(reading.Collections))
	out.AddValue(metrics.GCPauseSecondsTotal, metrics.Labels{}, reading.Paused.Seconds())

	// Mapped files are no part, because the system reclaims their pages when it needs memory.
	report := memory.NewRuntimeReport(p.service.pageMemory.Stats().Bytes)
	out.AddValue(metrics.MemoryBytes, metrics.Labels{"heap"}, float64(report.HeapInUseBytes))
	out.AddValue(metrics.MemoryBytes, metrics.Labels{"heap_idle"}, float64(report.HeapIdleBytes))
	out.AddValue(metrics.MemoryBytes, metrics.Labels{"stacks"}, float64(report.StackBytes))
	out.AddValue(metrics.MemoryBytes, metrics.Labels{"runtime"}, float64(report.CollectorBytes))
	out.AddValue(metrics.MemoryBytes, metrics.Labels{"off_heap"}, float64(report.OffHeapBytes))

	if status := p.service.memory.Status(); status.AvailableBytes > 0 || status.Severity != memory.Normal {
		out.AddValue(metrics.MemoryAvailableBytes, metrics.Labels{}, float64(status.AvailableBytes))
		out.AddValue(metrics.MemoryLow, metrics.Labels{}, float64(status.Severity-memory.Normal))
	}
}

// openFilesSource measures the file descriptors of the process, on Linux only.
type openFilesSource struct {
	last metrics.Series
}

const descriptorsDir = "/proc/self/fd/"

func (f *openFilesSource) read(out *metrics.Snapshot) {
	limits, err := os.ReadFile("/proc/self/limits")
	_, line, _ := strings.Cut(string(limits), "Max open files")
	soft, _, _ := strings.Cut(strings.TrimSpace(line), " ")
	limit, _ := strconv.Atoi(soft)
	// Since Linux 6.2, the size of the directory is the number of descriptors, which saves listing
	// it.
	if info, err := os.Stat(descriptorsDir); err == nil && info.Size() > 0 && info.Size() <= int64(limit/2) {
		f.last = metrics.Series{Value: float64(info.Size()) / float64(limit), Note: "the limit is " + soft}
		out.Add(metrics.OpenFilesRatio, f.last)
		return
	}
	var entries []os.DirEntry
	if err == nil {
		entries, err = os.ReadDir(descriptorsDir)
	}
	if errors.Is(err, syscall.EMFILE) {
		out.Add(metrics.OpenFilesRatio, metrics.Series{Value: 1, Note: cmp.Or(f.last.Note, err.Error())})
		return
	}
	if err != nil || limit <= 0 {
		return
	}
	f.last = metrics.Series{Value: float64(len(entries)) / float64(limit), Note: "the limit is " + soft}
	if len(entries) > limit/2 {
		f.last.Note += "; open are " + describeOpenFiles(entries)
	}
	out.Add(metrics.OpenFilesRatio, f.last)
}

// describeOpenFiles returns a text such as "900 sockets, 12 index files". If there are many
// descriptors, the numbers are estimated from a sample.
func describeOpenFiles(entries []os.DirEntry) string {
	counts := map[string]int{}
	step := 1 + len(entries)/inspectedFilesMax
	for i := 0; i < len(entries); i += step {
		target, err := os.Readlink(descriptorsDir + entries[i].Name())
		switch {
		case err != nil: // closed in the meantime
		case strings.HasPrefix(target, "socket:"):
			counts["sockets"] += step
		case strings.Contains(target, "/Indexes/"):
			counts["index files"] += step
		case strings.Contains(target, "/Databases/"):
			counts["database files"] += step
		default:
			counts["other files"] += step
		}
	}
	kinds := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b))
	})
	for i, kind := range kinds {
		kinds[i] = fmt.Sprintf("%d %s", counts[kind], kind)
	}
	return strings.Join(kinds, ", ")
}
