package logical

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// File opens a file of a chain, decrypted. It may be called more than once.
type File func() (io.ReadCloser, error)

// RestoreOptions say what is restored. The zero value is all documents with what they have.
type RestoreOptions struct {
	// IDs and Collection, if one is given, choose documents. Others may come along: those that were in the collection at an earlier backup of the chain. Each file is read twice.
	IDs        []string
	Collection string

	// Cluster is for files that have no cluster data beside them. It takes what they say of the record, indexes, identities and compare-exchange values, as in an import.
	Cluster       transfer.Cluster
	Subscriptions transfer.Subscriptions // nil: they are left out
	SkipIndexes   bool

	Progress func(Progress) // may be nil; it is called by another goroutine, and begins anew with each file
	Note     func(string)   // is told what was left out; may be nil
}

// FileError says which file of a chain could not be restored.
type FileError struct {
	File int // from 0
	Err  error
}

// Kind is that of Err.
func (e *FileError) Kind() fault.Kind { return fault.Of(e.Err) }

func (e *FileError) Unwrap() error { return e.Err }

func (e *FileError) Error() string { return fmt.Sprintf("file %d of the backup: %v", e.File+1, e.Err) }

// Restore writes a full backup and the incremental ones after it into an empty database that nobody else writes to. Documents keep their change vectors, and no policy of the
// database makes or removes a revision. Exports in the place of backups are imported one after the other.
//
// Errors are *FileError. After one the database is of no use.
func Restore(ctx context.Context, into *database.DB, o RestoreOptions, files ...File) error {
	each := transfer.RestoreOptions{Cluster: o.Cluster, Subscriptions: o.Subscriptions, SkipIndexes: o.SkipIndexes}
	if len(o.IDs) > 0 || o.Collection != "" {
		s := newSelection(o.IDs, o.Collection)
		if err := eachFile(files, func(r io.Reader) error { return s.survey(ctx, r) }); err != nil {
			return err
		}
		each.Keep = s.keeper()
	}
	note := o.Note
	if note == nil {
		note = func(string) {}
	}
	err := eachFile(files, func(r io.Reader) error {
		header, report, err := transfer.Restore(ctx, into, r, each, told(o.Progress))
		for _, text := range report.Notes {
			note(text)
		}
		each.Previous = header
		return err
	})
	if err == nil && o.Cluster != nil && len(files) > 1 && each.Previous != nil {
		note("The backup has no cluster data, so compare-exchange values, indexes and configuration that were deleted after the full backup are back.")
	}
	return err
}

func eachFile(files []File, read func(io.Reader) error) error {
	for i, open := range files {
		r, err := open()
		if err == nil {
			if err = read(r); err == nil {
				_, err = io.Copy(io.Discard, r) // whoever verifies the file does so at its end
			}
			err = errors.Join(err, r.Close())
		}
		if err != nil {
			return &FileError{File: i, Err: err}
		}
	}
	return nil
}
