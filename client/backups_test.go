package client_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// The schedule is due only on February 29, so that the only backups are the full one and the
// incremental one that the test starts. The test stores one document before each backup, and the
// restored database must have both.
func TestBackups_ScheduleAndRestore(t *testing.T) {
	ctx, node := t.Context(), rookerytest.Node(t)
	store := rookerytest.Open(t, node, client.Config{})
	waitForOperation := func(o *client.Operation, err error) {
		t.Helper()
		must(t, err)
		_, err = o.Wait(ctx)
		must(t, err)
	}
	target := client.Backup{Folder: t.TempDir(), Key: bytes.Repeat([]byte{7}, 32)}
	storeMembers(t, store, "ash")
	id, err := store.Backups().Schedule(ctx, client.BackupSchedule{Backup: target, Name: "yearly", Full: "0 0 29 2 *", Keep: 48 * time.Hour})
	must(t, err)
	waitForOperation(store.Backups().Run(ctx, id, true))
	storeMembers(t, store, "birch")
	waitForOperation(store.Backups().Run(ctx, id, false))
	waitForOperation(store.Backups().Drill(ctx, id))
	status, err := store.Backups().Status(ctx)
	if must(t, err); status.LastProven.IsZero() || len(status.Schedules) != 1 || status.Schedules[0].ID != id || status.Schedules[0].LastIncremental.IsZero() {
		t.Errorf("Status = %+v, want a successful drill and one schedule with an incremental backup", status)
	}
	must(t, store.Backups().Delete(ctx, id))
	if _, err := store.Backups().Run(ctx, id, true); err == nil {
		t.Error("Run succeeded for a deleted schedule, want an error")
	}

	if _, err := store.Restore(ctx, client.Restore{From: client.Backup{Folder: target.Folder}, Database: "copy"}); err == nil || !strings.Contains(err.Error(), "key") {
		t.Errorf("Restore without the key = %v, want an error that mentions the key", err)
	}
	if _, err := store.Restore(ctx, client.Restore{Database: "copy"}); !errors.As(err, new(*client.UsageError)) {
		t.Errorf("Restore without a target = %v, want a *UsageError", err)
	}
	waitForOperation(store.Restore(ctx, client.Restore{From: target, Database: "copy"}))
	restored := rookerytest.Open(t, node, client.Config{Database: "copy"})
	must(t, restored.Backups().ResumeTasks(ctx))
	stats, err := restored.Stats(ctx)
	if must(t, err); stats.CountOfDocuments != 2 {
		t.Errorf("restored database has %d documents, want 2", stats.CountOfDocuments)
	}
}
