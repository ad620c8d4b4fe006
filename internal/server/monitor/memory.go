package monitor

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// memoryMonitor checks memory periodically. It publishes the status, logs changes, and returns
// unused memory to the operating system. It also ends the expired snapshots that clients have
// leased, which frees the memory that they retain.
type memoryMonitor struct {
	service      *Service
	pressure     *memory.PressureMonitor
	scavenger    *memory.Scavenger
	addressSpace memory.AddressMonitor
	// releases counts the calls of releaseMemory.
	releases uint64
}

// MemoryLoop takes a first reading of memory, so that MemoryStatus is valid from now on, and
// returns the loop that monitors memory until its context ends. Options.Machine must not be nil.
func (s *Service) MemoryLoop() func(context.Context) { return newMemoryMonitor(s).run }

// newMemoryMonitor returns a monitor that has run its first check, so that a status is available at
// once.
func newMemoryMonitor(s *Service) *memoryMonitor {
	m := &memoryMonitor{
		service: s, pressure: memory.NewPressureMonitor(s.profile.LowBytes),
		scavenger: memory.NewScavenger(s.config.Memory.ScavengeAfterIdle),
	}
	m.check(s.now())
	return m
}

// run checks memory and expires snapshots periodically until ctx ends.
func (m *memoryMonitor) run(ctx context.Context) {
	ticker := time.NewTicker(min(memoryCheckInterval, m.service.config.Memory.ScavengeAfterIdle/4))
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		m.check(m.service.now())
		for rep := range m.service.replicas.All() {
			rep.DB.ExpireSnapshots()
		}
	}
}

// check reads the heap size, the available memory and the address space, reacts to them, and
// publishes the status.
func (m *memoryMonitor) check(now time.Time) {
	if m.scavenger.Step(memory.AllocatedBytes(), memory.LiveBytes(), now) {
		m.releaseMemory()
	}
	previous := m.pressure.Status().Severity
	if available, ok := m.service.machine.AvailableBytes(); ok && m.pressure.Step(available, now) {
		m.onSeverityChange(previous, m.pressure.Status())
	}
	if space := memory.ReadAddressSpace(os.DirFS("/")); m.addressSpace.Step(space) {
		m.service.log.Warn("address space nearly used up", "used_bytes", space.UsedBytes, "limit_bytes", space.LimitBytes)
	}
	status := m.pressure.Status()
	status.Releases, status.AddressWarning = m.releases, m.addressSpace.IsWarningActive()
	m.service.memory.Publish(status)
}

// onSeverityChange logs the new severity of memory pressure, and releases memory if the severity
// has increased.
func (m *memoryMonitor) onSeverityChange(previous memory.Severity, status memory.Status) {
	if status.Severity == memory.Normal {
		m.service.log.Warn("memory is no longer low", "available_bytes", status.AvailableBytes)
		return
	}
	m.service.log.Warn("memory is low", "severity", status.Severity.String(), "available_bytes", status.AvailableBytes, "low_bytes", status.LowBytes)
	if status.Severity > previous {
		m.releaseMemory()
		m.scavenger.MarkReleased()
	}
}

// releaseMemory drops the memory that databases keep for reuse, and returns the unused heap to the
// operating system.
func (m *memoryMonitor) releaseMemory() {
	for rep := range m.service.replicas.All() {
		rep.DB.Trim()
	}
	// A sync.Pool keeps its buffers for one more collection. Without a peak, they are too few to
	// justify a second one.
	if m.scavenger.HadPeak() || m.pressure.Status().Severity != memory.Normal {
		runtime.GC()
	}
	debug.FreeOSMemory()
	m.releases++
}

// MemoryStatus returns the result of the last check of memory.
func (s *Service) MemoryStatus() memory.Status { return s.memory.Status() }

// MemoryLimit returns the memory limit from which the server derives its budgets. It is zero if
// memory is not monitored.
func (s *Service) MemoryLimit() memory.Limit {
	if s.machine == nil {
		return memory.Limit{}
	}
	return s.machine.Limit()
}

// InstalledMemory returns the physical memory of the machine in bytes, or 0 if it is unknown.
func (s *Service) InstalledMemory() int64 {
	if s.machine == nil {
		return 0
	}
	return s.machine.InstalledBytes()
}

// MemoryProfile returns the sizes of caches and budgets, which are derived from the memory limit.
func (s *Service) MemoryProfile() memory.Profile { return s.profile }

// MemoryReport returns a breakdown of this process's memory. It takes a few milliseconds.
func (s *Service) MemoryReport() memory.Report {
	return memory.NewReport(os.DirFS("/"), resolvePath(s.config.DataDir), s.pageMemory.Stats().Bytes)
}

// DatabaseMemory is the memory that the pages of one open database use.
type DatabaseMemory struct {
	Name           string
	HeldBytes      int64 // all page versions in memory
	UnflushedBytes int64 // the newest page versions that are not yet flushed to the data file
}

// DatabaseMemory returns the memory usage of each open database, in no particular order.
func (s *Service) DatabaseMemory() []DatabaseMemory {
	var list []DatabaseMemory
	for rep := range s.replicas.All() {
		stats := rep.DB.StorageStats()
		list = append(list, DatabaseMemory{Name: rep.DB.Name(), HeldBytes: stats.HeldBytes, UnflushedBytes: stats.UnflushedBytes})
	}
	return list
}

// resolvePath returns dir as an absolute path without symbolic links, which is how the operating
// system lists memory-mapped files.
func resolvePath(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	return dir
}
