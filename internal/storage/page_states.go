package storage

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// The operating system may drop a mapped page at any time, and silently read it again from a disk
// that has damaged it. Having verified a page therefore proves little later; see ADR 0175.
//
// A page with rows is verified once, because package table verifies each row that it reads. Any other
// page is trusted only until the end of the current trust period. Each verification extends that period
// by trustPerPage, which bounds the share of time that verifications take: a busy environment trusts a
// page for up to seconds, and a quiet one verifies nearly every access.

const (
	stateBlockPages   = 1 << 13 // 64 MiB of the file
	versionBlockPages = 1 << 9
)

// pageStates holds what is known about each page of the data file. The views of a growing file share
// their blocks.
//
// Readers set a page's bits, and the flusher clears them before it writes the page. No reader can set
// them during that write, because readers take the flushed pages from memory; see Env.flush.
type pageStates []*stateBlock

type stateBlock struct {
	// verified marks the pages that were verified since they were written. It also serves as a hint that
	// a page is in memory. A page without it is announced to the read-ahead policy first.
	verified pageBits
	trusted  pageBits // the pages without rows that were verified in the current trust period
	versions [stateBlockPages / versionBlockPages]atomic.Pointer[versionBlock]
}

type pageBits [stateBlockPages / 64]atomic.Uint64

func (b *pageBits) has(no PageNo) bool { return b[no%stateBlockPages/64].Load()&(1<<(no%64)) != 0 }
func (b *pageBits) add(no PageNo)      { b[no%stateBlockPages/64].Or(1 << (no % 64)) }
func (b *pageBits) remove(no PageNo)   { b[no%stateBlockPages/64].And(^(uint64(1) << (no % 64))) }

func (b *pageBits) clear() {
	for i := range b {
		if b[i].Load() != 0 {
			b[i].Store(0)
		}
	}
}

// A versionBlock holds 16 bits for each page: the pageVersion that was last written, or 0 if that
// is unknown. They reveal a write that the disk has acknowledged and lost, which
// leaves an older version with a valid checksum.
type versionBlock [versionBlockPages / 2]atomic.Uint32

func pageVersion(p []byte) uint32 { return uint32(page.Tx(p)%0xffff) + 1 }

// grow returns states for at least the given number of pages.
func (s pageStates) grow(pages int64) pageStates {
	s = slices.Clip(s)
	for int64(len(s))*stateBlockPages < pages {
		s = append(s, new(stateBlock))
	}
	return s
}

func (s pageStates) block(no PageNo) *stateBlock { return s[no/stateBlockPages] }

func (s pageStates) versionSlot(no PageNo) *atomic.Pointer[versionBlock] {
	return &s.block(no).versions[no%stateBlockPages/versionBlockPages]
}

func (s pageStates) setVersion(no PageNo, version uint32) {
	slot := s.versionSlot(no)
	if slot.Load() == nil {
		slot.Store(new(versionBlock))
	}
	pair, shift := &slot.Load()[no%versionBlockPages/2], no%2*16
	pair.Store(pair.Load()&^(0xffff<<shift) | version<<shift)
}

// forgetVersion is for a page in the journal, of which the data file may have any version after a crash.
func (s pageStates) forgetVersion(no PageNo) {
	if no/stateBlockPages < PageNo(len(s)) && s.versionSlot(no).Load() != nil {
		s.setVersion(no, 0)
	}
}

// recordWrite must be called before the page or overflow run p is written. Only the flusher may call it.
func (s pageStates) recordWrite(p []byte, no PageNo) {
	s.setVersion(no, pageVersion(p))
	if mutation.Is(mutation.KeepVerifiedMark) {
		return
	}
	for i := no; i < no+PageNo(len(p)/pageBytes); i++ {
		s.block(i).verified.remove(i)
	}
}

// checkVersion returns a *CorruptError if p is not what was last written to page no.
func (s pageStates) checkVersion(p []byte, no PageNo) error {
	versions := s.versionSlot(no).Load()
	if versions == nil {
		return nil
	}
	want := versions[no%versionBlockPages/2].Load() >> (no % 2 * 16) & 0xffff
	if want != 0 && want != pageVersion(p) {
		return corruptPage(no, fmt.Errorf("a write was lost: it holds the version of transaction %d", page.Tx(p)))
	}
	return nil
}

// forgetVerified forces the next reader of every page to verify it.
func (s pageStates) forgetVerified() {
	for _, block := range s {
		block.verified.clear()
	}
}

// A trustPeriod is the time during which pages without rows are not verified again.
type trustPeriod struct {
	start atomic.Int64 // in Unix nanoseconds
	pages atomic.Int64 // verified in the period
}

// expireTrust starts a new trust period if the current one has ended.
func (v *fileView) expireTrust(now func() time.Time) {
	if v.region == nil {
		return
	}
	period := &v.file.trust
	start, current := period.start.Load(), now().UnixNano()
	// Clearing a block costs about as much as verifying a page.
	length := time.Duration(period.pages.Load()+int64(len(v.states))) * trustPerPage
	if time.Duration(current-start).Abs() < length || !period.start.CompareAndSwap(start, current) {
		return
	}
	period.pages.Store(0)
	for _, block := range v.states {
		block.trusted.clear()
	}
}

// holdsRows reports whether p is a data page or an overflow run of a section.
func holdsRows(p []byte) bool {
	kind := page.KindOf(p)
	return kind == page.SectionData || kind == page.Overflow && page.Owner(p) != 0
}
