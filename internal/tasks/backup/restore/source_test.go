package restore_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

func parseSource(t *testing.T, text string) (s restore.Source) {
	t.Helper()
	must(t, json.Unmarshal([]byte(text), &s))
	return s
}

// A successful result is formatted as "folder | file.", and an error as its text. The expectation
// is matched as a substring, so the final period marks the end of the file name.
func TestSource_Destination(t *testing.T) {
	check := func(source, want string) {
		t.Helper()
		s := parseSource(t, source)
		d, file, err := s.Destination()
		var got string
		if err != nil {
			got = err.Error()
		} else {
			got = d.Location() + " | " + file + "."
		}
		if !strings.Contains(got, want) {
			t.Errorf("source %s: got %q, want it to contain %q", source, got, want)
		}
	}
	check(`{"BackupLocation":"/b"}`, "/b | .")
	check(`{"BackupLocation":"/b/2030.ravendb-Shop-A-snapshot"}`, "/b/2030.ravendb-Shop-A-snapshot | .")
	check(`{"BackupLocation":"/b/c/2030.ravendb-snapshot"}`, "/b/c | 2030.ravendb-snapshot.")
	check(`{"BackupLocation":"/2030.ravendb-full-backup"}`, "/ | 2030.ravendb-full-backup.")
	check(`{"Type":"S3","Settings":{"BucketName":"b","RemoteFolderName":"c/2030.ravendb-encrypted-incremental-backup"}}`,
		"s3://b/c | 2030.ravendb-encrypted-incremental-backup.")
	check(`{}`, "BackupLocation is missing")
	check(`{"BackupLocation":"sftp://me:secret@host/b"}`, "not a URL")
	check(`{"Type":"S3"}`, "needs Settings")
	check(`{"Type":"Sftp","Settings":{"Port":"22"}}`, "Port is string, expected an integer")
	check(`{"Type":"GoogleCloud"}`, "not supported")
	check(`{"Type":"Tape"}`, "must be Local, S3, Azure or Sftp")
}

// A chain is formatted as the days of the month of its files, such as "days: 1 2.", and an error as
// its text. "days:." means that FindExports returned nil. The last three sources are invalid, and
// are already rejected by Open.
func TestFindExports_SelectsChainOrReportsError(t *testing.T) {
	folder := targettest.New()
	for _, name := range []string{
		"2030-01-01.ravendb-My-Shop-A-backup/2030-01-01-00-00-00.ravendb-full-backup",
		"2030-01-01.ravendb-My-Shop-A-backup/2030-01-02-00-00-00.ravendb-incremental-backup",
		"2030-01-01.ravendb-My-Shop-A-backup/2030-01-02-00-00-00-01.ravendb-incremental-backup",
		"2030-01-01.ravendb-My-Shop-A-backup/2030-01-09-00-00-00.ravendb-incremental-backup.in-progress",
		"2030-01-03.ravendb-Lost-A-backup/2030-01-03-00-00-00.ravendb-incremental-backup",
		"2030-01-04.ravendb-Other-A-snapshot/2030-01-04-00-00-00.ravendb-snapshot",
	} {
		folder.SetFile(name, []byte("x"))
	}
	check := func(properties, want string) {
		t.Helper()
		open := func(context.Context, objstore.Destination) (objstore.Target, error) { return folder, nil }
		location, err := restore.Open(t.Context(), restore.Options{Open: open}, parseSource(t, `{"BackupLocation":"/b"`+properties+`}`))
		var chain []restore.Export
		if err == nil {
			chain, err = location.FindExports()
		}
		got := "days:"
		for _, e := range chain {
			got += e.Time.Format(" 2")
		}
		if got += "."; err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("source %s: got %q, want it to contain %q", properties, got, want)
		}
	}
	check(``, "several databases: My-Shop, Lost, Other")
	check(`,"SourceDatabase":"my-shop"`, "days: 1 2 2.")
	check(`,"LastFileNameToRestore":"x/2030-01-02-00-00-00.ravendb-incremental-backup"`, "days: 1 2.")
	check(`,"SourceDatabase":"Nobody"`, "days:.")
	check(`,"SourceDatabase":"Lost"`, "no full backup before it")
	check(`,"SourceDatabase":"Other"`, "only logical backups")
	check(`,"SourceDatabase":"My-Shop","Transaction":3`, "cannot be restored to a time")
	check(`,"Transaction":3,"PointInTime":"2030-01-01T00:00:00Z"`, "only one of")
	check(`,"PointInTime":"2030-01-01 00:00"`, "with its zone")
	check(`,"BackupEncryptionSettings":{"Key":"short"}`, "32 random bytes")
}
