package readahead

import (
	"math/bits"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/page"
)

const (
	// An extent is an aligned range of pages, and the unit of reading ahead.
	extentPages = 32
	extentBytes = extentPages * page.SizeBytes
	// trackedExtents is the number of recently accessed extents that a Policy remembers. Random
	// accesses to a large file replace an extent long before it reaches scanPagesMin.
	trackedExtents = 61
	// scanPagesMin is the number of accessed pages at which their whole extent is read.
	scanPagesMin = 4
	// aheadExtents is how far a scan reads ahead.
	aheadExtents = 8

	// LongRunPages is the length from which a run of pages deserves a call of DetectEviction at each
	// access, because reading it page by page would be slow.
	LongRunPages = 8
	// samplePeriod is the number of pages of which a Sampler selects one.
	samplePeriod = 256
)

// A Policy reads ahead in one mapping. It is safe for concurrent use. A nil Policy does nothing.
type Policy struct {
	mapping     vfs.Advisor
	warmUpBytes *atomic.Int64
	lastRunEnd  atomic.Uint64 // the page after the last long run that was accessed
	// extents is a hash table. Each entry has the number of an extent in its upper half, and one bit
	// for each accessed page in its lower half. Concurrent updates may overwrite each other.
	extents [trackedExtents]atomic.Uint64
}

// New takes over the read-ahead of m from the operating system, or returns nil if it cannot.
//
// warmUpBytes counts down what may still be read in whole extents, whatever the access pattern. A
// file that fits in memory gets there much faster that way. The mappings of a file share the count.
func New(m vfs.Mapping, warmUpBytes *atomic.Int64) *Policy {
	advisor, ok := m.(vfs.Advisor)
	if !ok || advisor.AdviseRandom() != nil {
		return nil
	}
	return &Policy{mapping: advisor, warmUpBytes: warmUpBytes}
}

// Access starts to read page no, and whatever is likely to be needed after it. It may make system
// calls, so the caller omits it for pages that it has read before; see DetectEviction.
func (p *Policy) Access(no page.No) {
	if p == nil {
		return
	}
	extent := int64(no / extentPages)
	before := p.accessedPages(extent)
	after := before | 1<<(no%extentPages)
	if after == before {
		return
	}
	p.entry(extent).Store(uint64(extent)<<extentPages | uint64(after))
	switch count := bits.OnesCount32(after); {
	case count > scanPagesMin: // The whole extent has been requested.
	case count == scanPagesMin:
		p.readAhead(extent)
	case p.warmUpBytes.Load() <= 0:
		p.AccessRun(no, 1)
	case !p.mapping.IsResident(offset(no)):
		p.warmUpBytes.Add(-extentBytes)
		p.mapping.WillNeed(extent*extentBytes, extentBytes)
	}
}

// AccessRun starts to read the given pages. Long runs leave too few accesses in an extent for Access
// to recognize a scan, so AccessRun reads ahead if a long run closely follows the previous one.
func (p *Policy) AccessRun(first page.No, pages int) {
	if p == nil || pages <= 0 {
		return
	}
	length := int64(pages) * page.SizeBytes
	if pages >= LongRunPages {
		previousEnd := page.No(p.lastRunEnd.Swap(uint64(first) + uint64(pages)))
		if previousEnd != 0 && previousEnd <= first && first-previousEnd < extentPages {
			length += aheadExtents * extentBytes
		}
	}
	p.mapping.WillNeed(offset(first), length)
}

// DetectEviction reports whether page no, which the caller has read before, has left memory. If so,
// the caller should assume the same of other pages, and call Access for them again.
func (p *Policy) DetectEviction(no page.No) bool {
	if p == nil || p.mapping.IsResident(offset(no)) {
		return false
	}
	for i := range p.extents {
		p.extents[i].Store(0)
	}
	return true
}

// readAhead reads an extent. If a scan has come from one of its neighbors, it also reads the next
// extents in the direction of that scan.
func (p *Policy) readAhead(extent int64) {
	p.mapping.WillNeed(extent*extentBytes, extentBytes)
	switch {
	case p.isScanned(extent-1) && p.isScanned(extent-2): // The previous extent has requested all but the last.
		p.mapping.WillNeed((extent+aheadExtents)*extentBytes, extentBytes)
	case p.isScanned(extent - 1):
		p.mapping.WillNeed((extent+1)*extentBytes, aheadExtents*extentBytes)
	case p.isScanned(extent + 1):
		p.mapping.WillNeed((extent-aheadExtents)*extentBytes, aheadExtents*extentBytes)
	}
}

func (p *Policy) isScanned(extent int64) bool {
	return bits.OnesCount32(p.accessedPages(extent)) >= scanPagesMin
}

func (p *Policy) accessedPages(extent int64) uint32 {
	if entry := p.entry(extent).Load(); int64(entry>>extentPages) == extent {
		return uint32(entry)
	}
	return 0
}

func (p *Policy) entry(extent int64) *atomic.Uint64 { return &p.extents[uint64(extent)%trackedExtents] }

func offset(no page.No) int64 { return int64(no) * page.SizeBytes }

// A Sampler selects the few accesses of one transaction for which DetectEviction is called. It
// selects by page number, so that the other accesses write no memory. The zero value is ready to use.
type Sampler struct {
	phase    page.No
	selected [8]atomic.Uint64 // a hash table of recent selections, so that a hot page counts once
}

// Advance makes s select other pages. It must not run concurrently with Selects.
func (s *Sampler) Advance() { s.phase++ }

// Selects reports whether an access to page no is in the sample. It is safe for concurrent use.
func (s *Sampler) Selects(no page.No) bool {
	if (no+s.phase)%samplePeriod != 0 {
		return false
	}
	key := uint64(no ^ s.phase<<32)
	return s.selected[no/samplePeriod%page.No(len(s.selected))].Swap(key) != key
}
