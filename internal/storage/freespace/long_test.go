package freespace_test

import (
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// historyModel applies a history, which is a random sequence of Alloc and Free calls, to a Space,
// and tracks the expected result: a busy flag per page, and the list of allocated runs (FreeRun
// serves only as a range of pages here). Bitmap pages, the first page of each span, are not marked
// in busy.
type historyModel struct {
	space         *freespace.Space
	pages         *flatPages
	busy          []bool
	allocated     int // allocated pages, excluding bitmap pages
	allocatedRuns []freespace.FreeRun
}

func newHistoryModel(t *testing.T) *historyModel {
	t.Helper()
	pages := &flatPages{bitmaps: map[page.No][]byte{}}
	space, err := freespace.Create(pages)
	if err != nil {
		t.Fatal(err)
	}
	return &historyModel{space: space, pages: pages, busy: make([]bool, 16*freespace.SpanPages)}
}

// freeCount returns the number of free pages below the end of the file.
func (m *historyModel) freeCount() int {
	return int(m.space.NextPage()) - int(freespace.FirstPage) - m.pages.createdCount - m.allocated
}

// hasFreeRun reports whether some span has n consecutive free pages below page next.
func (m *historyModel) hasFreeRun(n int, next page.No) bool {
	count := 0
	for no := freespace.FirstPage; no < next; no++ {
		if count++; m.busy[no] || (no-freespace.FirstPage)%freespace.SpanPages == 0 {
			count = 0
		}
		if count == n {
			return true
		}
	}
	return false
}

// alloc allocates n pages and checks that none of them was already allocated, that the file grew
// only if no free run was long enough, and that a bitmap page was created only if the file grew
// into a new span.
func (m *historyModel) alloc(t *testing.T, n int, near page.No) {
	t.Helper()
	next, bitmaps, free := m.space.NextPage(), m.pages.createdCount, m.freeCount()
	no := mustAlloc(t, m.space, n, near)
	for i := no; i < no+page.No(n); i++ {
		if int(i) >= len(m.busy) {
			t.Fatalf("Alloc(%d) = %d: the file grows without bound", n, no)
		}
		if m.busy[i] || (i-freespace.FirstPage)%freespace.SpanPages == 0 {
			t.Fatalf("Alloc(%d) = %d: page %d is already allocated, or is a bitmap page", n, no, i)
		}
		m.busy[i] = true
	}
	m.allocated += n
	m.allocatedRuns = append(m.allocatedRuns, freespace.FreeRun{No: no, Pages: n})
	grown := m.space.NextPage() - next
	if grown > 0 && free >= n && m.hasFreeRun(n, next) {
		t.Fatalf("Alloc(%d) = %d grew the file by %d pages although a free run was available", n, no, grown)
	}
	spans := int((m.space.NextPage()-1-freespace.FirstPage)/freespace.SpanPages) + 1
	if m.pages.createdCount != spans || grown == 0 && m.pages.createdCount != bitmaps {
		t.Fatalf("Alloc(%d) = %d: %d bitmap pages before, %d after it; want one for each of the %d spans, and no new one unless the file grew", n, no, bitmaps, m.pages.createdCount, spans)
	}
}

// freeAllocatedRun frees all pages of m.allocatedRuns[i], and checks that this changes neither the
// number of bitmap pages nor the length of the file.
func (m *historyModel) freeAllocatedRun(t *testing.T, i int) {
	t.Helper()
	run, next, bitmaps := m.allocatedRuns[i], m.space.NextPage(), m.pages.createdCount
	mustFree(t, m.space, run.No, run.Pages)
	for no := run.No; no < run.No+page.No(run.Pages); no++ {
		m.busy[no] = false
	}
	m.allocated -= run.Pages
	m.allocatedRuns[i] = m.allocatedRuns[len(m.allocatedRuns)-1]
	m.allocatedRuns = m.allocatedRuns[:len(m.allocatedRuns)-1]
	if m.pages.createdCount != bitmaps || m.space.NextPage() != next {
		t.Fatalf("Free(%d) changed the number of bitmap pages or the length of the file", run.No)
	}
}

// check compares the state of every page with the model.
func (m *historyModel) check(t *testing.T) {
	t.Helper()
	got := make([]bool, len(m.busy))
	for run, err := range m.space.View().FreeRuns() {
		if err != nil {
			t.Fatal(err)
		}
		for i := range page.No(run.Pages) {
			got[run.No+i] = true
		}
	}
	for no := freespace.FirstPage; no < m.space.NextPage(); no++ {
		want := !m.busy[no] && (no-freespace.FirstPage)%freespace.SpanPages != 0
		if got[no] != want {
			t.Fatalf("page %d: free %v, want %v", no, got[no], want)
		}
	}
}

// historyLength returns the number of operations in the long history: ROOKERY_FREESPACE_OPS if set,
// 100,000 in short mode, and otherwise 10 million.
func historyLength(t *testing.T) int {
	t.Helper()
	if text := os.Getenv("ROOKERY_FREESPACE_OPS"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	if testing.Short() {
		return 100_000
	}
	return 10_000_000
}

// The history oscillates between a nearly empty file and a full one, in which every page of both
// spans is allocated. While the file is filling up, seven of eight operations allocate; while it is
// emptying, seven of eight free. Once the file has almost reached the end of the second span, the
// history allocates only single pages, so that it uses up every free page.
func TestSpace_LeaksNoPagesInLongHistory(t *testing.T) {
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 1))
	m, ops := newHistoryModel(t), historyLength(t)
	const spans = 2
	timesFull, growing := 0, true
	for op := range ops {
		full := m.freeCount() == 0 && m.space.NextPage() == freespace.FirstPage+spans*freespace.SpanPages
		switch {
		case full:
			timesFull++
			m.check(t)
			growing = false
		case m.allocated < 1000:
			growing = true
		}
		if !full && growing == (random.IntN(8) > 0) || len(m.allocatedRuns) == 0 {
			m.alloc(t, m.drawRunLen(random, spans), page.No(random.Uint64N(uint64(m.space.NextPage()))))
		} else {
			m.freeAllocatedRun(t, random.IntN(len(m.allocatedRuns)))
		}
		if op%(ops/8) == 0 {
			m.check(t)
		}
	}
	if timesFull == 0 {
		t.Error("the file was never full")
	}
	t.Logf("%d operations; the file was full %d times", ops, timesFull)
	for len(m.allocatedRuns) > 0 {
		m.freeAllocatedRun(t, len(m.allocatedRuns)-1)
	}
	m.check(t)
	for range m.pages.createdCount { // nothing leaked: every span can be allocated as one run
		m.alloc(t, freespace.RunPagesMax, 0)
	}
}

// drawRunLen picks the number of pages to allocate: usually few, sometimes many, but never so many
// that the file outgrows the given number of spans.
func (m *historyModel) drawRunLen(random *rand.Rand, spans int) int {
	n := 1 + random.IntN(4)
	if random.IntN(256) == 0 {
		n = 1 + random.IntN(3000)
	}
	if end := freespace.FirstPage + page.No(spans)*freespace.SpanPages; m.space.NextPage()+page.No(n) > end {
		return 1
	}
	return n
}

func TestSpace_PanicsOnReentrantCall(t *testing.T) {
	wantPanic := func(name string, outer, inner func(s *freespace.Space)) {
		t.Helper()
		pages := &flatPages{bitmaps: map[page.No][]byte{}}
		s, err := freespace.Create(pages)
		if err != nil {
			t.Fatal(err)
		}
		mustAlloc(t, s, 100, 0)
		defer func() {
			if text, _ := recover().(string); !strings.HasPrefix(text, "BUG: ") {
				t.Errorf("%s: recovered %q, want a BUG panic", name, text)
			}
		}()
		pages.onWrite = func() { inner(s) }
		outer(s)
	}
	allocPage := func(s *freespace.Space) { _, _ = s.Alloc(1, 0) }
	allocSpan := func(s *freespace.Space) { _, _ = s.Alloc(freespace.RunPagesMax, 0) }
	freePage := func(s *freespace.Space) { _ = s.Free(50, 1) }
	wantPanic("alloc within alloc", allocPage, allocPage)
	wantPanic("free within alloc", allocPage, freePage)
	wantPanic("alloc within free", freePage, allocPage)
	wantPanic("free within free", freePage, freePage)
	wantPanic("alloc while creating a span", allocSpan, allocPage)
}
