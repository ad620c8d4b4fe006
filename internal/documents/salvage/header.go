package salvage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// File names in the directory of an environment. docs/internals/format/environment.md describes
// them, and the layout of a header.
const (
	dataName    = "data"
	lockName    = "lock"
	journalsDir = "journals"
	compactName = "compact" // the compacted environment that is being built
	swapName    = "swap"    // once this exists, the compacted environment replaces the old one
)

// headerNames are the two header files. They agree, unless one of them was being written.
var headerNames = [2]string{"header.one", "header.two"}

// The header fields that salvage needs. All numbers are little-endian.
const (
	headerBytes = 4096

	headerMagic uint64 = 0x31766e656b6f6f72 // "rookenv1"

	headerMagicOff    = 0
	headerVersionOff  = 8
	headerPageSizeOff = 12
	headerEnvOff      = 16
	headerSequenceOff = 32
	headerTxOff       = 40
	headerNextPageOff = 48
	headerChecksumOff = 4088

	headerVersionPlain     = 1
	headerVersionEncrypted = 2
)

// header is a decoded header file. The data file holds all transactions up to tx, in pages below
// nextPage.
type header struct {
	encrypted bool
	env       journal.EnvID
	// sequence counts the writes of headers, so the header with the higher value is newer.
	sequence uint64
	tx       uint64
	nextPage page.No
}

// decodeHeader decodes a header file. problem describes why it is invalid, or is "".
func decodeHeader(b []byte) (h header, problem string) {
	switch {
	case len(b) != headerBytes:
		return header{}, fmt.Sprintf("%d bytes long", len(b))
	case binary.LittleEndian.Uint64(b[headerMagicOff:]) != headerMagic:
		return header{}, "not a header"
	case xxh3.Hash(b[:headerChecksumOff]) != binary.LittleEndian.Uint64(b[headerChecksumOff:]):
		return header{}, "checksum mismatch"
	}
	version := binary.LittleEndian.Uint32(b[headerVersionOff:])
	if version < headerVersionPlain || version > headerVersionEncrypted ||
		binary.LittleEndian.Uint32(b[headerPageSizeOff:]) != page.SizeBytes {
		return header{}, fmt.Sprintf("format %d, which this version does not read", version)
	}
	return header{
		encrypted: version == headerVersionEncrypted,
		env:       journal.EnvID(b[headerEnvOff : headerEnvOff+16]),
		sequence:  binary.LittleEndian.Uint64(b[headerSequenceOff:]),
		tx:        binary.LittleEndian.Uint64(b[headerTxOff:]),
		nextPage:  page.No(binary.LittleEndian.Uint64(b[headerNextPageOff:])),
	}, ""
}

// readHeaders returns the newest valid header, or nil if there is none, and a report for each
// header file.
func readHeaders(fsys vfs.FS, dir string) (newest *header, reports []HeaderReport) {
	for _, name := range headerNames {
		report := HeaderReport{File: name}
		b, err := vfs.ReadFile(fsys, path.Join(dir, name))
		h, problem := decodeHeader(b)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			report.Problem = "missing"
		case err != nil:
			report.Problem = err.Error()
		case problem != "":
			report.Problem = problem
		default:
			report.Transaction = h.tx
			if newest == nil || h.sequence > newest.sequence {
				newest = &h
			}
		}
		reports = append(reports, report)
	}
	return newest, reports
}
