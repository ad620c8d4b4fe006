package archive

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// Each row has the offset of a field, the offset of its end, and the start of its description in
// the tables of docs/internals/format/backup.md.
func TestFormat_MatchesDocumentation(t *testing.T) {
	markdown := string(must(os.ReadFile("../../../../docs/internals/format/backup.md")))
	for _, field := range []struct {
		from, to int
		name     string
	}{
		{0, versionOff, fmt.Sprintf("magic: %q", magic)},
		{versionOff, contentOff, fmt.Sprint("version: ", Version)},
		{contentOff, cipherOff, fmt.Sprintf("content: %d pages, %d log, %d stream, %d manifest", pagesContent, logContent, streamContent, metadataContent)},
		{cipherOff, cipherOff + 1, "cipher"},
		{keyIDOff, saltOff, "key ID"},
		{saltOff, headerSumOff, "salt"},
		{headerSumOff, headerBytes, "checksum"},
		{frameSumOff, storedLengthOff, "checksum"},
		{storedLengthOff, rawLengthOff, "stored length"},
		{rawLengthOff, codecOff, "raw length"},
		{codecOff, flagsOff, fmt.Sprintf("codec: %d none, %d an S2 block, %d a zstd frame", uncompressedCodec, s2Codec, zstdCodec)},
		{flagsOff, frameHeaderBytes, "flags"},
		{recordTxOff, recordHashOff, "transaction"},
		{recordHashOff, recordPrevOff, "hash"},
		{recordPrevOff, recordTimeOff, "hash of the record before"},
		{recordTimeOff, recordLengthOff, "time"},
		{recordLengthOff, recordHeaderBytes, "length"},
	} {
		if row := fmt.Sprintf("| %d | %d | %s", field.from, field.to-field.from, field.name); !strings.Contains(markdown, row) {
			t.Errorf("docs/internals/format/backup.md has no row %q", row)
		}
	}
}
