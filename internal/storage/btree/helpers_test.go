package btree_test

import (
	"bytes"
	"errors"
	"hash/maphash"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// memPages is an in-memory Pages that detects violations of its contract: writing to a page that
// was not copied, using a page's old bytes after Copy or Free, freeing twice, and accessing freed
// pages.
type memPages struct {
	// the allocated pages and overflow runs, by the number of their first page
	runs     map[page.No][]byte
	writable map[page.No]bool // pages that this transaction has allocated or copied
	// checksums holds the hash of each page at the last commit.
	checksums map[page.No]uint64
	free      map[int][]page.No // freed runs by length, for reuse
	// the lowest page number never allocated; it starts at 3, as in an environment
	next          page.No
	failCountdown int // countdown to the page operation that fails; zero means never
	// the number of pages that Copy has duplicated
	copyCount int
}

var (
	errInjected   = errors.New("injected")
	errNoSuchPage = errors.New("no such page")
	sumSeed       = maphash.MakeSeed()
)

func newMemPages() *memPages {
	return &memPages{
		runs: map[page.No][]byte{}, writable: map[page.No]bool{}, checksums: map[page.No]uint64{}, free: map[int][]page.No{},
		next: 3,
	}
}

// shouldFail counts a page operation and reports whether it should fail.
func (m *memPages) shouldFail() bool {
	m.failCountdown--
	return m.failCountdown == 0
}

func (m *memPages) Page(no page.No) ([]byte, error) {
	if m.shouldFail() {
		return nil, errInjected
	}
	if run, ok := m.runs[no]; ok {
		return run, nil
	}
	return nil, errNoSuchPage
}

func (m *memPages) Alloc(pages int) (page.No, []byte, error) {
	if m.shouldFail() {
		return 0, nil, errInjected
	}
	no := m.next
	if list := m.free[pages]; len(list) > 0 {
		no, m.free[pages] = list[len(list)-1], list[:len(list)-1]
	} else {
		m.next += page.No(pages)
	}
	run := make([]byte, pages*page.SizeBytes)
	page.SetTx(run, 77)
	m.runs[no], m.writable[no] = run, true
	return no, run, nil
}

func (m *memPages) Copy(no page.No) ([]byte, error) {
	if m.shouldFail() {
		return nil, errInjected
	}
	run, ok := m.runs[no]
	if !ok {
		return nil, errNoSuchPage
	}
	if m.writable[no] {
		return run, nil
	}
	m.writable[no] = true
	m.copyCount++
	m.runs[no] = bytes.Clone(run)
	poison(run)
	return m.runs[no], nil
}

func (m *memPages) Free(no page.No) error {
	if m.shouldFail() {
		return errInjected
	}
	run, ok := m.runs[no]
	if !ok {
		return errNoSuchPage
	}
	poison(run)
	delete(m.runs, no)
	delete(m.writable, no)
	delete(m.checksums, no)
	m.free[len(run)/page.SizeBytes] = append(m.free[len(run)/page.SizeBytes], no)
	return nil
}

// poison overwrites bytes that the tree must no longer use, so that a stale reference fails the
// test.
func poison(b []byte) {
	for i := range b {
		b[i] = 0xDB
	}
}

// commit ends a transaction. It checks that pages that were not copied are unchanged, and that
// every page still has the transaction ID 77 that Alloc gave it. It then makes all pages read-only.
func (m *memPages) commit(t testing.TB) {
	t.Helper()
	for no, run := range m.runs {
		sum := maphash.Bytes(sumSeed, run)
		if old, ok := m.checksums[no]; ok && !m.writable[no] && old != sum {
			t.Fatalf("page %d was written to without Copy", no)
		}
		m.checksums[no] = sum
		if page.Tx(run) != 77 {
			t.Fatalf("page %d: the tree overwrote the transaction ID", no)
		}
	}
	clear(m.writable)
}

// fatalHelper is implemented by both *testing.T and *rapid.T.
type fatalHelper interface {
	Helper()
	Fatalf(format string, args ...any)
}
