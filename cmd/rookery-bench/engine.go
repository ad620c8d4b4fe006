package main

import (
	cryptorand "crypto/rand"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// engine adapts Rookery's storage to workload.Engine. A put is one row in a table with a primary
// key.
type engine struct {
	env    *storage.Env
	dir    string
	table  *table.Table
	fields [2][]byte // reused by Commit, which is not called concurrently
}

// Fields of a row.
const (
	keyField = iota
	valueField
	fieldCount
)

// storageOptions returns the storage options that a server would use on a machine of this size.
func storageOptions(dir string) storage.Options {
	profile := memory.NewProfile(memory.Detect(os.DirFS("/")).Limit().Bytes)
	return storage.Options{
		FlushAboveBytes:   profile.FlushAboveBytes,
		MaxUnflushedBytes: profile.MaxUnflushedBytes,

		FS:     vfs.OS(),
		Dir:    dir,
		Logger: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})),
		Now:    time.Now,
		Rand:   rand.New(rand.NewPCG(1, 2)),
	}
}

// engineKind selects the kind of storage environment to measure. An unmapped environment reads
// pages into its own memory instead of memory-mapping the data file.
type engineKind struct{ encrypted, unmapped bool }

// subject returns the name of the engine in the results.
func (k engineKind) subject() string {
	switch {
	case k.encrypted:
		return "rookery, encrypted"
	case k.unmapped:
		return "rookery, unmapped"
	}
	return "rookery"
}

// open creates a new environment in dir.
func (k engineKind) open(dir string) (workload.Engine, error) {
	opts := storageOptions(dir)
	opts.NoMmap = k.unmapped
	if k.encrypted {
		var key [secret.KeyBytes]byte // an all-zero key, since the data is not secret
		sealed, err := secret.Seal(&key, cryptorand.Reader, secret.Options{})
		if err != nil {
			return nil, err
		}
		opts.Encryption = &storage.Encryption{Key: sealed, Memory: secret.NewArena(secret.Options{}), Random: cryptorand.Reader}
	}
	return openEngine(opts)
}

// openEngine opens an environment with one table. The Kind in the table's schema only distinguishes
// the rows of different tables, so its value is arbitrary here.
func openEngine(opts storage.Options) (*engine, error) {
	env, err := storage.Open(opts)
	if err != nil {
		return nil, err
	}
	benchTable := table.New(table.Schema{
		Name:    "bench",
		Kind:    1,
		Fields:  fieldCount,
		Primary: table.Index{Name: "key", Fields: []int{keyField}},
	})
	return &engine{env: env, dir: opts.Dir, table: benchTable}, nil
}

func (e *engine) Commit(rows []workload.Row) error {
	return e.env.Update(func(tx *storage.WriteTx) error { return e.put(tx, rows) })
}

// CommitPipelined writes queued puts in one transaction, starts its commit, and returns a function
// that waits for the commit.
//
// It takes up to takeCount rows from the queue at a time. It keeps taking rows while the previous
// commit is being written, since this commit could not be written yet anyway. If the queue runs
// empty during that time, it encodes part of this commit in advance (tx.Prepare) and waits.
//
// Once the previous commit is done, it stops when the queue is empty, or when it has taken at least
// rowsMin rows and at least as many as remain in the queue, that is, half of all waiting puts.
// Package database uses the same policy.
func (e *engine) CommitPipelined(puts workload.PutQueue) (wait func() error, err error) {
	const takeCount, rowsMin = 16, 32
	tx, err := e.env.Write()
	if err != nil {
		return nil, err
	}
	defer tx.Rollback() // does nothing after CommitAsync
	prev := tx.Base()
	for n := 0; n < rowsMin || n < puts.Pending() || !prev.Done(); {
		rows := puts.Take(takeCount)
		if err := e.put(tx, rows); err != nil {
			return nil, err
		}
		if n += len(rows); len(rows) > 0 {
			continue
		}
		if prev.Done() {
			break
		}
		tx.PreEncode()
		puts.Await(prev.Done)
	}
	commit, err := tx.CommitAsync()
	return commit.Wait, err
}

func (e *engine) put(tx *storage.WriteTx, rows []workload.Row) error {
	for _, row := range rows {
		e.fields[keyField], e.fields[valueField] = row.Key, row.Value
		if err := e.table.Put(tx, e.fields[:]); err != nil {
			return err
		}
	}
	return nil
}

func (e *engine) Get(key []byte, found func(value []byte)) error {
	tx, err := e.env.Read()
	if err != nil {
		return err
	}
	defer tx.Close()
	row, ok, err := e.table.Get(tx, key)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("key %x is missing", key)
	}
	found(row.Field(valueField))
	return nil
}

func (e *engine) Scan(each func(key, value []byte)) error {
	return e.env.View(func(tx *storage.ReadTx) error {
		for row, err := range e.table.Ascend(tx, "", nil) {
			if err != nil {
				return err
			}
			each(row.Field(keyField), row.Field(valueField))
		}
		return nil
	})
}

func (e *engine) Settle() error {
	if err := e.env.Flush(); err != nil {
		return err
	}
	return e.env.Sync()
}

func (e *engine) Close() error { return e.env.Close() }
