package section_test

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/storage/section"
)

// docFields parses the format document, and returns the "| offset | bytes | field |" rows that have
// two numbers and a name.
func docFields(t *testing.T) map[string][2]int {
	t.Helper()
	text, err := os.ReadFile("../../../docs/internals/format/section.md")
	must(t, err)
	fields := map[string][2]int{}
	for line := range strings.Lines(string(text)) {
		cols := strings.Split(line, "|")
		if len(cols) < 5 {
			continue
		}
		off, err := strconv.Atoi(strings.TrimSpace(cols[1]))
		n, err2 := strconv.Atoi(strings.TrimSuffix(strings.TrimSpace(cols[2]), " each"))
		if name := strings.TrimSpace(cols[3]); err == nil && err2 == nil && name != "" {
			fields[name] = [2]int{off, n}
		}
	}
	return fields
}

func TestFormat_MatchesDocumentedFormat(t *testing.T) {
	if diff := cmp.Diff(docFields(t), section.Fields()); diff != "" {
		t.Errorf("-document +code\n%s", diff)
	}
}

// TestFormat_DataPage pins the exact bytes of a data page. A format change must update both this
// test and the document.
func TestFormat_DataPage(t *testing.T) {
	p := section.SamplePage()
	got := map[string][]byte{
		"lower, upper, dead": p[10:16],
		"first free, rows":   p[64:68],
		"slots":              p[68:80],
		"cells":              p[8192-14:],
	}
	want := map[string][]byte{
		// lower is 80, upper is 8192-14, and the removed row has 4 bytes
		"lower, upper, dead": {80, 0, 0xF2, 0x1F, 4, 0},
		// the first free slot is slot 1, which is stored plus one; there are two rows
		"first free, rows": {2, 0, 2, 0},
		// Slot 0 points to 8192-5. Slot 1 is free and ends the chain of free slots. Slot 2 points
		// to 8192-14.
		"slots": {0xFB, 0x1F, 5, 0, 0, 0, 0, 0, 0xF2, 0x1F, 5, 0},
		"cells": []byte("thirdgonefirst"),
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}
