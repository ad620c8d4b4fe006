package prometheus

import (
	"io/fs"
	"os"
	"strings"

	"github.com/rookerydb/rookery/internal/server/monitor/export"
)

// The fields of /proc/self/stat, numbered as in proc(5).
const (
	statState        = 3 // the first field after the command name
	statUserTicks    = 14
	statSystemTicks  = 15
	statStartTicks   = 22
	statVirtualBytes = 23
	statResident     = 24 // in pages

	ticksPerSecond = 100 // on every Linux platform that Go supports
)

// processFamilies returns the standard process metrics of Prometheus. It omits each metric that
// proc, the directory /proc, does not provide.
func processFamilies(proc fs.FS) []export.Family {
	var list []export.Family
	stat := export.ReadProcFile(proc, "self/stat")
	stat = stat[strings.LastIndexByte(string(stat), ')')+1:] // the command name may contain spaces
	if pages, ok := stat.Number("", statResident-statState); ok {
		field := func(number int) float64 {
			value, _ := stat.Number("", number-statState)
			return value
		}
		cpuTicks := field(statUserTicks) + field(statSystemTicks)
		list = append(list,
			counter("cpu_seconds_total", "User and system CPU time.", cpuTicks/ticksPerSecond),
			gauge("virtual_memory_bytes", "Size of the virtual memory.", field(statVirtualBytes)),
			gauge("resident_memory_bytes", "Size of the resident memory.", pages*float64(os.Getpagesize())))
		if boot, ok := export.ReadProcFile(proc, "stat").Number("btime ", 0); ok {
			start := boot + field(statStartTicks)/ticksPerSecond
			list = append(list, gauge("start_time_seconds", "When the process started.", start))
		}
	}
	if n, ok := countOpenFiles(proc); ok {
		list = append(list, gauge("open_fds", "Open file descriptors.", float64(n)))
	}
	if n, ok := export.ReadProcFile(proc, "self/limits").Number("Max open files", 0); ok {
		list = append(list, gauge("max_fds", "Limit of open file descriptors.", n))
	}
	return list
}

func countOpenFiles(proc fs.FS) (int64, bool) {
	// Since Linux 6.2, the size of the directory is the number of its entries.
	if info, err := fs.Stat(proc, "self/fd"); err == nil && info.Size() > 0 {
		return info.Size(), true
	}
	entries, err := fs.ReadDir(proc, "self/fd")
	return int64(len(entries)), err == nil
}
