package btree_test

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// readFormatTable returns the offset and length columns of the table in
// docs/internals/format/btree.md whose first column has the given heading.
func readFormatTable(t *testing.T, heading string) [][2]string {
	t.Helper()
	file, err := os.Open("../../../docs/internals/format/btree.md")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var rows [][2]string
	inside := false
	for lines := bufio.NewScanner(file); lines.Scan(); {
		cells := strings.Split(strings.Trim(lines.Text(), "| "), "|")
		switch {
		case !strings.HasPrefix(lines.Text(), "|"):
			inside = false
		case strings.TrimSpace(cells[0]) == heading:
			inside = true
		case inside && !strings.HasPrefix(cells[0], "-"):
			rows = append(rows, [2]string{strings.TrimSpace(cells[0]), strings.TrimSpace(cells[1])})
		}
	}
	return rows
}

// Each field has a distinct value that fits into its first byte, so reading one byte at each
// documented offset must yield the fields in order.
func TestState_MatchesDocumentedFormat(t *testing.T) {
	state := btree.FixedState{
		Root: 0x11, Depth: 2, Entries: 0x33, LeafPages: 0x44, BranchPages: 0x55, OverflowPages: 0x66,
		ValueBytes: 7,
	}
	data := btree.AppendFixedState(nil, state)
	var got []byte
	for _, row := range readFormatTable(t, "state offset") {
		off, err := strconv.Atoi(row[0])
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, data[off])
	}
	if want := []byte{0x11, 2, 0x33, 0x44, 0x55, 0x66, 7}; !bytes.Equal(got, want) {
		t.Errorf("fields at the document's offsets: %x, want %x", got, want)
	}
	if len(data) != btree.FixedStateBytes || btree.FixedStateBytes != btree.StateBytes+1 {
		t.Errorf("encoded length = %d, FixedStateBytes = %d, StateBytes = %d; want the first two equal to StateBytes+1", len(data), btree.FixedStateBytes, btree.StateBytes)
	}
}

// In wantBytes, each row is one entry, and starts with the lengths of the key and the value. In the
// entry for "b", 0x80 is the overflow bit, and the value is a reference to page 4 with the length
// 9000 (0x2328).
func TestEntry_MatchesDocumentedFormat(t *testing.T) {
	want := [][2]string{{"0", "2"}, {"2", "2"}, {"4", "K"}, {"4 + K", "V"}}
	if diff := cmp.Diff(want, readFormatTable(t, "entry offset")); diff != "" {
		t.Fatalf("the documented offsets have changed:\n%s", diff)
	}
	want = [][2]string{{"0", "8"}, {"8", "4"}}
	if diff := cmp.Diff(want, readFormatTable(t, "reference offset")); diff != "" {
		t.Fatalf("the documented offsets have changed:\n%s", diff)
	}
	pages := newMemPages()
	tree := btree.New(pages, btree.State{})
	mustPut(t, tree, "abc", "value")                  // 12 bytes at the end of the page
	mustPut(t, tree, "b", strings.Repeat("x", 9_000)) // 17 bytes before that, with an overflow reference
	p := pages.runs[tree.State().Root]
	wantBytes := []byte{
		1, 0, 12, 0x80, 'b', 4, 0, 0, 0, 0, 0, 0, 0, 0x28, 0x23, 0, 0,
		3, 0, 5, 0, 'a', 'b', 'c', 'v', 'a', 'l', 'u', 'e',
	}
	if got := p[page.Upper(p):]; !bytes.Equal(got, wantBytes) {
		t.Errorf("entries\n%x, want\n%x", got, wantBytes)
	}
	// the offsets of the entries for "abc" and "b": 8180 and 8163
	if got, want := p[64:68], []byte{0xF4, 0x1F, 0xE3, 0x1F}; !bytes.Equal(got, want) {
		t.Errorf("slots %x, want %x", got, want)
	}
}

// A page has 8128 bytes after its 64-byte header, and an entry here takes 12: 8 for the key and 4
// for the value. The keys follow the header, and the values start where the keys of a full page
// would end.
func TestFixedPage_MatchesDocumentedFormat(t *testing.T) {
	pages := newMemPages()
	tree := btree.NewFixed(pages, btree.FixedState{ValueBytes: 4})
	for _, key := range []uint64{9, 5} {
		if err := tree.Put(key, binary.LittleEndian.AppendUint32(nil, uint32(key*10))); err != nil {
			t.Fatal(err)
		}
	}
	p := pages.runs[tree.State().Root]
	const capacity = 8128 / 12
	if got, want := page.Upper(p), 64+8*capacity; got != want {
		t.Errorf("upper %d, want %d", got, want)
	}
	if got, want := p[64:page.Lower(p)], []byte{5, 0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0}; !bytes.Equal(got, want) {
		t.Errorf("keys %x, want %x", got, want)
	}
	if got, want := p[page.Upper(p):page.Upper(p)+8], []byte{50, 0, 0, 0, 90, 0, 0, 0}; !bytes.Equal(got, want) {
		t.Errorf("values %x, want %x", got, want)
	}
}
