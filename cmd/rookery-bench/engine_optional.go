package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
	"github.com/rookerydb/rookery/internal/storage"
)

// OpenRead opens a read transaction and closes it. Like the other methods in this file, it is not
// part of workload.Engine, and enables an optional measurement.
func (e *engine) OpenRead() error {
	tx, err := e.env.Read()
	if err != nil {
		return err
	}
	tx.Close()
	return nil
}

// DataFiles returns the path of the data file. It omits the journals: once Settle has flushed their
// content, the files are only kept for reuse.
func (e *engine) DataFiles() []string { return []string{filepath.Join(e.dir, "data")} }

// Check verifies every page, structure and row, and returns the size of the used pages in bytes.
func (e *engine) Check() (int64, error) {
	var problems error
	err := e.env.View(func(tx *storage.ReadTx) error {
		for p := range storage.Check(tx) {
			problems = errors.Join(problems, p)
		}
		for p := range e.table.Check(tx) {
			problems = errors.Join(problems, p)
		}
		return problems
	})
	return int64(e.env.Stats().UsedPages) * pageBytes, err
}

// pageBytes is the size of a page of the storage engine.
const pageBytes = 8192

// Recover fills an environment without flushing to its data file, copies its files as a power cut
// would leave them, and opens the copy read-only. It returns the number of journal bytes that were
// replayed, and how long opening took.
//
// Opening the copy for writing would also flush and sync, which would measure the speed of the
// disk.
func (e *engine) Recover(dir string, fill func(commit func([]workload.Row) error) error) (int64, time.Duration, error) {
	originalDir, crashCopyDir := filepath.Join(dir, "before"), filepath.Join(dir, "after")
	opts := storageOptions(originalDir)
	opts.ManualFlush = true
	filled, err := openEngine(opts)
	if err != nil {
		return 0, 0, err
	}
	err = fill(filled.Commit)
	if err == nil {
		err = os.CopyFS(crashCopyDir, os.DirFS(originalDir))
	}
	if err := errors.Join(err, filled.Close()); err != nil {
		return 0, 0, fmt.Errorf("fill the journals: %w", err)
	}
	opts.Dir, opts.ReadOnly = crashCopyDir, true
	began := time.Now()
	recovered, err := openEngine(opts)
	took := time.Since(began)
	if err != nil {
		return 0, 0, fmt.Errorf("open after the crash: %w", err)
	}
	return recovered.env.Stats().RecoveredBytes, took, recovered.Close()
}
