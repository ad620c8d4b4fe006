package journal

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Rebuilder writes the files of a log again, from records that a Follower has read. Each goes into the file that it names: its
// hash covers that.
type Rebuilder struct {
	fs          vfs.FS
	dir         string
	first, last Header // without State; Tx is 0 before the first record
	file        vfs.File
	out         *bufio.Writer
}

// NewRebuilder writes into dir, which exists and is empty.
func NewRebuilder(fsys vfs.FS, dir string) *Rebuilder {
	return &Rebuilder{fs: fsys, dir: dir, out: bufio.NewWriterSize(nil, fillBytes)}
}

var padding [BlockBytes]byte

// Add appends a record without padding. *DecodeError when it is none, or does not follow the one before; *NewerVersionError.
func (r *Rebuilder) Add(record []byte) error {
	h, err := ReadUnpadded(record)
	if err != nil {
		return err
	}
	h.State = nil
	if r.first.Tx == 0 {
		r.first = h
	} else if err := checkFollows(h, r.last.Env, Start{Position: Position{Journal: r.last.Journal}, Tx: r.last.Tx, Hash: r.last.Hash}); err != nil {
		return err
	}
	if r.file == nil || h.Journal != r.last.Journal {
		if err := r.begin(fileName(h.Journal)); err != nil {
			return err
		}
	}
	r.last = h
	if _, err = r.out.Write(record); err == nil {
		_, err = r.out.Write(padding[:paddedBytes(len(record))-len(record)])
	}
	return err
}

func checkFollows(h Header, env EnvID, before Start) error {
	switch {
	case h.Env != env:
		return &DecodeError{Reason: fmt.Sprintf("transaction %d is of another environment", h.Tx)}
	case h.Tx != before.Tx+1:
		return &DecodeError{Reason: fmt.Sprintf("transaction %d does not follow transaction %d", h.Tx, before.Tx)}
	case h.Prev != before.Hash || h.Journal < before.Journal:
		return &DecodeError{Reason: fmt.Sprintf("transaction %d follows another transaction %d", h.Tx, before.Tx)}
	}
	return nil
}

// begin ends the current file and begins another.
func (r *Rebuilder) begin(name string) (err error) {
	if err := r.end(); err != nil {
		return err
	}
	if r.file, err = r.fs.Open(path.Join(r.dir, name), vfs.Write|vfs.Create|vfs.Exclusive); err != nil {
		r.file = nil
		return err
	}
	r.out.Reset(io.NewOffsetWriter(r.file, 0))
	return nil
}

// end makes the current file durable.
func (r *Rebuilder) end() error {
	if r.file == nil {
		return nil
	}
	err := r.out.Flush()
	if err == nil {
		err = r.file.Sync()
	}
	return errors.Join(err, r.Close())
}

// Finish makes the log one that Replay reads from from on, durably. *DecodeError when its first record is not the one after from.
func (r *Rebuilder) Finish(env EnvID, from Start) error {
	if r.first.Tx != 0 {
		if err := checkFollows(r.first, env, from); err != nil {
			return err
		}
	}
	err := r.end()
	switch {
	case err != nil:
	case r.first.Journal != from.Journal: // Replay wants the file to be there
		if err = r.begin(fileName(from.Journal)); err == nil {
			err = r.end()
		}
	case from.Off > 0:
		err = r.shift(from.Position)
	}
	if err != nil {
		return err
	}
	return r.fs.SyncDir(r.dir)
}

// shift moves the records of a file to where Replay looks for them. Zeros are written before them, not a hole: the file will be a spare.
func (r *Rebuilder) shift(to Position) error {
	name := path.Join(r.dir, fileName(to.Journal))
	records, err := r.fs.Open(name, 0)
	if err != nil {
		return err
	}
	size, err := records.Size()
	if err == nil {
		err = r.begin(makingName)
	}
	for off := int64(0); off < to.Off && err == nil; off += BlockBytes {
		_, err = r.out.Write(padding[:])
	}
	if err == nil {
		_, err = r.out.ReadFrom(io.NewSectionReader(records, 0, size))
	}
	if err = errors.Join(err, records.Close(), r.end()); err != nil {
		return err
	}
	return r.fs.Rename(path.Join(r.dir, makingName), name)
}

// Close closes the file that is open. Idempotent.
func (r *Rebuilder) Close() error {
	file := r.file
	if r.file = nil; file == nil {
		return nil
	}
	return file.Close()
}
