package page

import (
	"encoding/binary"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/zeebo/xxh3"
)

// Seal stores the checksum of run in its MAC field, and changes nothing else.
//
// run is a whole page or a whole overflow run, that is, RunLen(run) pages. The checksum is the
// XXH3-64 of all of it, with the MAC field zeroed. It covers the page number, so a page written to
// the wrong location is detected.
func Seal(run []byte) {
	clear(MAC(run))
	binary.LittleEndian.PutUint64(MAC(run), xxh3.Hash(run))
}

// Verify checks that run is page no and has not changed since Seal. It does not modify run.
//
// Any error is a *ChecksumError. For an overflow run, pass at least its RunLen pages; any further
// bytes are ignored.
//
// mutation.AcceptMisplacedPage and mutation.SkipPageChecksums are deliberate bugs for mutation
// testing, and are never active in a normal build.
func Verify(run []byte, no No) error {
	if len(run) < SizeBytes {
		return &ChecksumError{No: no, Reason: BadSize}
	}
	if Number(run) != no && !mutation.Is(mutation.AcceptMisplacedPage) {
		return &ChecksumError{No: no, Want: uint64(no), Got: uint64(Number(run)), Reason: WrongNumber}
	}
	if OverflowBytes(run) > OverflowBytesMax || len(run) < RunLen(run)*SizeBytes {
		return &ChecksumError{No: no, Reason: BadSize}
	}
	run = run[:RunLen(run)*SizeBytes]
	want, macPadding := StoredChecksum(run), binary.LittleEndian.Uint64(MAC(run)[checksumBytes:])
	if got := checksum(run); (got != want || macPadding != 0) && !mutation.Is(mutation.SkipPageChecksums) {
		return &ChecksumError{No: no, Want: want, Got: got, Reason: BadChecksum}
	}
	return nil
}

// checksum hashes run as if its MAC field were zero. run may be in read-only memory.
func checksum(run []byte) uint64 {
	if len(run) == SizeBytes {
		p := [SizeBytes]byte(run) // copying the page is cheaper than hashing it in pieces
		clear(p[macOff : macOff+macBytes])
		return xxh3.Hash(p[:])
	}
	var header [HeaderBytes]byte
	copy(header[:], run)
	clear(header[macOff : macOff+macBytes])
	var h xxh3.Hasher
	_, _ = h.Write(header[:]) // never fails
	_, _ = h.Write(run[HeaderBytes:])
	return h.Sum64()
}

// Reason identifies why a page failed verification.
type Reason uint8

// The reasons for a ChecksumError.
const (
	BadChecksum Reason = iota // the bytes changed after they were sealed, or were never sealed
	WrongNumber               // the header has a different page number
	// there are fewer bytes than the page or run requires, or its overflow length is above the
	// limit
	BadSize
)

// String returns the reason in lower-case words.
func (r Reason) String() string {
	switch r {
	case BadChecksum:
		return "bad checksum"
	case WrongNumber:
		return "wrong number"
	case BadSize:
		return "bad size"
	default:
		return "unknown"
	}
}

// ChecksumError reports a page that failed verification.
type ChecksumError struct {
	No        No
	Want, Got uint64 // page numbers for WrongNumber; stored and computed checksums for BadChecksum; otherwise zero
	Reason    Reason
}

func (e *ChecksumError) Kind() fault.Kind { return fault.Corrupt }

func (e *ChecksumError) Error() string {
	switch e.Reason {
	case WrongNumber:
		return fmt.Sprintf("page %d: found page %d in its place", e.No, e.Got)
	case BadSize:
		return fmt.Sprintf("page %d: %v", e.No, e.Reason)
	default:
		return fmt.Sprintf("page %d: %v: stored %016x, computed %016x", e.No, e.Reason, e.Want, e.Got)
	}
}
