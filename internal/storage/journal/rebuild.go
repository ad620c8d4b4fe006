package journal

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Rebuilder recreates journal files from records read by a Follower, so that a restore can replay
// them. Each record must go into the file that its header names, because its hash covers the file
// number.
type Rebuilder struct {
	fs          vfs.FS
	dir         string
	first, last Header // without State; Tx is 0 until the first record is added
	file        vfs.File
	out         *bufio.Writer
}

// NewRebuilder returns a Rebuilder that writes into dir, which must exist and be empty.
func NewRebuilder(fsys vfs.FS, dir string) *Rebuilder {
	return &Rebuilder{fs: fsys, dir: dir, out: bufio.NewWriterSize(nil, fillBytes)}
}

// padding is a block of zeros. It is never modified.
var padding [BlockBytes]byte

// Add appends a record, given without padding. It returns a *DecodeError if the record is malformed
// or is not the successor of the previous one, and a *NewerVersionError if it has a newer version.
func (r *Rebuilder) Add(record []byte) error {
	h, err := ReadUnpadded(record)
	if err != nil {
		return err
	}
	h.State = nil
	if r.first.Tx == 0 {
		r.first = h
	} else if err := checkFollows(h, r.last.Env, Start{
		Journal: r.last.Journal, Tx: r.last.Tx, Hash: r.last.Hash,
	}); err != nil {
		return err
	}
	if r.file == nil || h.Journal != r.last.Journal {
		if err := r.startFile(fileName(h.Journal)); err != nil {
			return err
		}
	}
	r.last = h
	if _, err = r.out.Write(record); err == nil {
		_, err = r.out.Write(padding[:paddedBytes(len(record))-len(record)])
	}
	return err
}

// checkFollows returns a *DecodeError unless h belongs to env and is the successor of the record
// that ends at the given point.
func checkFollows(h Header, env EnvID, previous Start) error {
	switch {
	case h.Env != env:
		return &DecodeError{Reason: fmt.Sprintf("transaction %d belongs to another environment", h.Tx)}
	case h.Tx != previous.Tx+1:
		return &DecodeError{Reason: fmt.Sprintf("transaction %d does not follow transaction %d", h.Tx, previous.Tx)}
	case h.Prev != previous.Hash || h.Journal < previous.Journal:
		return &DecodeError{Reason: fmt.Sprintf("transaction %d follows another transaction %d", h.Tx, previous.Tx)}
	}
	return nil
}

// startFile finishes the current file and creates another.
func (r *Rebuilder) startFile(name string) (err error) {
	if err := r.finishFile(); err != nil {
		return err
	}
	if r.file, err = r.fs.Open(path.Join(r.dir, name), vfs.Write|vfs.Create|vfs.Exclusive); err != nil {
		r.file = nil
		return err
	}
	r.out.Reset(io.NewOffsetWriter(r.file, 0))
	return nil
}

// finishFile flushes, syncs and closes the current file, if any.
func (r *Rebuilder) finishFile() error {
	if r.file == nil {
		return nil
	}
	err := r.out.Flush()
	if err == nil {
		err = r.file.Sync()
	}
	return errors.Join(err, r.Close())
}

// Finish makes the log durable, and arranges its files so that Replay can begin at start. It
// returns a *DecodeError unless the first record added belongs to env and is the successor of the
// record that ends at start.
func (r *Rebuilder) Finish(env EnvID, start Start) error {
	if r.first.Tx != 0 {
		if err := checkFollows(r.first, env, start); err != nil {
			return err
		}
	}
	err := r.finishFile()
	switch {
	case err != nil:
	case r.first.Journal != start.Journal: // Replay requires the starting file to exist, so create it empty
		if err = r.startFile(fileName(start.Journal)); err == nil {
			err = r.finishFile()
		}
	case start.Off > 0:
		err = r.shiftRecords(start.Position)
	}
	if err != nil {
		return err
	}
	return r.fs.SyncDir(r.dir)
}

// shiftRecords moves the records of file to.Journal, which Add wrote from offset 0, to the offset
// to.Off, at which Replay expects the first of them. It writes zeros before them instead of leaving
// a hole, because the file will later be reused as a spare, and all blocks of a spare must have
// been written (see preparedFile).
func (r *Rebuilder) shiftRecords(to Position) error {
	name := path.Join(r.dir, fileName(to.Journal))
	records, err := r.fs.Open(name, 0)
	if err != nil {
		return err
	}
	size, err := records.Size()
	if err == nil {
		err = r.startFile(tempName)
	}
	for off := int64(0); off < to.Off && err == nil; off += BlockBytes {
		_, err = r.out.Write(padding[:])
	}
	if err == nil {
		_, err = r.out.ReadFrom(io.NewSectionReader(records, 0, size))
	}
	if err = errors.Join(err, records.Close(), r.finishFile()); err != nil {
		return err
	}
	return r.fs.Rename(path.Join(r.dir, tempName), name)
}

// Close closes the open file, if any. It is idempotent.
func (r *Rebuilder) Close() error {
	file := r.file
	if r.file = nil; file == nil {
		return nil
	}
	return file.Close()
}
