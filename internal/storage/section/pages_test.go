package section_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
)

var errInjected = errors.New("injected page error")

// memPages is an in-memory section.Pages for a series of write transactions. It is as strict as
// possible: committed pages must not be modified, and pages that were not created must not be read.
type memPages struct {
	committed map[page.No][]byte
	pristine  map[page.No][]byte // a second copy of committed, to detect writes to it
	// changed holds the pages that were created or copied since the last commit.
	changed   map[page.No][]byte
	allocated map[page.No]int // lengths of the allocated runs, by first page
	next      page.No

	ops     int // number of page operations so far
	failAt  int // index of the operation that fails; -1 for none
	created int // pages created since the last commit
}

// newMemPages returns an empty memPages. Like a real file, it allocates pages from number 3.
func newMemPages() *memPages {
	return &memPages{
		committed: map[page.No][]byte{}, pristine: map[page.No][]byte{}, changed: map[page.No][]byte{},
		allocated: map[page.No]int{}, next: 3, failAt: -1,
	}
}

// countOp counts a page operation, and returns errInjected if it is the one that failAt selects.
func (m *memPages) countOp() error {
	m.ops++
	if m.ops-1 == m.failAt {
		return errInjected
	}
	return nil
}

func (m *memPages) Page(no page.No) ([]byte, error) {
	if err := m.countOp(); err != nil {
		return nil, err
	}
	for _, versions := range []map[page.No][]byte{m.changed, m.committed} {
		if p := versions[no]; p != nil {
			return p, nil
		}
	}
	return nil, fmt.Errorf("page %d was not created", no)
}

func (m *memPages) Copy(no page.No) ([]byte, error) {
	p, err := m.Page(no)
	if err != nil {
		return nil, err
	}
	if m.changed[no] == nil {
		m.changed[no] = bytes.Clone(p)
	}
	return m.changed[no], nil
}

func (m *memPages) AllocRun(pages int) (page.No, error) {
	if err := m.countOp(); err != nil {
		return 0, err
	}
	no := m.next
	m.next += page.No(pages)
	m.allocated[no] = pages
	return no, nil
}

func (m *memPages) Create(no page.No) ([]byte, error) {
	if err := m.countOp(); err != nil {
		return nil, err
	}
	if m.changed[no] != nil || m.committed[no] != nil || !m.isAllocated(no) {
		return nil, fmt.Errorf("page %d already exists or is not allocated", no)
	}
	m.created++
	m.changed[no] = make([]byte, page.SizeBytes)
	return m.changed[no], nil
}

func (m *memPages) isAllocated(no page.No) bool {
	for first, pages := range m.allocated {
		if no >= first && no < first+page.No(pages) {
			return true
		}
	}
	return false
}

func (m *memPages) Alloc(pages int) (page.No, []byte, error) {
	no, err := m.AllocRun(pages)
	if err != nil {
		return 0, nil, err
	}
	m.changed[no] = make([]byte, pages*page.SizeBytes)
	return no, m.changed[no], nil
}

func (m *memPages) Free(no page.No) error {
	p, err := m.Page(no)
	if err != nil {
		return err
	}
	return m.FreeRun(no, len(p)/page.SizeBytes)
}

func (m *memPages) FreeRun(first page.No, pages int) error {
	if err := m.countOp(); err != nil {
		return err
	}
	if m.allocated[first] != pages {
		return fmt.Errorf("freeing %d pages at %d, where %d are allocated", pages, first, m.allocated[first])
	}
	delete(m.allocated, first)
	for no := first; no < first+page.No(pages); no++ {
		for _, versions := range []map[page.No][]byte{m.changed, m.committed, m.pristine} {
			delete(versions, no)
		}
	}
	return nil
}

// commit ends a transaction, after it has checked that no committed page was modified in place.
func (m *memPages) commit(t testingT) {
	t.Helper()
	for no, p := range m.committed {
		if !bytes.Equal(p, m.pristine[no]) {
			t.Fatalf("committed page %d was written to", no)
		}
	}
	for no, p := range m.changed {
		m.committed[no], m.pristine[no] = p, bytes.Clone(p)
	}
	clear(m.changed)
	m.created = 0
}

// testingT is *testing.T or *rapid.T.
type testingT interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

func must(t testingT, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantValid checks that Check finds no problem, and reaches every allocated page exactly once.
func wantValid(t testingT, m *memPages, v section.View) {
	t.Helper()
	reached := map[page.No]int{}
	for err := range section.Check(v, func(no page.No, pages int) { reached[no] += pages }) {
		t.Fatalf("Check: %v", err)
	}
	if !maps.Equal(reached, m.allocated) {
		t.Fatalf("Check reached the runs %v, want the allocated runs %v", reached, m.allocated)
	}
}

// newRow returns n bytes whose contents depend on seed.
func newRow(seed, n int) []byte {
	r := make([]byte, n)
	for i := range r {
		r[i] = byte(seed*131 + i*7 + i>>8)
	}
	return r
}

func wantRow(t testingT, v section.View, id section.RowID, want []byte) {
	t.Helper()
	got, err := v.Get(id)
	must(t, err)
	if !bytes.Equal(got, want) {
		t.Fatalf("row %v: got %d bytes, want %d, or the contents differ", id, len(got), len(want))
	}
}

func wantRows(t testingT, v section.View, want map[section.RowID][]byte) {
	t.Helper()
	seen := 0
	for r, err := range v.Rows() {
		must(t, err)
		if data, ok := want[r.ID]; !ok || !bytes.Equal(data, r.Data) {
			t.Fatalf("row %v: got %d bytes, want %d, or the contents differ", r.ID, len(r.Data), len(data))
		}
		seen++
	}
	if seen != len(want) || int(v.State().Rows) != len(want) {
		t.Fatalf("Rows yielded %d rows and State counts %d, want %d", seen, v.State().Rows, len(want))
	}
}

// sortedIDs returns the model's IDs in order, which makes draws from them reproducible.
func sortedIDs(model map[section.RowID][]byte) []section.RowID {
	return slices.Sorted(maps.Keys(model))
}

func insert(t testing.TB, s *section.Sections, data []byte) section.RowID {
	t.Helper()
	id, err := s.Insert(data)
	must(t, err)
	return id
}
