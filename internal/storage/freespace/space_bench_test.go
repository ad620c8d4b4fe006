package freespace_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// flatPages is an in-memory Pages without transactions, so that benchmarks and long histories spend
// little time outside the allocator.
type flatPages struct {
	bitmaps      map[page.No][]byte
	createdCount int
	onWrite      func() // if not nil, called by Copy and Create
}

func (m *flatPages) Page(no page.No) ([]byte, error) { return m.bitmaps[no], nil }

func (m *flatPages) Copy(no page.No) ([]byte, error) {
	if m.onWrite != nil {
		m.onWrite()
	}
	return m.bitmaps[no], nil
}

func (m *flatPages) Create(no page.No) ([]byte, error) {
	if m.onWrite != nil {
		m.onWrite()
	}
	m.bitmaps[no] = make([]byte, page.SizeBytes)
	m.createdCount++
	return m.bitmaps[no], nil
}

// newFragmentedSpace returns the Space of a four-span file in which only every gap-th page is free.
func newFragmentedSpace(b *testing.B, gap int) *freespace.Space {
	b.Helper()
	s, err := freespace.Create(&flatPages{bitmaps: map[page.No][]byte{}})
	if err != nil {
		b.Fatal(err)
	}
	var runStarts []page.No
	for range 4 {
		runStarts = append(runStarts, mustAlloc(b, s, freespace.RunPagesMax, 0))
	}
	for _, no := range runStarts {
		for cell := gap; cell < freespace.RunPagesMax; cell += gap {
			mustFree(b, s, no+page.No(cell), 1)
		}
	}
	return s
}

// BenchmarkAlloc_Fragmented allocates a page near a random position of a fragmented file, and frees
// it again.
func BenchmarkAlloc_Fragmented(b *testing.B) {
	for _, gap := range []int{2, 64, 4096} {
		b.Run(fmt.Sprintf("gap=%d", gap), func(b *testing.B) {
			s := newFragmentedSpace(b, gap)
			random := rand.New(rand.NewPCG(1, 2))
			for b.Loop() {
				no := mustAlloc(b, s, 1, page.No(random.Uint64N(uint64(s.NextPage()))))
				mustFree(b, s, no, 1)
			}
		})
	}
}

// BenchmarkAlloc_Miss requests two consecutive pages from a file that has only isolated free pages.
// Space remembers a failed search of a span (see Hints), so each iteration also allocates and frees
// a single page, which forces a new search of that page's span.
func BenchmarkAlloc_Miss(b *testing.B) {
	for _, gap := range []int{2, 64} {
		b.Run(fmt.Sprintf("gap=%d", gap), func(b *testing.B) {
			s := newFragmentedSpace(b, gap)
			for b.Loop() {
				no := mustAlloc(b, s, 1, 0)
				run := mustAlloc(b, s, 2, 0)
				mustFree(b, s, run, 2)
				mustFree(b, s, no, 1)
			}
		})
	}
}

// BenchmarkAlloc_LastRun measures Fit, the search that Alloc uses, for a run that exists only at
// the end of a span whose other free pages are isolated.
func BenchmarkAlloc_LastRun(b *testing.B) {
	cells := make(freespace.Cells, freespace.SpanPages/8)
	for i := range cells {
		cells[i] = 0x55
	}
	cells[len(cells)-1] = 0
	for _, near := range []int{0, freespace.SpanPages - 1} {
		b.Run(fmt.Sprintf("near=%d", near), func(b *testing.B) {
			for b.Loop() {
				if _, ok := freespace.Fit(cells, freespace.SpanPages, 8, near); !ok {
					b.Fatal("Fit found no run")
				}
			}
		})
	}
}
