package section_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// fixture is a Sections over in-memory pages, which is checked for consistency when the test ends.
type fixture struct {
	*testing.T
	*section.Sections
	pages *memPages
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{T: t, pages: newMemPages()}
	f.Sections = section.New(f.pages, section.State{})
	t.Cleanup(func() {
		if !t.Failed() {
			wantValid(t, f.pages, f.View)
		}
	})
	return f
}

// insert inserts a row of n bytes, whose contents depend on n.
func (f *fixture) insert(n int) section.RowID {
	f.Helper()
	return insert(f, f.Sections, newRow(n, n))
}

// wantRow checks that the row with the given ID is the one that insert(n) writes.
func (f *fixture) wantRow(id section.RowID, n int) {
	f.Helper()
	wantRow(f, f.View, id, newRow(n, n))
}

func TestInsert_ModifiesOnePageWithoutHeapAllocations(t *testing.T) {
	f := newFixture(t)
	data := newRow(1, 200)
	insert(f, f.Sections, data)
	f.pages.commit(t)
	for range 30 {
		insert(f, f.Sections, data)
	}
	if len(f.pages.changed) != 1 {
		t.Errorf("%d pages changed, want 1", len(f.pages.changed))
	}
	// only a few iterations, so that all rows still fit into the first page
	allocs := testing.AllocsPerRun(5, func() {
		if _, err := f.Insert(data); err != nil {
			t.Fatal(err)
		}
	})
	if allocs != 0 {
		t.Errorf("%v allocations, want none", allocs)
	}
	id := f.insert(100)
	if allocs := testing.AllocsPerRun(100, func() { _, _ = f.Get(id) }); allocs != 0 {
		t.Errorf("Get: %v allocations, want none", allocs)
	}
}

func TestInsert_CreatesPagesLazily(t *testing.T) {
	f := newFixture(t)
	f.insert(10)
	if f.pages.created != 2 { // the header and one data page, out of eight allocated pages
		t.Errorf("%d pages created, want 2", f.pages.created)
	}
	if got := f.State().Pages; got != section.SectionPagesMin {
		t.Errorf("%d pages allocated, want %d", got, section.SectionPagesMin)
	}
}

func TestInsert_DoublesSectionSize(t *testing.T) {
	f := newFixture(t)
	var got []uint64
	for pages := uint64(0); len(got) < 8; {
		f.insert(section.CellBytesMax)
		if current := f.State().Pages; current != pages {
			got = append(got, current-pages)
			pages = current
		}
	}
	if diff := cmp.Diff([]uint64{8, 16, 32, 64, 128, 256, 512, 512}, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

func TestInsert_FitsExactlyTwoLargestCellsInPage(t *testing.T) {
	f := newFixture(t)
	first := f.insert(section.CellBytesMax)
	second := f.insert(section.CellBytesMax)
	if first.Page() != second.Page() || first.Slot() != 0 || second.Slot() != 1 {
		t.Errorf("got ids %v and %v, want both in one page", first, second)
	}
	if f.insert(0).Page() == first.Page() {
		t.Error("a row was inserted into a full page, want a new page")
	}
}

// A page has at most 1023 slots, so row 1024 goes to another page, although the first page still
// has free bytes.
func TestInsert_EmptyRowsUseAllSlots(t *testing.T) {
	f := newFixture(t)
	first := f.insert(0)
	for range 1022 {
		f.insert(0)
	}
	last := f.insert(0)
	if first.Page() == last.Page() || last.Slot() != 0 {
		t.Errorf("row 1024 has ID %v and the first row has %v, want slot 0 of another page", last, first)
	}
	must(t, f.Delete(first))
	wantRow(t, f.View, last, nil)
}

func TestInsert_RejectsOversizedRow(t *testing.T) {
	f := newFixture(t)
	_, _, err := f.ReserveInsert(section.RowBytesMax + 1)
	var sizeErr *section.RowSizeError
	if !errors.As(err, &sizeErr) || fault.Of(err) != fault.TooLarge {
		t.Errorf("got %v, want *RowSizeError", err)
	}
	id := f.insert(1)
	if _, _, err := f.ReserveReplace(id, section.RowBytesMax+1); !errors.As(err, &sizeErr) {
		t.Errorf("got %v, want *RowSizeError", err)
	}
	f.wantRow(id, 1)
}

// The lengths move the row back and forth between its cell and an overflow run. The last two are
// CellBytesMax and one more.
func TestReplace_KeepsIDWhileRowFitsPage(t *testing.T) {
	f := newFixture(t)
	id, neighbour := f.insert(3000), f.insert(3000)
	for _, n := range []int{3000, 100, 5000, 0, 4000, 20_000, 21_000, 50_000, 7, 4058, 4059} {
		got, err := f.Replace(id, newRow(n, n))
		must(t, err)
		if got != id {
			t.Fatalf("a row of %d bytes moved from %v to %v, want it to keep its ID", n, id, got)
		}
		f.wantRow(id, n)
		f.wantRow(neighbour, 3000)
		wantValid(t, f.pages, f.View)
	}
}

func TestReplace_MovesWhenThePageIsFull(t *testing.T) {
	f := newFixture(t)
	id, neighbour := f.insert(100), f.insert(section.CellBytesMax)
	f.insert(3800)
	moved, err := f.Replace(id, newRow(2000, 2000))
	must(t, err)
	if moved.Page() == id.Page() {
		t.Errorf("row %v stayed in its page as %v, want it moved to another page", id, moved)
	}
	f.wantRow(moved, 2000)
	f.wantRow(neighbour, section.CellBytesMax)
	var noRow *section.NoRowError
	if _, err := f.Get(id); !errors.As(err, &noRow) || noRow.ID != id || fault.Of(err) != fault.Corrupt {
		t.Errorf("Get of the old ID: got %v, want *NoRowError", err)
	}
}

func TestReplace_ChangesOnlyOverflowRunIfRowNeedsSameNumberOfPages(t *testing.T) {
	f := newFixture(t)
	id := f.insert(20_000)
	f.pages.commit(t)
	_, err := f.Replace(id, newRow(20_100, 20_100))
	must(t, err)
	f.wantRow(id, 20_100)
	if len(f.pages.changed) != 1 {
		t.Errorf("%d runs and pages changed, want 1", len(f.pages.changed))
	}
	_, err = f.Replace(id, newRow(20_000, 20_000))
	must(t, err)
	for _, run := range f.pages.changed {
		if !bytes.Equal(run[page.HeaderBytes+20_000:], make([]byte, len(run)-page.HeaderBytes-20_000)) {
			t.Error("the run still holds the end of the longer row, want zeros")
		}
	}
}

func TestReplace_UsesLastFreeByteOfPage(t *testing.T) {
	f := newFixture(t)
	id, neighbour := f.insert(100), f.insert(3500)
	usableBytes := page.SizeBytes - 68 - 3*4 // slots begin at offset 68 and take 4 bytes each
	f.insert(usableBytes - 100 - 3500 - 500)
	grown, err := f.Replace(id, newRow(600, 600))
	must(t, err)
	if grown != id {
		t.Errorf("row %v moved to %v, want it to grow by 500 bytes into the 500 free bytes of its page", id, grown)
	}
	f.wantRow(id, 600)
	moved, err := f.Replace(id, newRow(601, 601))
	must(t, err)
	if moved == id {
		t.Error("a row in a full page grew by one byte in place, want it moved")
	}
	f.wantRow(moved, 601)
	f.wantRow(neighbour, 3500)
}

func TestReplace_CompactsCellsAndStubs(t *testing.T) {
	f := newFixture(t)
	var ids []section.RowID
	lengths := []int{1000, 9000, 1000, 0, 1000, 20_000, 1000}
	for _, n := range lengths {
		ids = append(ids, f.insert(n))
	}
	for _, i := range []int{0, 2, 4} { // leaves holes between stubs
		lengths[i] = 10
		_, err := f.Replace(ids[i], newRow(10, 10))
		must(t, err)
	}
	lengths[6] = 4000
	f.insert(3000) // uses up the contiguous free space, so that growing a row requires compaction
	got, err := f.Replace(ids[6], newRow(4000, 4000))
	must(t, err)
	if got != ids[6] {
		t.Fatalf("row %v moved to %v, want it to keep its ID", ids[6], got)
	}
	for i, id := range ids {
		f.wantRow(id, lengths[i])
	}
}

func TestDelete_MakesSpaceReusable(t *testing.T) {
	for _, n := range []int{1000, 1900, 3000, section.CellBytesMax} {
		f := newFixture(t)
		var ids []section.RowID
		for range 300 {
			ids = append(ids, f.insert(n))
		}
		pages := f.State().Pages
		// each round replaces another 10 consecutive rows out of every 200, and so empties
		// different pages
		for round := range 60 {
			inRound := func(i int) bool { return i/10%20 == round%20 }
			for i := range ids {
				if inRound(i) {
					must(t, f.Delete(ids[i]))
				}
			}
			for i := range ids {
				if inRound(i) {
					ids[i] = f.insert(n)
				}
			}
		}
		if got := f.State().Pages; got > pages {
			t.Errorf("rows of %d bytes: %d pages after deleting and reinserting, want at most %d", n, got, pages)
		}
		for _, id := range ids {
			f.wantRow(id, n)
		}
	}
}

func TestDelete_FreesEmptySectionsExceptActive(t *testing.T) {
	f := newFixture(t)
	var ids []section.RowID
	for range 500 {
		ids = append(ids, f.insert(3000))
	}
	for _, id := range ids {
		must(t, f.Delete(id))
	}
	if got := f.State(); got.Sections != 1 || got.Rows != 0 || got.Bytes != 0 || len(f.pages.allocated) != 1 {
		t.Errorf("state after deleting all rows = %+v, want one empty section", got)
	}
	f.wantRow(f.insert(10), 10)
}

// The test builds invalid row IDs itself: the low 10 bits of an ID are the slot, and the rest is
// the page number.
func TestSections_RejectsUnknownRowID(t *testing.T) {
	f := newFixture(t)
	id := f.insert(10)
	var noRow *section.NoRowError
	if err := f.Delete(id + 1); !errors.As(err, &noRow) {
		t.Errorf("got %v, want *NoRowError", err)
	}
	if _, err := f.Replace(id+1, nil); !errors.As(err, &noRow) {
		t.Errorf("got %v, want *NoRowError", err)
	}
	var corrupt *section.CorruptError
	idInHeaderPage := section.RowID((id.Page() - 1) << 10)
	if _, err := f.Get(idInHeaderPage); !errors.As(err, &corrupt) || fault.Of(err) != fault.Corrupt {
		t.Errorf("got %v, want *CorruptError", err)
	}
}

func TestRows_StopsOnBreak(t *testing.T) {
	f := newFixture(t)
	for range 20 {
		f.insert(1000)
	}
	seen := 0
	for _, err := range f.Rows() {
		must(t, err)
		if seen++; seen == 7 {
			break
		}
	}
	if seen != 7 {
		t.Errorf("saw %d rows, want 7", seen)
	}
}

func TestDump_ShowsSectionsPagesAndRows(t *testing.T) {
	f := newFixture(t)
	f.insert(10)
	f.insert(9000)
	must(t, f.Delete(f.insert(20)))
	var got strings.Builder
	must(t, section.Dump(&got, f.View))
	want := `sections 1 rows 2 bytes 9010 pages 8 overflow pages 2 active 4
section 3 pages 8 made 1 list 3
  page 4 level 0 room 8094 rows 2 slots 3
    row 4:0 10 bytes
    row 4:1 9000 bytes in run 11
`
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

func TestDecodeState_RejectsInconsistentState(t *testing.T) {
	good := section.State{
		First: 3, Active: 4, FreeLists: [3]page.No{5, 6, 7},
		Sections: 8, Rows: 9, Bytes: 10, Pages: 11, OverflowPages: 12,
	}
	encoded := section.AppendState(nil, good)
	got, rest, err := section.DecodeState(encoded)
	if err != nil || len(rest) != 0 || got != good {
		t.Errorf("DecodeState = %+v, %d bytes left, %v, want the encoded state and nothing left", got, len(rest), err)
	}
	wantCorrupt := func(src []byte) {
		t.Helper()
		if _, _, err := section.DecodeState(src); fault.Of(err) != fault.Corrupt {
			t.Errorf("DecodeState = %v, want an error of kind Corrupt", err)
		}
	}
	wantCorrupt(nil)
	wantCorrupt(encoded[:section.StateBytes-1])
	wantCorrupt(section.AppendState(nil, section.State{First: 3, Sections: 1})) // no active page
	wantCorrupt(section.AppendState(nil, section.State{First: 3, Active: 4}))   // section count of zero
	wantCorrupt(section.AppendState(nil, section.State{Rows: 1}))               // rows without a section
}

// TestCheck_DetectsCorruptMetadata changes, one at a time, each byte that describes the location of
// rows and pages.
func TestCheck_DetectsCorruptMetadata(t *testing.T) {
	f := newFixture(t)
	for i := range 30 {
		f.insert(1 + 500*(i%9))
	}
	f.pages.commit(t)
	for no, p := range f.pages.committed {
		for _, off := range metadataOffsets(p) {
			p[off]++
			if len(collectProblems(f.View)) == 0 {
				t.Errorf("page %d (%v), byte %d changed: Check found nothing", no, page.KindOf(p), off)
			}
			p[off]--
		}
	}
	for i := range 10 { // each number of the encoded State
		encoded := section.AppendState(nil, f.State())
		encoded[8*i]++
		state, _, err := section.DecodeState(encoded)
		if err == nil && len(collectProblems(section.NewView(f.pages, state))) == 0 {
			t.Errorf("field %d of the encoded state changed: Check found nothing", i)
		}
	}
}

func collectProblems(v section.View) []error {
	return slices.Collect(section.Check(v, nil))
}

// metadataOffsets returns the offsets of the bytes in p that describe structure rather than row
// contents; see the layouts in format.go. In a data page, these include the slots. In a header
// page, they are all fields except the padding at offsets 69 to 71, up to the end of the 511
// free-space levels at offset 104.
func metadataOffsets(p []byte) []int {
	var offs []int
	add := func(from, to int) {
		for off := from; off < to; off++ {
			offs = append(offs, off)
		}
	}
	add(0, 9) // number, kind
	if page.KindOf(p) == page.SectionData {
		add(10, 16) // lower, upper, dead
	}
	add(28, 36) // owner
	switch page.KindOf(p) {
	case page.SectionData:
		add(page.HeaderBytes, page.Lower(p))
	case page.SectionHeader:
		add(page.HeaderBytes, 69)
		add(72, 104+511)
	}
	return offs
}

// FuzzPages writes the fuzzed bytes into one of the pages, at offset off, and checks that no
// operation panics afterwards. The seeds corrupt a slot, the fields lower and upper of a data page,
// and a section header.
func FuzzPages(f *testing.F) {
	f.Add(uint16(70), []byte{0xFF, 0xFF}, uint8(1))
	f.Add(uint16(10), []byte{0, 0, 0, 0}, uint8(1))
	f.Add(uint16(64), bytes.Repeat([]byte{9}, 100), uint8(0))
	f.Fuzz(func(t *testing.T, off uint16, damage []byte, pageChoice uint8) {
		m := newMemPages()
		s := section.New(m, section.State{})
		var ids []section.RowID
		for i := range 12 {
			ids = append(ids, insert(t, s, newRow(i, 97*i*i)))
		}
		pageNos := []page.No{3, 4, 5, 11} // header, data page, data page, overflow run
		p := m.changed[pageNos[int(pageChoice)%len(pageNos)]]
		copy(p[int(off)%len(p):], damage)
		_ = collectProblems(s.View)
		for _, err := range s.Rows() {
			_ = err
		}
		for i, id := range ids {
			_, _ = s.Get(id)
			_, _ = s.Replace(id, newRow(i, 5000-97*i))
		}
		for i := range 12 {
			_, _ = s.Insert(newRow(i, 300*i))
			_ = s.Delete(ids[i])
		}
		_ = section.Drop(m, s.State())
	})
}
