package model_test

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// This file exports the database in the middle of a history, and continues the history in a new
// database into which the export was imported.

// cloneAsImported returns the model of a new database into which m was imported. That database has
// no tombstones, because importing the delete of a missing document leaves none, and no record of
// earlier remote writes or cluster-wide transactions.
func (m *dbModel) cloneAsImported() *dbModel {
	c := m.clone()
	c.tombstones, c.remoteSeen, c.lastClusterTxIndex, c.purged = map[string]string{}, map[remoteKey]int{}, 0, false
	return c
}

// migrate exports the database and imports it into a new one with the opposite encryption and
// compression settings. The history continues in the new database.
func (h *harness) migrate() {
	h.t.Helper()
	// When entries of a time series are deleted, its rollup series are updated only by the next run
	// of the rollup job. An export does not record such pending updates, so run the job first.
	h.runBackgroundJobs()
	// Resolve all conflicts by deleting their documents, because an import would give the
	// conflicting versions new change vectors.
	for _, key := range sortedKeys(h.model.conflicts) {
		h.must("resolve a conflict", h.db.Do(context.Background(), &database.Delete{ID: key}))
		h.model.delete(key)
	}
	h.actionLog = append(h.actionLog, "migrate")
	old := h.db
	h.migrations++
	h.options.FS, h.options.DatabaseID = memfs.New(memfs.WithoutCrashTracking()), fmt.Sprintf("%022d", h.migrations)
	if h.options.Encryption != nil {
		h.options.Encryption = nil
	} else {
		h.options.Encryption = storagetest.Encryption(0, 1)
	}
	h.compression = docpolicy.Compression{All: !h.compression.All, Revisions: !h.compression.Revisions}
	db, err := database.Open(h.options)
	h.must("open a copy", err)
	db.Store().Configure(func(cfg *docpolicy.Config) { cfg.Compression = &h.compression })
	report, err := exportAndImport(old, db, h.gen.now)
	h.must("copy", err)
	if report.ProblemCount > 0 {
		h.must("copy", fmt.Errorf("problems: %+v", report))
	}
	h.must("close the original", old.Close())
	h.db, h.leases, h.model = db, nil, h.model.cloneAsImported()
	h.applyPolicies()
}

// exportAndImport copies one database into another through an export file. The file holds
// everything except documents in conflict and the data that the cluster stores. Here, dump is the
// package that defines export files; it has nothing to do with the text dumps of these tests.
func exportAndImport(from, to *database.DB, now time.Time) (transfer.Report, error) {
	ctx := context.Background()
	options := dump.DefaultOptions()
	options.OperateOnTypes = dump.KindsOf(dump.Documents, dump.RevisionDocuments, dump.Attachments,
		dump.CounterGroups, dump.TimeSeries, dump.Tombstones)
	ignoreProgress := func(transfer.Report) {}

	var file bytes.Buffer
	export := transfer.ExportOptions{Options: options, Form: dump.Dump, Now: now}
	if report, err := transfer.Export(ctx, from, nil, &file, export, ignoreProgress); err != nil {
		return report, err
	}
	return transfer.Import(ctx, to, nil, &file, transfer.ImportOptions{Options: options, Now: now}, ignoreProgress)
}
