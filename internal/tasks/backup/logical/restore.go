package logical

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// File opens one file of a chain, and returns its decrypted contents. It may be called more than
// once.
type File func() (io.ReadCloser, error)

// RestoreOptions selects what is restored. The zero value restores all documents with their
// revisions, attachments, counters and time series.
type RestoreOptions struct {
	// IDs or Collection, if set, selects documents, and makes Restore read each file twice.
	// Documents that were in the collection at an earlier backup of the chain may be restored too.
	IDs        []string
	Collection string

	// Cluster is set when the files come without cluster data of their own (see package
	// clusterdata). It receives the record, indexes, identities and compare-exchange values that
	// the files contain, as in an import.
	Cluster       transfer.Cluster
	Subscriptions transfer.Subscriptions // if nil, subscriptions are skipped
	SkipIndexes   bool

	Progress func(Progress) // may be nil; called from another goroutine, with counts that start at 0 for each file
	OnNote   func(string)   // receives notes about skipped data; may be nil
}

// FileError reports the file of a chain that could not be restored.
type FileError struct {
	File int // index in the chain, from 0
	Err  error
}

// Kind returns the kind of Err.
func (e *FileError) Kind() fault.Kind { return fault.Of(e.Err) }

func (e *FileError) Unwrap() error { return e.Err }

func (e *FileError) Error() string { return fmt.Sprintf("file %d of the backup: %v", e.File+1, e.Err) }

// Restore writes a full backup and the incremental backups that follow it into an empty database
// that has no other writers. Documents keep their change vectors, and the database's policies
// neither create nor delete revisions. If the files are plain exports and not backups, they are
// imported in order.
//
// Errors are *FileError. After an error the database is unusable.
func Restore(ctx context.Context, into *database.DB, options RestoreOptions, files ...File) error {
	fileOptions := transfer.RestoreOptions{Cluster: options.Cluster, Subscriptions: options.Subscriptions, SkipIndexes: options.SkipIndexes}
	if len(options.IDs) > 0 || options.Collection != "" {
		s := newSelection(options.IDs, options.Collection)
		if err := forEachFile(files, func(r io.Reader) error { return s.scan(ctx, r) }); err != nil {
			return err
		}
		fileOptions.Keep = s.filter()
	}
	note := options.OnNote
	if note == nil {
		note = func(string) {}
	}
	err := forEachFile(files, func(r io.Reader) error {
		header, report, err := transfer.Restore(ctx, into, r, fileOptions, adaptProgress(options.Progress))
		for _, text := range slices.Concat(report.Notes, report.Warnings) {
			note(text)
		}
		fileOptions.Previous = header
		return err
	})
	if err == nil && options.Cluster != nil && len(files) > 1 && fileOptions.Previous != nil {
		note("The backup has no cluster data, so compare-exchange values, indexes and configuration that were deleted after the full backup are back.")
	}
	return err
}

func forEachFile(files []File, read func(io.Reader) error) error {
	for i, open := range files {
		r, err := open()
		if err == nil {
			if err = read(r); err == nil {
				_, err = io.Copy(io.Discard, r) // a reader that verifies the file reports damage only at its end
			}
			err = errors.Join(err, r.Close())
		}
		if err != nil {
			return &FileError{File: i, Err: err}
		}
	}
	return nil
}
