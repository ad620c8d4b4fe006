package zdict

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The offsets in docs/internals/format/compression.md must match the constants in the code. want
// lists the document's tables in order: a plain value, a compressed value, a fast value, a
// segment, a dictionary record, a file of copies, and that file's body.
func TestFormat_MatchesDocumentation(t *testing.T) {
	text, err := os.ReadFile("../../../../docs/internals/format/compression.md")
	if err != nil {
		t.Fatal(err)
	}
	row := func(off, bytes int, field string) string { return fmt.Sprintf("%d %d %s", off, bytes, field) }
	want := [][]string{
		{row(0, 1, "kind"), "1 … value"},
		{row(0, 1, "kind"), "1 1…5 dictionary", "… 1…4 length", "… … blocks"},
		{row(0, 1, "kind"), "1 1…4 length", "… … rest"},
		{
			row(0, len(segmentMarker)+1, "marker"), row(len(segmentMarker)+1, headerDigits*digitBytes, "lengths"),
			fmt.Sprintf("%d %d…%d padding", segmentHeaderBytes, 1+paddingLiterals, paddingLiterals*(1+tagBytesMax)), "… … ordinary",
		},
		{
			row(recordVersionOff, 1, "version"), row(recordZeroOff, 3, "zero"), row(recordIDOff, 4, "id"), row(recordTrainedOff, 8, "time"),
			row(recordSamplesOff, 4, "samples"), row(recordRatioOff, 4, "ratio"), row(recordNameBytesOff, 4, "name"),
			row(recordDictBytesOff, 4, "dictionary"), row(recordChecksumOff, 8, "checksum"), fmt.Sprintf("%d … name", recordHeaderBytes),
		},
		{
			row(copiesMagicOff, 8, "magic"), row(copiesVersionOff, 4, "version"), row(copiesFlagsOff, 4, "flags"),
			row(copiesBodyLengthOff, 8, "body"), row(copiesChecksumOff, 8, "checksum"), fmt.Sprintf("%d … body", copiesHeaderBytes),
		},
		{row(bodyNextOff, 4, "next"), row(bodyCountOff, 4, "number"), fmt.Sprintf("%d … records", bodyHeaderBytes)},
	}
	if diff := cmp.Diff(want, documentedTables(string(text))); diff != "" {
		t.Errorf("code (-) and document (+) differ:\n%s", diff)
	}
	for _, phrase := range []string{
		fmt.Sprintf("kind: 0x%X", kindPlain), fmt.Sprintf("kind: 0x%X", kindCompressed),
		fmt.Sprintf("kind: 0x%X", kindFast), fmt.Sprintf("magic: %q", copiesMagic),
		fmt.Sprintf("version: %d", recordVersion), fmt.Sprintf("version: %d", copiesVersion), fmt.Sprintf("%d = the body is encrypted", flagSealed),
		fmt.Sprintf("bytes 0 to %d", copiesAssociatedBytes-1), CopyNames()[0], CopyNames()[1],
		fmt.Sprintf("at most %d |", NameBytesMax), "at most " + formatThousands(DictionaryBytesMax), "1 to " + formatThousands(RawBytesMax),
	} {
		if !strings.Contains(string(text), phrase) {
			t.Errorf("docs/internals/format/compression.md does not contain %q", phrase)
		}
	}
	if got, want := documentedExample(t, string(text)), exampleValue(t); !bytes.Equal(got, want) {
		t.Errorf("the example is % x, want % x", got, want)
	}
}

// exampleValue returns the stored form that the document shows as its example: 64 times the letter
// a, compressed without a dictionary.
func exampleValue(t *testing.T) []byte {
	t.Helper()
	e, err := NewEncoder(nil)
	if err != nil {
		t.Fatal(err)
	}
	return e.Append(nil, bytes.Repeat([]byte("a"), 64))
}

// documentedTables returns the rows of each table whose first column is an offset. Each row has the
// offset, the size, and the first word of the field's description.
func documentedTables(text string) (tables [][]string) {
	inside := false
	for line := range strings.Lines(text) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		switch {
		case !strings.HasPrefix(line, "|"):
			inside = false
		case cells[0] == "offset":
			inside, tables = true, append(tables, nil)
		case inside && !strings.HasPrefix(cells[0], "---"):
			word, _, _ := strings.Cut(cells[2], " ")
			last := len(tables) - 1
			tables[last] = append(tables[last], strings.Join([]string{cells[0], cells[1], strings.TrimRight(word, ":,")}, " "))
		}
	}
	return tables
}

// documentedExample returns the bytes of the example in the document.
func documentedExample(t *testing.T, text string) []byte {
	t.Helper()
	_, text, _ = strings.Cut(text, "<!-- example -->\n```text\n")
	text, _, _ = strings.Cut(text, "```")
	var all []byte
	for line := range strings.Lines(text) {
		digits, _, _ := strings.Cut(line, "|")
		b, err := hex.DecodeString(strings.Join(strings.Fields(digits), ""))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, b...)
	}
	return all
}

// formatThousands formats n with thousands separators.
func formatThousands(n int) string {
	digits := slices.Collect(strings.SplitSeq(fmt.Sprint(n), ""))
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = slices.Insert(digits, i, ",")
	}
	return strings.Join(digits, "")
}
