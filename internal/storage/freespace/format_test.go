package freespace_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
)

func TestFormat_MatchesDocumentedConstants(t *testing.T) {
	text, err := os.ReadFile("../../../docs/internals/format/freespace.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []string{
		fmt.Sprintf("| first bitmap page | %d |", freespace.FirstPage),
		fmt.Sprintf("| pages in a span | %d |", freespace.SpanPages),
		fmt.Sprintf("| longest run | %d |", freespace.RunPagesMax),
	} {
		if !strings.Contains(string(text), row) {
			t.Errorf("the format document does not contain %q", row)
		}
	}
}

// The bitmap page and the 20 allocated pages make cells 0 to 20 busy, which gives the bytes FF FF
// 1F. Freeing the page of cell 11 then turns the second byte into F7.
func TestFormat_MatchesDocumentedBitOrder(t *testing.T) {
	s, pages := newSpace(t)
	mustAlloc(t, s, 20, 0)
	mustFree(t, s, freespace.FirstPage+11, 1) // cell 11 is bit 3 of byte 1
	got := page.Payload(pages.current[freespace.FirstPage])[:4]
	if want := []byte{0xFF, 0xF7, 0x1F, 0}; string(got) != string(want) {
		t.Errorf("cells %x, want %x", got, want)
	}
}
