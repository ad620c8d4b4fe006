package monitorapi

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
)

// memoryPart is one line of the memory breakdown in a response.
type memoryPart struct {
	name  string
	bytes int64
	// isResident is true if the part counts toward resident memory. The runtime's parts also
	// include pages that are mapped but not resident; their total is memory.Report.UntouchedBytes.
	isResident bool
}

// memoryParts returns the breakdown of m. Each row has the part's name in responses, its size, and
// whether it counts toward resident memory.
func memoryParts(m memory.Report) []memoryPart {
	return []memoryPart{
		{"HeapInUse", m.HeapInUseBytes, true},
		{"HeapIdle", m.HeapIdleBytes, true},
		{"HeapReturned", m.HeapReturnedBytes, false},
		{"Stacks", m.StackBytes, true},
		{"Collector", m.CollectorBytes, true},
		{"OffHeap", m.OffHeapBytes, true},
		{"DataFiles", m.DataResidentBytes, true},
		{"DataFilesMapped", m.DataMappedBytes, false},
		{"Binary", m.BinaryResidentBytes, true},
		{"OtherFiles", m.OtherResidentBytes, true},
	}
}

// getMemoryStats returns a breakdown of the memory usage of this process, in bytes; memory.Report
// describes the parts. Explained is the sum of the resident parts minus Untouched, and should be
// close to Resident.
func (h *handler) getMemoryStats(r *web.Request) error {
	report := h.monitor.MemoryReport()
	r.IntField(`{"Resident":`, report.ResidentBytes)
	r.IntField(`,"Explained":`, report.ExplainedBytes())
	r.IntField(`,"Untouched":`, report.UntouchedBytes)
	r.IntField(`,"Anonymous":`, report.AnonymousBytes)
	writeMemoryStatus(r.Response, h.monitor.MemoryLimit(), h.monitor.MemoryStatus(), report.AddressSpace)
	r.Str(`,"Parts":[`)
	for i, p := range memoryParts(report) {
		r.Comma(i)
		r.Str(`{"Name":`)
		r.Quote(p.name)
		r.IntField(`,"Bytes":`, p.bytes)
		r.Str(`,"InMemory":`)
		r.Bool(p.isResident)
		r.Str(`}`)
	}
	r.Str(`],"DataFiles":[`)
	for i, f := range report.Files {
		r.Comma(i)
		r.Str(`{"Path":`)
		r.Quote(f.Path)
		r.IntField(`,"Mapped":`, f.MappedBytes)
		r.IntField(`,"Resident":`, f.ResidentBytes)
		r.Str(`}`)
	}
	r.Str(`]`)
	writeDatabaseMemory(r.Response, h.monitor.DatabaseMemory())
	writeMemoryProfile(r.Response, h.monitor.MemoryProfile())
	r.Str(`,"Budget":`)
	err := r.JSON(diagnosis.NewBudgetReport(h.server.Memory().Stats()))
	r.Str(`}`)
	return err
}

// writeMemoryStatus appends the limits of memory and address space, and how close the process is to
// them. Severity is the level of memory pressure, which is raised when Available falls below
// LowLimit, and Changes lists its recent changes. TimesGivenBack counts how often unused memory was
// returned to the operating system after a peak.
func writeMemoryStatus(r *web.Response, limit memory.Limit, s memory.Status, space memory.AddressSpace) {
	r.IntField(`,"Limit":{"Bytes":`, limit.Bytes)
	r.Str(`,"Source":`)
	r.Quote(limit.Source.String())
	r.Str(`},"Severity":`)
	r.Quote(s.Severity.String())
	r.IntField(`,"Available":`, s.AvailableBytes)
	r.IntField(`,"LowLimit":`, s.LowBytes)
	r.Str(`,"Changes":[`)
	for i, c := range s.Changes {
		r.Comma(i)
		r.Str(`{"At":`)
		r.Quote(c.At.UTC().Format("2006-01-02T15:04:05.0000000Z"))
		r.Str(`,"Severity":`)
		r.Quote(c.Severity.String())
		r.IntField(`,"Available":`, c.AvailableBytes)
		r.Str(`}`)
	}
	r.IntField(`],"TimesGivenBack":`, int64(s.Releases))
	r.IntField(`,"AddressSpace":{"Used":`, space.UsedBytes)
	r.IntField(`,"Limit":`, space.LimitBytes)
	r.Str(`,"Warning":`)
	r.Bool(s.AddressWarning)
	r.Str(`}`)
}

// writeDatabaseMemory sorts list by name and appends it. PagesHeld is the size of all page versions
// that a database has in memory, and PagesUnflushed is the size of the newest versions that are not
// yet in the data file. Both are in bytes, not numbers of pages.
func writeDatabaseMemory(r *web.Response, list []monitor.DatabaseMemory) {
	slices.SortFunc(list, func(a, b monitor.DatabaseMemory) int { return cmp.Compare(a.Name, b.Name) })
	r.Str(`,"Databases":[`)
	for i, d := range list {
		r.Comma(i)
		r.Str(`{"Name":`)
		r.Quote(d.Name)
		r.IntField(`,"PagesHeld":`, d.HeldBytes)
		r.IntField(`,"PagesUnflushed":`, d.UnflushedBytes)
		r.Str(`}`)
	}
	r.Str(`]`)
}

// writeMemoryProfile appends the cache sizes and limits, in bytes, that were chosen for the amount
// of memory. memory.Profile describes each of them.
func writeMemoryProfile(r *web.Response, p memory.Profile) {
	r.IntField(`,"Profile":{"FlushAbove":`, p.FlushAboveBytes)
	r.IntField(`,"MaxUnflushed":`, p.MaxUnflushedBytes)
	r.IntField(`,"Pool":`, p.PoolBytesMax)
	r.IntField(`,"TxPages":`, p.TxPageBytesMax)
	r.IntField(`,"Pulse":`, p.RenewSnapshotBytes)
	r.IntField(`,"Batch":`, p.BatchBytesMax)
	r.Str(`}`)
}
