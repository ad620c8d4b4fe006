// Package databasetest opens in-memory databases with a clock that only the test advances.
//
// Start at Open. The package is for tests of code that works on an open database over time.
package databasetest

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// DB is an open database. Its Must methods fail the test instead of returning an error.
type DB struct {
	*database.DB
	now  atomic.Pointer[time.Time]
	t    rapid.TB
	disk *memfs.FS

	scripts    *script.Engine
	quarantine *quarantine.Registry
}

// Open creates a database whose clock is set to now. The database does not flush in the background.
// The caller must close it, usually with MustClose.
func Open(t rapid.TB, now time.Time) *DB {
	t.Helper()
	return OpenWith(t, now, nil)
}

// OpenWith is like Open, but the database runs scripts, such as patches, on the given engine.
func OpenWith(t rapid.TB, now time.Time, scripts *script.Engine) *DB {
	t.Helper()
	d := &DB{t: t, disk: memfs.New(), scripts: scripts}
	d.SetNow(now)
	d.open()
	return d
}

// Now returns the time on the database's clock.
func (d *DB) Now() time.Time { return *d.now.Load() }

// SetNow sets the database's clock.
func (d *DB) SetNow(now time.Time) { d.now.Store(&now) }

// MustQuarantine reopens the database as if the named work had crashed on an item, until that is
// quarantined.
func (d *DB) MustQuarantine(work string, item quarantine.Item) *quarantine.Registry {
	d.t.Helper()
	now := d.Now()
	for len(d.quarantine.List()) == 0 {
		now = now.Add(time.Hour)
		d.must(d.Guard(work).Begin(item))
		d.RecordCrash(func() time.Time { return now })
		d.MustReopen()
	}
	return d.quarantine
}

// RecordCrash makes the running items suspects, as a crash would. It takes effect at the next MustReopen.
// now is the clock of the quarantine.
func (d *DB) RecordCrash(now func() time.Time) {
	d.quarantine = quarantine.Open(quarantine.Options{
		FS: d.disk, Path: "quarantine", Now: now, Logger: slog.New(slog.DiscardHandler), IsAfterCrash: true,
	})
}

func (d *DB) open() {
	d.t.Helper()
	var err error
	d.DB, err = database.Open(database.Options{
		Name: "db1", Dir: "db1", FS: d.disk, NodeTag: "A", DatabaseID: "0123456789012345678901",
		Now: d.Now, Scripts: d.scripts, Rand: rand.New(rand.NewPCG(1, 2)), Storage: database.StorageOptions{ManualFlush: true},
		Quarantine: d.quarantine,
	})
	d.must(err)
}

// MustClose closes the database.
func (d *DB) MustClose() {
	d.t.Helper()
	d.must(d.Close())
}

// MustReopen closes the database and opens it again.
func (d *DB) MustReopen() {
	d.t.Helper()
	d.MustClose()
	d.open()
}

// MustDo runs a command.
func (d *DB) MustDo(cmd database.Command) {
	d.t.Helper()
	d.must(d.Do(context.Background(), cmd))
}

// MustPut stores a document given as JSON text.
func (d *DB) MustPut(id, text string) {
	d.t.Helper()
	data, err := jsondoc.Parse([]byte(text))
	d.must(err)
	d.MustDo(&database.Put{In: docstore.Put{ID: id, Data: data}})
}

// MustView checks the consistency of all documents and extensions, and then runs fn on the same
// snapshot.
func (d *DB) MustView(fn func(tx *storage.ReadTx) error) {
	d.t.Helper()
	d.must(d.View(func(tx *storage.ReadTx) error {
		for problem := range d.Store().Check(tx) {
			d.t.Errorf("check: %v", problem)
		}
		return fn(tx)
	}))
}

func (d *DB) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}
