package freespace_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
	"pgregory.net/rapid"
)

var errInjected = errors.New("injected")

// memPages is an in-memory Pages with transactions: rollback restores the bytes of the last commit.
type memPages struct {
	current, committed map[page.No][]byte
	copied             map[page.No]bool
	created            []page.No
	failAt             int // fail the failAt-th page operation from now; 0 means never
}

func newMemPages() *memPages {
	return &memPages{current: map[page.No][]byte{}, committed: map[page.No][]byte{}, copied: map[page.No]bool{}}
}

func (m *memPages) shouldFail() bool {
	m.failAt--
	return m.failAt == 0
}

func (m *memPages) Page(no page.No) ([]byte, error) {
	if m.shouldFail() {
		return nil, errInjected
	}
	return m.current[no], nil
}

func (m *memPages) Copy(no page.No) ([]byte, error) {
	if m.shouldFail() {
		return nil, errInjected
	}
	if !m.copied[no] {
		m.current[no], m.copied[no] = slices.Clone(m.current[no]), true
	}
	return m.current[no], nil
}

func (m *memPages) Create(no page.No) ([]byte, error) {
	if m.shouldFail() {
		return nil, errInjected
	}
	if m.current[no] != nil {
		return nil, fmt.Errorf("page %d exists", no)
	}
	m.current[no], m.copied[no] = make([]byte, page.SizeBytes), true
	m.created = append(m.created, no)
	return m.current[no], nil
}

func (m *memPages) commit()   { m.committed, m.copied = maps.Clone(m.current), map[page.No]bool{} }
func (m *memPages) rollback() { m.current, m.copied = maps.Clone(m.committed), map[page.No]bool{} }

func newSpace(t testing.TB) (*freespace.Space, *memPages) {
	t.Helper()
	pages := newMemPages()
	s, err := freespace.Create(pages)
	if err != nil {
		t.Fatal(err)
	}
	return s, pages
}

func mustAlloc(t testing.TB, s *freespace.Space, n int, near page.No) page.No {
	t.Helper()
	no, err := s.Alloc(n, near)
	if err != nil {
		t.Fatalf("Alloc(%d, %d): %v", n, near, err)
	}
	return no
}

func mustFree(t testing.TB, s *freespace.Space, no page.No, n int) {
	t.Helper()
	if err := s.Free(no, n); err != nil {
		t.Fatalf("Free(%d, %d): %v", no, n, err)
	}
}

// Pages 0 and 1 are never allocated and page 2 is the first bitmap page, so allocation starts at
// page 3.
func TestAlloc_AllocatesPagesInOrder(t *testing.T) {
	s, _ := newSpace(t)
	for want := page.No(3); want < 500; want++ {
		if got := mustAlloc(t, s, 1, 0); got != want {
			t.Fatalf("got page %d, want %d", got, want)
		}
	}
	if got, want := s.NextPage(), page.No(500); got != want {
		t.Errorf("NextPage() = %d, want %d", got, want)
	}
}

// Each call of wantAlloc gives the number of pages, the preferred position, and the expected first
// page.
func TestAlloc_UsesFreedPagesFirst(t *testing.T) {
	s, _ := newSpace(t)
	mustAlloc(t, s, 1000, 0)
	mustFree(t, s, 100, 1)
	mustFree(t, s, 200, 5)
	mustFree(t, s, 900, 20)
	wantAlloc := func(n int, near, want page.No) {
		t.Helper()
		if got := mustAlloc(t, s, n, near); got != want {
			t.Errorf("Alloc(%d, near %d) = %d, want %d", n, near, got, want)
		}
	}
	wantAlloc(5, 0, 200)
	wantAlloc(1, 0, 100)
	wantAlloc(2, 890, 900)
	wantAlloc(1, 5_000_000, 902) // the preferred position is past the end of the file
	wantAlloc(17, 0, 903)
	wantAlloc(3, 0, 1003)
	if got, want := s.NextPage(), page.No(1006); got != want {
		t.Errorf("NextPage() = %d, want %d", got, want)
	}
}

// Hints lets a search skip the leading words of a bitmap that have no free cell. After a page in
// such a word has been freed, the search must no longer skip that word.
func TestAlloc_ReusesPagesFreedInFormerlyFullWords(t *testing.T) {
	s, _ := newSpace(t)
	mustAlloc(t, s, 1000, 0)
	mustFree(t, s, 100, 1)
	mustFree(t, s, 900, 1)
	if got := mustAlloc(t, s, 1, 0); got != 100 {
		t.Errorf("near the start: got page %d, want 100", got)
	}
	mustFree(t, s, 100, 1)
	if got := mustAlloc(t, s, 1, 950); got != 900 {
		t.Errorf("near the end: got page %d, want 900", got)
	}
}

func TestAlloc_GrowsFromFreePagesAtTheEnd(t *testing.T) {
	s, _ := newSpace(t)
	mustAlloc(t, s, 100, 0)
	mustFree(t, s, 93, 10)
	if got, want := mustAlloc(t, s, 12, 0), page.No(93); got != want {
		t.Errorf("got page %d, want %d", got, want)
	}
	if got, want := s.NextPage(), page.No(105); got != want {
		t.Errorf("NextPage() = %d, want %d", got, want)
	}
}

// A run that does not fit into the rest of a span starts a new span. The pages that remain in the
// old span must still be allocated later, although Hints had recorded that it has no free page.
func TestAlloc_NeverCrossesABitmapPage(t *testing.T) {
	s, pages := newSpace(t)
	const secondBitmap = freespace.FirstPage + freespace.SpanPages
	// This allocation makes Hints record that the first span has no free page below NextPage.
	if got := mustAlloc(t, s, 1, 0); got != 3 {
		t.Fatalf("got page %d, want 3", got)
	}
	if got := mustAlloc(t, s, freespace.RunPagesMax-11, 0); got != 4 {
		t.Fatalf("got page %d, want 4", got)
	}
	if got, want := mustAlloc(t, s, 11, 0), secondBitmap+1; got != want { // only ten pages remain in the first span
		t.Errorf("got page %d, want %d", got, want)
	}
	for i := range page.No(10) {
		if got, want := mustAlloc(t, s, 1, 0), secondBitmap-10+i; got != want {
			t.Errorf("got page %d, want %d", got, want)
		}
	}
	if got, want := mustAlloc(t, s, 1, 0), secondBitmap+12; got != want {
		t.Errorf("got page %d, want %d", got, want)
	}
	if got, want := mustAlloc(t, s, freespace.RunPagesMax, 0), secondBitmap+freespace.SpanPages+1; got != want {
		t.Errorf("longest run: got page %d, want %d", got, want)
	}
	want := []page.No{freespace.FirstPage, secondBitmap, secondBitmap + freespace.SpanPages}
	if diff := cmp.Diff(want, pages.created); diff != "" {
		t.Errorf("created bitmap pages (- want, + got):\n%s", diff)
	}
	if diff := cmp.Diff(want, slices.Collect(s.View().BitmapPages())); diff != "" {
		t.Errorf("BitmapPages() (- want, + got):\n%s", diff)
	}
}

func TestAlloc_RejectsInvalidRunLengths(t *testing.T) {
	s, _ := newSpace(t)
	for _, n := range []int{-1, 0, freespace.RunPagesMax + 1} {
		_, err := s.Alloc(n, 0)
		var sizeErr *freespace.RunSizeError
		if !errors.As(err, &sizeErr) || sizeErr.Pages != n || fault.Of(err) != fault.TooLarge {
			t.Errorf("Alloc(%d): %v, want *RunSizeError", n, err)
		}
	}
}

func TestFree_RejectsUnallocatedPages(t *testing.T) {
	s, _ := newSpace(t)
	mustAlloc(t, s, freespace.RunPagesMax, 0)
	mustAlloc(t, s, 20, 0)
	mustFree(t, s, 50, 2)
	const secondBitmap = freespace.FirstPage + freespace.SpanPages
	wantRejected := func(no page.No, n int) {
		t.Helper()
		err := s.Free(no, n)
		var notAllocatedErr *freespace.NotAllocatedError
		if !errors.As(err, &notAllocatedErr) || notAllocatedErr.No != no || fault.Of(err) != fault.Corrupt {
			t.Errorf("Free(%d, %d): %v, want *NotAllocatedError", no, n, err)
		}
	}
	// Pages before the first span.
	wantRejected(0, 1)
	wantRejected(1, 1)
	// Bitmap pages.
	wantRejected(freespace.FirstPage, 1)
	wantRejected(secondBitmap, 1)
	wantRejected(secondBitmap-1, 2) // across a span boundary
	wantRejected(50, 1)             // double free
	// Runs that include a free page.
	wantRejected(49, 2)
	wantRejected(51, 2)
	// Invalid lengths.
	wantRejected(100, 0)
	wantRejected(100, -1)
	// Runs past the end of the file.
	wantRejected(s.NextPage(), 1)
	wantRejected(s.NextPage()-1, 2)
	wantRejected(^page.No(0), 5)
}

func TestSpace_DetectsCorruptBitmap(t *testing.T) {
	wantDetected := func(name string, damage func(p []byte)) {
		t.Helper()
		s, pages := newSpace(t)
		mustAlloc(t, s, 1, 0)
		damage(pages.current[freespace.FirstPage])
		_, err := s.Alloc(1, 0)
		for _, err := range []error{err, s.Free(3, 1)} {
			var bitmapErr *freespace.BitmapError
			if !errors.As(err, &bitmapErr) || fault.Of(err) != fault.Corrupt {
				t.Errorf("%s: %v, want *BitmapError", name, err)
			}
		}
	}
	wantDetected("wrong page number", func(p []byte) { page.Init(p, 7, page.Bitmap) })
	wantDetected("wrong page kind", func(p []byte) { page.Init(p, freespace.FirstPage, page.Leaf) })
	wantDetected("bitmap page marked as free", func(p []byte) { page.Payload(p)[0] &^= 1 })
}

func TestAlloc_DetectsBusyCellsPastEndOfFile(t *testing.T) {
	for _, cell := range []int{2, 5, 64, 100} { // cell 2 is the first page that was never used
		s, pages := newSpace(t)
		mustAlloc(t, s, 1, 0)
		page.Payload(pages.current[freespace.FirstPage])[cell/8] |= 1 << (cell % 8)
		var bitmapErr *freespace.BitmapError
		if _, err := s.Alloc(200, 0); !errors.As(err, &bitmapErr) {
			t.Errorf("cell %d: %v, want *BitmapError", cell, err)
		}
	}
}

// The test runs the workload once to count its page operations, by how far failAt counts down from
// 1<<30. It then makes each operation fail in turn.
func TestSpace_PropagatesPageErrors(t *testing.T) {
	workload := func(pages *memPages) error {
		s, err := freespace.Create(pages)
		if err != nil {
			return err
		}
		for _, n := range []int{3, freespace.RunPagesMax - 2, freespace.RunPagesMax, 5} {
			no, err := s.Alloc(n, 0)
			if err == nil && n != 5 {
				err = s.Free(no, n)
			}
			if err == nil {
				_, err = s.View().FreePages()
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	countingPages := newMemPages()
	countingPages.failAt = 1 << 30
	if err := workload(countingPages); err != nil {
		t.Fatal(err)
	}
	for i := 1; i <= 1<<30-countingPages.failAt; i++ {
		pages := newMemPages()
		pages.failAt = i
		if err := workload(pages); !errors.Is(err, errInjected) {
			t.Fatalf("page operation %d failed, but Space returned %v, want the injected error", i, err)
		}
	}
}

// model tracks the expected state of a Space, with a busy flag per page. Bitmap pages count as
// busy.
type model struct {
	busy map[page.No]bool
	next page.No
	runs map[page.No]int // lengths of the allocated runs, by first page
}

func (m *model) clone() *model {
	return &model{busy: maps.Clone(m.busy), next: m.next, runs: maps.Clone(m.runs)}
}

// hasFreeRun reports whether some span has n consecutive free pages below next. It scans one page
// at a time.
func (m *model) hasFreeRun(n int) bool {
	count := 0
	for no := freespace.FirstPage; no < m.next; no++ {
		if count++; m.busy[no] {
			count = 0
		}
		if count >= n {
			return true
		}
	}
	return false
}

func TestSpace_MatchesNaiveScan(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s, pages := newSpace(t)
		hints := &freespace.Hints{}
		s = freespace.New(pages, s.NextPage(), hints)
		current := &model{busy: map[page.No]bool{freespace.FirstPage: true}, next: 3, runs: map[page.No]int{}}
		pages.commit()
		committed := current.clone()
		allocRun := func(rt *rapid.T, n int, near page.No) {
			mustReuse := current.hasFreeRun(n)
			bitmaps := len(pages.created)
			no := mustAlloc(t, s, n, near)
			for i := range page.No(n) {
				if current.busy[no+i] {
					rt.Fatalf("Alloc(%d) = %d: page %d is busy", n, no, no+i)
				}
				current.busy[no+i] = true
			}
			if mustReuse && s.NextPage() != current.next {
				rt.Fatalf("Alloc(%d) = %d grew the file although a free run was available", n, no)
			}
			if (no-freespace.FirstPage)/freespace.SpanPages != (no+page.No(n)-1-freespace.FirstPage)/freespace.SpanPages {
				rt.Fatalf("Alloc(%d) = %d crosses a span boundary", n, no)
			}
			if len(pages.created) > bitmaps {
				bitmap := pages.created[len(pages.created)-1]
				if len(pages.created) != bitmaps+1 || no != bitmap+1 {
					rt.Fatalf("Alloc(%d) = %d created the bitmap pages %v, want only one, directly before the run", n, no, pages.created[bitmaps:])
				}
				current.busy[bitmap] = true
			}
			current.next = max(current.next, no+page.No(n))
			current.runs[no] = n
			if s.NextPage() != current.next {
				rt.Fatalf("NextPage() = %d, want %d", s.NextPage(), current.next)
			}
		}
		rt.Repeat(map[string]func(*rapid.T){
			"alloc": func(rt *rapid.T) {
				allocRun(rt, rapid.IntRange(1, 5).Draw(rt, "n"), page.No(rapid.Uint64Range(0, 200).Draw(rt, "near")))
			},
			"alloc long": func(rt *rapid.T) {
				allocRun(rt, rapid.SampledFrom([]int{60, 64, 65, 130, 30_000}).Draw(rt, "n"), 0)
			},
			"free some": func(rt *rapid.T) {
				starts := slices.Sorted(maps.Keys(current.runs))
				if len(starts) == 0 {
					return
				}
				bitmaps := len(pages.created)
				for range rapid.IntRange(1, 4).Draw(rt, "count") {
					no := rapid.SampledFrom(starts).Draw(rt, "run")
					n, ok := current.runs[no]
					if !ok {
						continue
					}
					mustFree(t, s, no, n)
					delete(current.runs, no)
					for i := range page.No(n) {
						delete(current.busy, no+i)
					}
				}
				if len(pages.created) != bitmaps {
					rt.Fatal("Free created a bitmap page")
				}
			},
			"commit": func(*rapid.T) {
				pages.commit()
				committed = current.clone()
				s = freespace.New(pages, current.next, hints)
			},
			"rollback": func(*rapid.T) {
				pages.rollback()
				hints.Drop()
				current = committed.clone()
				s = freespace.New(pages, current.next, hints)
			},
			"": func(rt *rapid.T) {
				count, err := s.View().FreePages()
				if want := uint64(current.next-freespace.FirstPage) - uint64(len(current.busy)); err != nil || count != want {
					rt.Fatalf("FreePages() = %d, %v; want %d", count, err, want)
				}
				for no := range page.No(200) {
					want := no >= current.next || (no >= freespace.FirstPage && !current.busy[no])
					if got, err := s.IsFree(no); err != nil || got != want {
						rt.Fatalf("IsFree(%d) = %v, %v; want %v", no, got, err, want)
					}
				}
			},
		})
	})
}

func TestFreeRuns_EndAtSpanBoundaries(t *testing.T) {
	s, _ := newSpace(t)
	first := mustAlloc(t, s, freespace.RunPagesMax, 0)
	second := mustAlloc(t, s, 100, 0)
	mustFree(t, s, first, freespace.RunPagesMax)
	mustFree(t, s, second, 40)
	var got []freespace.FreeRun
	for run, err := range s.View().FreeRuns() {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, run)
	}
	want := []freespace.FreeRun{{No: first, Pages: freespace.RunPagesMax}, {No: second, Pages: 40}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestErrors_NameThePages(t *testing.T) {
	wantMessage := func(err error, want string) {
		t.Helper()
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q does not contain %q", err, want)
		}
	}
	wantMessage(&freespace.NotAllocatedError{No: 5, Pages: 3}, "pages 5 to 7")
	wantMessage(&freespace.RunSizeError{Pages: 70_000}, "70000 pages")
	wantMessage(&freespace.BitmapError{No: 2}, "page 2")
}
