package section_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// countingPrefetcher is a page.Prefetcher that counts the locations it is asked to prefetch.
type countingPrefetcher struct {
	*memPages
	locations int
}

func (p *countingPrefetcher) InMemory() bool { return true }

func (p *countingPrefetcher) Prefetch(at []page.Location) uint64 {
	p.locations += len(at)
	return 0
}

// The test fetches batches of every size from 0 to BatchMax. Each batch prefetches each of its
// pages once.
func TestGetBatch_MatchesGet(t *testing.T) {
	f := newFixture(t)
	var ids []section.RowID
	for i := range section.BatchMax {
		ids = append(ids, f.insert(i*100)) // the longest rows have overflow runs
	}
	reader := &countingPrefetcher{memPages: f.pages}
	view := section.NewView(reader, f.State())
	if got := view.BatchSize(); got != section.BatchMax {
		t.Errorf("batch size %d, want %d for pages in memory", got, section.BatchMax)
	}
	if got := f.BatchSize(); got != 1 {
		t.Errorf("batch size %d, want 1 for a reader without prefetching", got)
	}
	var batch section.Batch
	want := 0
	for n := range section.BatchMax + 1 {
		want += len(slices.CompactFunc(slices.Clone(ids[:n]), func(a, b section.RowID) bool { return a.Page() == b.Page() }))
		copy(batch.IDs[:], ids)
		got, err := view.GetBatch(&batch, n)
		if err != nil || got != n {
			t.Fatalf("GetBatch of %d rows = %d, %v, want all rows and no error", n, got, err)
		}
		for i, id := range ids[:n] {
			if want, err := f.Get(id); err != nil || !bytes.Equal(batch.Rows[i], want) {
				t.Fatalf("row %d of %d: got %d bytes, want %d (%v)", i, n, len(batch.Rows[i]), len(want), err)
			}
		}
	}
	if reader.locations != want {
		t.Errorf("prefetched %d locations, want %d", reader.locations, want)
	}
}

// An error in one row does not hide the rows before it. wantErrorAfter takes the number of rows
// that GetBatch must return before the error, followed by the IDs.
//
// The test builds invalid row IDs itself: the low 10 bits of an ID are the slot, and the rest is
// the page number. Thus first + 1000 is an unused slot of an existing page.
func TestGetBatch_StopsAtFirstError(t *testing.T) {
	f := newFixture(t)
	first, second := f.insert(10), f.insert(5000)
	missing := first + 1000
	beyondFile := section.RowID(1<<40) << 10
	wantErrorAfter := func(want int, ids ...section.RowID) error {
		t.Helper()
		var batch section.Batch
		got, err := f.GetBatch(&batch, copy(batch.IDs[:], ids))
		if got != want || err == nil {
			t.Errorf("%v: got %d rows, %v, want %d and an error", ids, got, err, want)
		}
		return err
	}
	var noRow *section.NoRowError
	if err := wantErrorAfter(1, first, missing, second); !errors.As(err, &noRow) || noRow.ID != missing {
		t.Errorf("got %v, want *NoRowError for %v", err, missing)
	}
	if err := wantErrorAfter(1, second, missing, beyondFile); !errors.As(err, &noRow) {
		t.Errorf("got %v, want the error of the earlier row", err)
	}
	_ = wantErrorAfter(2, first, second, beyondFile)
	_ = wantErrorAfter(0, beyondFile, first)
	var corrupt *section.CorruptError
	if err := wantErrorAfter(0, section.RowID(uint64(f.State().First)<<10)); !errors.As(err, &corrupt) {
		t.Errorf("got %v, want *CorruptError for a header page", err)
	}
}
