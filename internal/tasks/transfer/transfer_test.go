package transfer_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// The tests of package api, which have a cluster, cover the copying of whole databases. The tests
// here need direct control over the exporting or the importing side.

func openDB(t testing.TB, fsys vfs.FS, dir string, o database.StorageOptions) *database.DB {
	t.Helper()
	db, err := database.Open(database.Options{
		Name: "db1", Dir: dir, FS: fsys, NodeTag: "A", DatabaseID: "0123456789012345678901",
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler), Storage: o,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return db
}

func put(t testing.TB, db *database.DB, id, text string) {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err == nil {
		err = db.Do(t.Context(), &database.Put{In: docstore.Put{ID: id, Data: doc}})
	}
	if err != nil {
		t.Fatalf("put %s: %v", id, err)
	}
}

// uncompressedDumpOptions returns options that export documents, attachments and revisions as an
// uncompressed dump. These kinds of items need no cluster.
func uncompressedDumpOptions(o dump.Options) transfer.ExportOptions {
	o.OperateOnTypes, o.CompressionAlgorithm = dump.KindsOf(dump.Documents, dump.Attachments, dump.RevisionDocuments), dump.Plain
	return transfer.ExportOptions{Options: o, Form: dump.Dump, Now: time.Now()}
}

func ignoreReport(transfer.Report) {}

// documentsByID returns the JSON of the documents of a database, by ID.
func documentsByID(t testing.TB, db *database.DB) map[string]string {
	t.Helper()
	texts := map[string]string{}
	if err := db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().Since(tx, 0, 0) {
			if err != nil {
				return err
			}
			texts[d.ID] = string(d.Data.Text())
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return texts
}

// writerFunc adapts a function to io.Writer.
type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// A client that reads an export slowly must not block writes to the database. When those writes
// need the memory that the export's snapshot retains, the export continues from a newer snapshot,
// and the file still has every document.
func TestExport_MovesToNewerSnapshotUnderWriteLoad(t *testing.T) {
	tiertest.Medium(t)
	for _, o := range []database.StorageOptions{{MaxUnflushedBytes: 8 << 20}, {MaxUnflushedBytes: 8 << 20, NoMmap: true}} {
		if testing.Short() && o.NoMmap {
			continue
		}
		db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db1", o)
		random := rand.NewChaCha8([32]byte{1})
		noise := make([]byte, 15_000) // incompressible
		_, _ = random.Read(noise)
		pad := base64.StdEncoding.EncodeToString(noise)
		for i := range 300 {
			put(t, db, fmt.Sprintf("docs/%d", i), fmt.Sprintf(`{"n":0,"pad":%q}`, pad))
		}
		var file bytes.Buffer
		puts := 0
		slowClient := writerFunc(func(p []byte) (int, error) {
			for range 40 { // the database is written to before the client accepts each piece of the export
				puts++
				put(t, db, fmt.Sprintf("docs/%d", puts*7%300), fmt.Sprintf(`{"n":%d,"pad":%q}`, puts, pad))
			}
			return file.Write(p)
		})
		report, err := transfer.Export(t.Context(), db, nil, slowClient, uncompressedDumpOptions(dump.DefaultOptions()), ignoreReport)
		if err != nil {
			t.Fatal(err)
		}
		if len(report.Notes) != 1 || !strings.Contains(report.Notes[0], "newer snapshot") {
			t.Errorf("after %d writes the report is %+v, want exactly one note about a newer snapshot", puts, report)
		}
		copied := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db2", database.StorageOptions{})
		if _, err := transfer.Import(t.Context(), copied, nil, &file,
			transfer.ImportOptions{Options: dump.DefaultOptions(), Now: time.Now()}, ignoreReport); err != nil {
			t.Fatal(err)
		}
		if got := len(documentsByID(t, copied)); got != 300 {
			t.Errorf("imported %d documents, want 300", got)
		}
	}
}

// Export stops when writing the file fails, and when its context is canceled. Import stops when
// reading the file fails, and keeps the documents that it has written so far. The file for the
// import is the part that the canceled export wrote.
func TestTransfer_StopsOnCancelOrIOError(t *testing.T) {
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db1", database.StorageOptions{})
	for i := range 3000 {
		put(t, db, fmt.Sprintf("docs/%d", i), fmt.Sprintf(`{"pad":%q}`, strings.Repeat("p", 1000)))
	}
	errDiskFull := errors.New("no room")
	if _, err := transfer.Export(t.Context(), db, nil, writerFunc(func([]byte) (int, error) { return 0, errDiskFull }),
		uncompressedDumpOptions(dump.DefaultOptions()), ignoreReport); !errors.Is(err, errDiskFull) {
		t.Errorf("got error %v, want the cause of the stop: the cancellation if the context was canceled, and otherwise the writer's error", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var file bytes.Buffer
	_, err := transfer.Export(ctx, db, nil, writerFunc(func(p []byte) (int, error) { cancel(); return file.Write(p) }), uncompressedDumpOptions(dump.DefaultOptions()), ignoreReport)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got error %v, want the cause of the stop: the cancellation if the context was canceled, and otherwise the writer's error", err)
	}
	errBroken := errors.New("connection reset")
	brokenFile := io.MultiReader(&file, readerFunc(func([]byte) (int, error) { return 0, errBroken }))
	copied := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db2", database.StorageOptions{})
	report, err := transfer.Import(t.Context(), copied, nil, brokenFile, transfer.ImportOptions{Options: dump.DefaultOptions(), Now: time.Now()}, ignoreReport)
	if !errors.Is(err, errBroken) || report.Items["Documents"].WrittenCount == 0 {
		t.Errorf("Import() returned %v with report %+v, want the reader's error after some documents were written", err, report)
	}
	if got := int64(len(documentsByID(t, copied))); got != report.Items["Documents"].WrittenCount {
		t.Errorf("the database has %d documents, want as many as the report counts: %+v", got, report)
	}
}

// Canceling an operation interrupts its connection. The resulting I/O error must not be reported as
// the cause.
func TestTransfer_ReportsCancellation(t *testing.T) {
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db1", database.StorageOptions{})
	wantCanceled := func(run func(ctx context.Context, interrupted func([]byte) (int, error)) error) {
		t.Helper()
		ctx, cancel := context.WithCancel(t.Context())
		err := run(ctx, func([]byte) (int, error) { cancel(); return 0, os.ErrDeadlineExceeded })
		if !errors.Is(err, context.Canceled) || !strings.HasPrefix(err.Error(), "it was canceled") {
			t.Errorf("got error %v, want the cause of the stop: the cancellation if the context was canceled, and otherwise the writer's error", err)
		}
	}
	wantCanceled(func(ctx context.Context, interrupted func([]byte) (int, error)) error {
		_, err := transfer.Export(ctx, db, nil, writerFunc(interrupted), uncompressedDumpOptions(dump.DefaultOptions()), ignoreReport)
		return err
	})
	wantCanceled(func(ctx context.Context, interrupted func([]byte) (int, error)) error {
		file := io.MultiReader(strings.NewReader("{}\n"), readerFunc(interrupted))
		_, err := transfer.Import(ctx, db, nil, file,
			transfer.ImportOptions{Options: dump.DefaultOptions(), Read: dump.ReadOptions{Format: dump.Lines}, Now: time.Now()},
			ignoreReport)
		return err
	})
}

type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
