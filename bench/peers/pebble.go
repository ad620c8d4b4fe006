package main

import (
	"fmt"
	"math"
	"os"

	"github.com/cockroachdb/pebble/v2"

	"github.com/rookerydb/rookery/bench/workload"
)

// pebbleEngine runs Pebble with cache and memtable sizes that are typical for a server. The
// defaults (8 MB and 4 MB) suit only tests.
type pebbleEngine struct {
	db    *pebble.DB
	cache *pebble.Cache
}

const (
	pebbleCacheBytes    = 512 << 20
	pebbleMemTableBytes = 64 << 20
)

func openPebble(dir string) (workload.Engine, error) {
	cache := pebble.NewCache(pebbleCacheBytes)
	db, err := pebble.Open(dir, &pebble.Options{
		Cache:              cache,
		MemTableSize:       pebbleMemTableBytes,
		FormatMajorVersion: pebble.FormatNewest,
		Logger:             quietLogger{},
	})
	if err != nil {
		cache.Unref()
		return nil, err
	}
	return &pebbleEngine{db, cache}, nil
}

func (e *pebbleEngine) Commit(rows []workload.Row) error {
	b := e.db.NewBatch()
	defer b.Close()
	if err := setRows(b, rows); err != nil {
		return err
	}
	return b.Commit(pebble.Sync)
}

// CommitPipelined leaves it to Pebble's commit pipeline to decide how many batches share a write of
// the log.
func (e *pebbleEngine) CommitPipelined(puts workload.PutQueue) (wait func() error, err error) {
	b := e.db.NewBatch()
	err = setRows(b, puts.Take(math.MaxInt))
	if err == nil {
		err = e.db.ApplyNoSyncWait(b, pebble.Sync)
	}
	if err != nil {
		_ = b.Close()
		return nil, err
	}
	return func() error {
		defer b.Close()
		return b.SyncWait()
	}, nil
}

func setRows(b *pebble.Batch, rows []workload.Row) error {
	for _, row := range rows {
		if err := b.Set(row.Key, row.Value, nil); err != nil {
			return err
		}
	}
	return nil
}

func (e *pebbleEngine) Get(key []byte, found func(value []byte)) error {
	value, closer, err := e.db.Get(key)
	if err != nil {
		return err
	}
	found(value)
	return closer.Close()
}

func (e *pebbleEngine) Scan(each func(key, value []byte)) error {
	rows, err := e.db.NewIter(nil)
	if err != nil {
		return err
	}
	for ok := rows.First(); ok; ok = rows.Next() {
		value, err := rows.ValueAndErr()
		if err != nil {
			_ = rows.Close()
			return err
		}
		each(rows.Key(), value)
	}
	return rows.Close()
}

// Settle flushes the memtable. The resulting compactions continue in the background, as they would
// in production.
func (e *pebbleEngine) Settle() error { return e.db.Flush() }

func (e *pebbleEngine) Close() error {
	defer e.cache.Unref()
	return e.db.Close()
}

// quietLogger discards Pebble's informational messages, but keeps errors and fatal errors.
type quietLogger struct{}

func (quietLogger) Infof(string, ...any) {}

func (quietLogger) Errorf(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "pebble: "+format+"\n", args...)
}

func (quietLogger) Fatalf(format string, args ...any) { panic(fmt.Sprintf("pebble: "+format, args...)) }
