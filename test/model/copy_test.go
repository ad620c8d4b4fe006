package model_test

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// The history goes on in a copy: a new database into which all was imported.

// copied is what a copy has. It knows nothing of what was deleted, nor of what was decided.
func (e *estate) copied() *estate {
	c := e.clone()
	c.tombstones, c.heard, c.decision, c.forgotten = map[string]string{}, map[hearing]int{}, 0, false
	return c
}

// move exports the database, and imports it into another one, which is encrypted if this one is not, and compressed if this one is not. The rest of the history takes place there.
func (l *landlord) move() {
	l.t.Helper()
	l.pass()                                       // what was deleted of series that are rolled up is told to the others by the next pass, and not by a file
	for _, key := range sorted(l.want.conflicts) { // their versions would be those of the copy
		l.must("decide", l.db.Do(context.Background(), &database.Delete{ID: key}))
		l.want.delete(key)
	}
	l.acts = append(l.acts, "move")
	old := l.db
	l.moves++
	l.options.FS, l.options.DatabaseID = memfs.New(memfs.WithoutCrashes()), fmt.Sprintf("%022d", l.moves)
	if l.options.Encryption != nil {
		l.options.Encryption = nil
	} else {
		l.options.Encryption = storagetest.Encryption(0, 1)
	}
	l.compress = docstore.CompressionPolicy{All: !l.compress.All, Revisions: !l.compress.Revisions}
	db, err := database.Open(l.options)
	l.must("open a copy", err)
	db.Store().SetCompressionPolicy(&l.compress)
	report, err := exportAndImport(old, db, l.author.now)
	l.must("copy", err)
	if report.ProblemCount > 0 {
		l.must("copy", fmt.Errorf("problems: %+v", report))
	}
	l.must("close the original", old.Close())
	l.db, l.leases, l.want = db, nil, l.want.copied()
	l.follow()
}

// exportAndImport copies one database into another through an export file. The file holds
// everything except documents in conflict and the data that the cluster stores.
func exportAndImport(from, to *database.DB, now time.Time) (transfer.Report, error) {
	ctx := context.Background()
	o := dump.DefaultOptions()
	o.OperateOnTypes = dump.KindsOf(dump.Documents, dump.RevisionDocuments, dump.Attachments,
		dump.CounterGroups, dump.TimeSeries, dump.Tombstones)
	ignoreProgress := func(transfer.Report) {}

	var file bytes.Buffer
	export := transfer.ExportOptions{Options: o, Form: dump.Dump, Now: now}
	if report, err := transfer.Export(ctx, from, nil, &file, export, ignoreProgress); err != nil {
		return report, err
	}
	return transfer.Import(ctx, to, nil, &file, transfer.ImportOptions{Options: o, Now: now}, ignoreProgress)
}
