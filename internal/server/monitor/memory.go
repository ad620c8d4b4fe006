package monitor

import (
	"context"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/samples"
)

// memoryMonitor looks at memory again and again: it publishes how things stand, logs what changes, and gives memory back. What leased snapshots
// hold goes when they expire.
type memoryMonitor struct {
	service   *Service
	watch     *memory.Watch
	giveBack  *memory.GiveBack
	addresses memory.AddressWatch
	givenBack uint64
	noted     time.Time // when the last Moment was kept
}

// MemoryLoop takes a first reading of memory, so that MemoryStatus is valid from now on, and returns
// the loop that monitors memory until its context ends. The service must have a Machine.
func (s *Service) MemoryLoop() func(context.Context) { return newMemoryMonitor(s).run }

// newMemoryMonitor returns one that has looked once, so that the first who ask are told.
func newMemoryMonitor(s *Service) *memoryMonitor {
	k := &memoryMonitor{service: s, watch: memory.NewWatch(s.profile.LowBytes), giveBack: memory.NewGiveBack(s.config.Memory.IdleFor)}
	k.look(s.now())
	return k
}

// run looks until ctx ends.
func (k *memoryMonitor) run(ctx context.Context) {
	clock := time.NewTicker(min(memoryLookEvery, k.service.config.Memory.IdleFor/4))
	defer clock.Stop()
	for {
		select {
		case <-clock.C:
		case <-ctx.Done():
			return
		}
		k.look(k.service.now())
		for rep := range k.service.replicas.All() {
			rep.DB.YieldLeases()
		}
	}
}

// look takes one reading of everything and acts on it.
func (k *memoryMonitor) look(now time.Time) {
	if k.giveBack.Step(memory.AllocatedBytes(), now) {
		k.give()
	}
	before := k.watch.Status().Severity
	if available, ok := k.service.machine.AvailableBytes(); ok && k.watch.Step(available, now) {
		k.changed(before, k.watch.Status())
	}
	if space := memory.ReadAddressSpace(os.DirFS("/")); k.addresses.Step(space) {
		k.service.log.Warn("address space nearly used up", "used_bytes", space.UsedBytes, "limit_bytes", space.LimitBytes)
	}
	status := k.watch.Status()
	status.GivenBack, status.AddressWarning = k.givenBack, k.addresses.Warned()
	k.service.memory.Publish(status)
	if now.Sub(k.noted) >= samples.Interval {
		k.service.processSamples.Add(k.service.sampleProcess())
		k.noted = now
	}
}

// changed says how severe the lack of memory is now, and gives up what can be given up when it is worse than before.
func (k *memoryMonitor) changed(before memory.Severity, s memory.Status) {
	if s.Severity == memory.Normal {
		k.service.log.Warn("memory is no longer low", "available_bytes", s.AvailableBytes)
		return
	}
	k.service.log.Warn("memory is low", "severity", s.Severity.String(), "available_bytes", s.AvailableBytes, "low_bytes", s.LowBytes)
	if s.Severity > before {
		k.give()
		k.giveBack.Ahead()
	}
}

// give returns to the system what databases keep for later and what the heap does not use.
func (k *memoryMonitor) give() {
	for rep := range k.service.replicas.All() {
		rep.DB.Trim()
	}
	debug.FreeOSMemory()
	k.givenBack++
}

// MemoryStatus returns the result of the last check of memory.
func (s *Service) MemoryStatus() memory.Status { return s.memory.Status() }

// MemoryLimit returns how much memory the server plans with.
func (s *Service) MemoryLimit() memory.Limit {
	if s.machine == nil {
		return memory.Limit{}
	}
	return s.machine.Limit()
}

// InstalledMemory returns the bytes that the machine has; 0 when that is not known.
func (s *Service) InstalledMemory() int64 {
	if s.machine == nil {
		return 0
	}
	return s.machine.InstalledBytes()
}

// MemoryProfile returns the sizes that follow from the limit.
func (s *Service) MemoryProfile() memory.Profile { return s.profile }

// MemoryReport returns a breakdown of this process's memory. It takes a few milliseconds.
func (s *Service) MemoryReport() memory.Report {
	return memory.ReportNow(os.DirFS("/"), absolute(s.config.DataDir), s.decrypted.Stats().Bytes)
}

// DatabaseMemory is what one open database holds in memory.
type DatabaseMemory struct {
	Name           string
	HeldBytes      int64 // all page versions
	UnflushedBytes int64 // those that the data file does not have
}

// DatabaseMemory returns what each open database holds, in no order.
func (s *Service) DatabaseMemory() []DatabaseMemory {
	var list []DatabaseMemory
	for rep := range s.replicas.All() {
		stats := rep.DB.StorageStats()
		list = append(list, DatabaseMemory{Name: rep.DB.Name(), HeldBytes: stats.HeldBytes, UnflushedBytes: stats.UnflushedBytes})
	}
	return list
}

// absolute returns dir as the system's list of mappings shows files in it.
func absolute(dir string) string {
	if full, err := filepath.Abs(dir); err == nil {
		dir = full
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		dir = real
	}
	return dir
}
