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

// ErrNoSuccessor says that the files do not have the record that a Follower needs next.
var ErrNoSuccessor = errors.New("the next record is not in the journals")

// Follower reads records behind the writer, as they are stored: it needs no cipher. Somebody else must keep the files from being
// retired. It never reads beyond the end that it is given, where a write may be under way.
type Follower struct {
	opts    Options
	at      Start // its position may be before the next record, in a file that is gone
	end     Position
	window  window
	numbers []uint64 // of the files up to end; nil until they are needed
}

// Follow reads the records between from and end. It must be closed.
func Follow(opts Options, from Start, end Position) *Follower {
	return &Follower{opts: opts, at: from, end: end, window: window{mode: vfs.ReadOnce}}
}

// At is behind the last record that was read.
func (f *Follower) At() Start { return f.at }

// Close closes the file that is open.
func (f *Follower) Close() { f.window.close() }

// Next returns the next record without its padding; it is valid until the next call. ErrNoSuccessor.
func (f *Follower) Next() (Header, []byte, error) {
	for p := f.at.Position; ; {
		h, record, err := f.read(p)
		if err != nil {
			return Header{}, nil, err
		}
		if record != nil && h.Tx == f.at.Tx+1 && h.Prev == f.at.Hash {
			p.Off += int64(paddedBytes(len(record)))
			f.at = Start{Position: p, Tx: h.Tx, Hash: h.Hash}
			return h, record, nil
		}
		if err := f.list(); err != nil {
			return Header{}, nil, err
		}
		i, _ := slices.BinarySearch(f.numbers, p.Journal+1)
		if i == len(f.numbers) || record != nil { // a file that never held a record is passed over; another record ends the search
			return Header{}, nil, ErrNoSuccessor
		}
		p = Position{Journal: f.numbers[i]}
	}
}

// Seek moves behind the record of transaction tx, which itself may be gone if the next one begins a file. ErrNoSuccessor.
func (f *Follower) Seek(tx uint64) error {
	if err := f.list(); err != nil {
		return err
	}
	for _, number := range slices.Backward(f.numbers) {
		first := Position{Journal: number}
		h, record, err := f.read(first)
		if err != nil {
			return err
		}
		if record != nil && h.Tx <= tx+1 {
			f.at = Start{Position: first, Tx: h.Tx - 1, Hash: h.Prev}
			return f.Skip(tx)
		}
	}
	return ErrNoSuccessor
}

// Skip reads on until it is behind the record of transaction tx. ErrNoSuccessor.
func (f *Follower) Skip(tx uint64) error {
	for f.at.Tx < tx {
		if _, _, err := f.Next(); err != nil {
			return err
		}
	}
	return nil
}

// read returns the record at p, nil when no valid one of this environment and file is there.
func (f *Follower) read(p Position) (Header, []byte, error) {
	if err := f.window.open(&f.opts, p.Journal); errors.Is(err, fs.ErrNotExist) {
		return Header{}, nil, nil
	} else if err != nil {
		return Header{}, nil, err
	}
	if p.Journal == f.end.Journal {
		f.window.size = min(f.window.size, f.end.Off)
	}
	head, err := f.window.bytes(p.Off, BlockBytes)
	if err != nil || !f.opts.ours(head, p.Journal) {
		return Header{}, nil, err
	}
	stored, bad := storedBytes(head)
	if bad != nil {
		return Header{}, nil, nil //nolint:nilerr // what is no record is not an error of reading
	}
	record, err := f.window.bytes(p.Off, HeaderBytes+stored)
	if err != nil {
		return Header{}, nil, err
	}
	h, bad := ReadUnpadded(record)
	if bad != nil {
		return Header{}, nil, nil //nolint:nilerr // likewise
	}
	return h, record, nil
}

// list finds the numbers of the files. It goes by names alone: files are made and renamed meanwhile.
func (f *Follower) list() error {
	if f.numbers != nil {
		return nil
	}
	names, err := f.opts.FS.List(f.opts.Dir)
	if err != nil {
		return fmt.Errorf("list journals: %w", err)
	}
	f.numbers = []uint64{}
	for _, name := range names {
		digits, ok := strings.CutSuffix(name, suffix)
		if number, err := strconv.ParseUint(digits, 10, 64); ok && err == nil && number <= f.end.Journal {
			f.numbers = append(f.numbers, number)
		}
	}
	return nil
}

// ReadUnpadded is ReadHeader for exactly one record without its padding, as a Follower returns it. *NewerVersionError too.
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
		return Header{}, &DecodeError{Reason: "the hash does not agree"}
	}
	return decodeHeader(record), nil
}
