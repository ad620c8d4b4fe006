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

func sourceOf(t *testing.T, text string) (s restore.Source) {
	t.Helper()
	must(t, json.Unmarshal([]byte(text), &s))
	return s
}

func TestSource_Destination(t *testing.T) {
	f := func(source, want string) {
		t.Helper()
		s := sourceOf(t, source)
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
	f(`{"BackupLocation":"/b"}`, "/b | .")
	f(`{"BackupLocation":"/b/2030.ravendb-Shop-A-snapshot"}`, "/b/2030.ravendb-Shop-A-snapshot | .")
	f(`{"BackupLocation":"/b/c/2030.ravendb-snapshot"}`, "/b/c | 2030.ravendb-snapshot.")
	f(`{"BackupLocation":"/2030.ravendb-full-backup"}`, "/ | 2030.ravendb-full-backup.")
	f(`{"Type":"S3","Settings":{"BucketName":"b","RemoteFolderName":"c/2030.ravendb-encrypted-incremental-backup"}}`,
		"s3://b/c | 2030.ravendb-encrypted-incremental-backup.")
	f(`{}`, "BackupLocation is missing")
	f(`{"BackupLocation":"sftp://me:secret@host/b"}`, "not a URL")
	f(`{"Type":"S3"}`, "needs Settings")
	f(`{"Type":"Sftp","Settings":{"Port":"22"}}`, "Port is string, expected an integer")
	f(`{"Type":"GoogleCloud"}`, "not supported")
	f(`{"Type":"Tape"}`, "must be Local, S3, Azure or Sftp")
}

func TestFindExports(t *testing.T) {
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
	f := func(properties, want string) {
		t.Helper()
		open := func(context.Context, objstore.Destination) (objstore.Target, error) { return folder, nil }
		b, err := restore.Open(t.Context(), restore.Options{Open: open}, sourceOf(t, `{"BackupLocation":"/b"`+properties+`}`))
		var chain []restore.Export
		if err == nil {
			chain, err = b.FindExports()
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
	f(``, "several databases: My-Shop, Lost, Other")
	f(`,"SourceDatabase":"my-shop"`, "days: 1 2 2.")
	f(`,"LastFileNameToRestore":"x/2030-01-02-00-00-00.ravendb-incremental-backup"`, "days: 1 2.")
	f(`,"SourceDatabase":"Nobody"`, "days:.")
	f(`,"SourceDatabase":"Lost"`, "no full backup before it")
	f(`,"SourceDatabase":"Other"`, "only logical backups")
	f(`,"SourceDatabase":"My-Shop","Transaction":3`, "cannot be restored to a time")
	f(`,"Transaction":3,"PointInTime":"2030-01-01T00:00:00Z"`, "only one of")
	f(`,"PointInTime":"2030-01-01 00:00"`, "with its zone")
	f(`,"BackupEncryptionSettings":{"Key":"short"}`, "32 random bytes")
}
