package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/zeebo/xxh3"
)

// ErrNoSuccessor reports that the journals do not contain the next record that a Follower needs.
var ErrNoSuccessor = errors.New("the next record is not in the journals")

// Follower reads committed records while the writer keeps appending. It returns them as they are
// stored, without decompressing or decrypting them, so it needs no cipher. The caller must prevent
// the files from being retired. A Follower never reads past the end position that it was given,
// because a write may be in progress there.
type Follower struct {
	opts Options
	// the point after the last record read; the next record may be in a later file, and the file
	// that current.Journal names may no longer exist
	current     Start
	end         Position
	window      fileWindow
	fileNumbers []uint64 // numbers of the files up to end; loaded on first use
}

// Follow returns a Follower for the records between the two given positions. The caller must close
// it.
func Follow(opts Options, from Start, end Position) *Follower {
	return &Follower{opts: opts, current: from, end: end, window: fileWindow{mode: vfs.ReadOnce}}
}

// Current returns the point just after the last record read.
func (f *Follower) Current() Start { return f.current }

// Close closes the Follower's open file, if any.
func (f *Follower) Close() { f.window.close() }

// Next returns the successor of the last record read, without its padding. The bytes are valid
// until the next call. Next returns ErrNoSuccessor if the journals have no such record before the
// Follower's end position.
func (f *Follower) Next() (Header, []byte, error) {
	for pos := f.current.Position; ; {
		h, record, err := f.read(pos)
		if err != nil {
			return Header{}, nil, err
		}
		if record != nil && h.Tx == f.current.Tx+1 && h.Prev == f.current.Hash {
			pos.Off += int64(paddedBytes(len(record)))
			f.current = Start{Position: pos, Tx: h.Tx, Hash: h.Hash}
			return h, record, nil
		}
		if err := f.loadFileNumbers(); err != nil {
			return Header{}, nil, err
		}
		i, _ := slices.BinarySearch(f.fileNumbers, pos.Journal+1)
		// If there is no record at pos, the successor may be at the start of a later file; some
		// files never held a record. A valid record that is not the successor ends the search.
		if i == len(f.fileNumbers) || record != nil {
			return Header{}, nil, ErrNoSuccessor
		}
		pos = Position{Journal: f.fileNumbers[i]}
	}
}

// Seek positions f just after the record of transaction tx. That record itself need not exist any
// more if its successor is the first record of a file. Seek returns ErrNoSuccessor if the position
// is not in the journals.
func (f *Follower) Seek(tx uint64) error {
	if err := f.loadFileNumbers(); err != nil {
		return err
	}
	for _, number := range slices.Backward(f.fileNumbers) {
		first := Position{Journal: number}
		h, record, err := f.read(first)
		if err != nil {
			return err
		}
		if record != nil && h.Tx <= tx+1 {
			f.current = Start{Position: first, Tx: h.Tx - 1, Hash: h.Prev}
			return f.SkipPast(tx)
		}
	}
	return ErrNoSuccessor
}

// SkipPast reads forward until it has passed the record of transaction tx. It returns
// ErrNoSuccessor if the records end before that.
func (f *Follower) SkipPast(tx uint64) error {
	for f.current.Tx < tx {
		if _, _, err := f.Next(); err != nil {
			return err
		}
	}
	return nil
}

// read returns the record at p, or nil if there is no valid record for this environment and file.
func (f *Follower) read(p Position) (Header, []byte, error) {
	if err := f.window.open(&f.opts, p.Journal); errors.Is(err, fs.ErrNotExist) {
		return Header{}, nil, nil
	} else if err != nil {
		return Header{}, nil, err
	}
	if p.Journal == f.end.Journal {
		f.window.size = min(f.window.size, f.end.Off)
	}
	header, err := f.window.bytes(p.Off, BlockBytes)
	if err != nil || !f.opts.matchesHeader(header, p.Journal) {
		return Header{}, nil, err
	}
	stored, decodeErr := storedBytes(header)
	if decodeErr != nil {
		return Header{}, nil, nil //nolint:nilerr // an invalid record is not a read error
	}
	record, err := f.window.bytes(p.Off, HeaderBytes+stored)
	if err != nil {
		return Header{}, nil, err
	}
	h, decodeErr := ReadUnpadded(record)
	if decodeErr != nil {
		return Header{}, nil, nil //nolint:nilerr // likewise
	}
	return h, record, nil
}

// loadFileNumbers loads f.fileNumbers on first use. Unlike listFiles, it looks only at the names,
// because files are created and renamed concurrently, and Stat would fail for a file that has been
// renamed since it was listed.
func (f *Follower) loadFileNumbers() error {
	if f.fileNumbers != nil {
		return nil
	}
	names, err := f.opts.FS.List(f.opts.Dir)
	if err != nil {
		return fmt.Errorf("list journals: %w", err)
	}
	f.fileNumbers = []uint64{}
	for _, name := range names {
		digits, ok := strings.CutSuffix(name, fileSuffix)
		if number, err := strconv.ParseUint(digits, 10, 64); ok && err == nil && number <= f.end.Journal {
			f.fileNumbers = append(f.fileNumbers, number)
		}
	}
	return nil
}

// ReadUnpadded is like ReadHeader for exactly one record without padding, as returned by a
// Follower. It may also return a *NewerVersionError.
func ReadUnpadded(record []byte) (Header, error) {
	if found, _ := NewerVersion(record, func(n int) ([]byte, error) { return record[:min(n, len(record))], nil }); found > 0 {
		return Header{}, &NewerVersionError{Found: found}
	}
	stored, err := storedBytes(record)
	if err != nil {
		return Header{}, err
	}
	if len(record) != HeaderBytes+stored {
		return Header{}, &DecodeError{Reason: fmt.Sprintf("%d bytes, the record has %d", len(record), HeaderBytes+stored)}
	}
	if xxh3.Hash(record[versionOff:]) != binary.LittleEndian.Uint64(record[hashOff:]) {
		return Header{}, &DecodeError{Reason: "the hash does not match"}
	}
	return decodeHeader(record), nil
}
