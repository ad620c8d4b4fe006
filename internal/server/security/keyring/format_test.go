package keyring_test

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

// The offsets in docs/internals/format/key.md match the code. parseTable reads the first table
// after a heading, and names each field after the first run of lower-case letters in its
// description.
func TestFormat_MatchesDocumentation(t *testing.T) {
	text, err := os.ReadFile("../../../../docs/internals/format/key.md")
	if err != nil {
		t.Fatal(err)
	}
	parseTable := func(heading string) map[string][2]int {
		_, rest, _ := strings.Cut(string(text), heading)
		_, rest, _ = strings.Cut(rest, "| offset | bytes | field |\n|---|---|---|\n")
		rest, _, _ = strings.Cut(rest, "\n\n")
		fields := map[string][2]int{}
		for line := range strings.Lines(rest) {
			cells := strings.Split(strings.Trim(line, "|\n"), "|")
			off, _ := strconv.Atoi(strings.TrimSpace(cells[0]))
			n, _ := strconv.Atoi(strings.TrimSpace(cells[1]))
			name := strings.FieldsFunc(cells[2], func(r rune) bool { return r < 'a' || r > 'z' })[0]
			fields[name] = [2]int{off, n}
		}
		return fields
	}
	if diff := cmp.Diff(keyring.Layout.Head, parseTable("## Head")); diff != "" {
		t.Errorf("head: code (-) and document (+) differ:\n%s", diff)
	}
	if diff := cmp.Diff(keyring.Layout.Slot, parseTable("## Slot")); diff != "" {
		t.Errorf("slot: code (-) and document (+) differ:\n%s", diff)
	}
}

// A key file of format version 1 must remain readable forever. Its master key is sequentialKey(9),
// and its database key is sequentialKey(7).
func TestFormat_ReadsVersion1File(t *testing.T) {
	disk := newDisk(t)
	if err := disk.MkdirAll("data/Databases/shop"); err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile("testdata/key.v1")
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, disk, "data/Databases/shop/key", file)
	wantKey(t, openKeyring(t, textOptions(disk, sequentialKey(9))), database("shop", idA), *sequentialKey(7))
}

// Decoding never panics, and every accepted input encodes back to the same bytes, except for the
// reserved bytes.
func FuzzDecodeKeyFile(f *testing.F) {
	file, err := os.ReadFile("testdata/key.v1")
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte{})
	f.Add(file)
	// A file with two slots, made by repeating the slot of key.v1.
	f.Add(append(append(bytes.Clone(file[:10]), 2), append(file[11:], file[32:]...)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		reencoded, err := keyring.ReencodeKeyFile(b)
		if err != nil {
			return
		}
		clear(b[11:16]) // reserved bytes
		if !bytes.Equal(reencoded, b) {
			t.Fatalf("round trip = %x, want %x", reencoded, b)
		}
	})
}
