package transfer_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// smallNode is a budget that allows items of 2.5 MiB, with the context of a request.
func smallNode(t *testing.T) (context.Context, *memory.Budget) {
	t.Helper()
	dir := spill.NewDir(memfs.New(memfs.WithoutCrashTracking()), "tmp")
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 16 << 20, Spill: dir})
	t.Cleanup(func() {
		if s := budget.Stats(); len(s.Holders) > 0 || s.SpilledBytes > 0 {
			t.Errorf("%v and %d spilled bytes were not released", s.Holders, s.SpilledBytes)
		}
	})
	return memory.NewContext(t.Context(), budget.Open(memory.Holder{})), budget
}

func TestImport_LimitsItemsByMemory(t *testing.T) {
	t.Parallel()
	large, huge := strings.Repeat("0123456789", 120_000), strings.Repeat("x", 3<<20)
	for format, layout := range map[dump.Format]string{
		dump.Lines: `{"t":"a"}` + "\n" + `{"t":"%s"}` + "\n" + `{"t":"x%s"}`,
		dump.Array: `[{"t":"a"},{"t":"%s"},{"t":"x%s"}]`,
		dump.CSV:   "t\na\n%s\nx%s\n",
	} {
		ctx, _ := smallNode(t)
		db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db", database.StorageOptions{})
		o := transfer.ImportOptions{Options: dump.DefaultOptions(), Collection: "C", ProblemsMax: 1}
		o.Read.Format = format
		_, err := transfer.Import(ctx, db, nil, strings.NewReader(fmt.Sprintf(layout, huge, large)), o, ignoreReport)
		must(t, err)
		if got := documentsByID(t, db); len(got) != 2 || !strings.Contains(fmt.Sprint(got), `"x`+large+`"`) {
			t.Errorf("%s: got %d documents, want the small and the large one intact", format, len(got))
		}
	}
}

func TestRestore_WaitsForMemoryOfDocumentAboveTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, budget := smallNode(t)
		other := budget.Open(memory.Holder{})
		other.ForceGrow(2 << 20)
		time.AfterFunc(time.Hour, other.Close)
		db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db", database.StorageOptions{})
		time.AfterFunc(time.Minute, func() {
			if got := len(documentsByID(t, db)); got > 0 {
				t.Error("the document was stored without memory")
			}
		})
		file := `{"Docs":[{"t":"` + strings.Repeat("x", 4<<20) + `","@metadata":{"@id":"a"}}]}`
		start := time.Now()
		_, _, err := transfer.Restore(ctx, db, strings.NewReader(file), transfer.RestoreOptions{}, ignoreReport)
		if got := len(documentsByID(t, db)); err != nil || got != 1 || time.Since(start) < time.Hour {
			t.Errorf("restored %d documents after %v: %v", got, time.Since(start), err)
		}
	})
}

func TestImport_HoldsLittleWhileIdle(t *testing.T) {
	t.Parallel()
	for format, start := range map[dump.Format]string{
		dump.Lines:    strings.Repeat(`{"t":"`+strings.Repeat("x", 100<<10)+"\"}\n", 30) + `{"t":"`,
		dump.Workbook: "PK\x03\x04",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, budget := smallNode(t)
			stall := readerFunc(func([]byte) (int, error) {
				<-time.After(time.Minute)
				if s := budget.Stats(); s.HeldBytes[memory.Request] > 512<<10 || s.SpilledBytes < 2<<20 {
					t.Errorf("%s: an idle import holds %v, and has spilled %d bytes", format, s.Holders, s.SpilledBytes)
				}
				return 0, io.ErrClosedPipe
			})
			file := io.MultiReader(strings.NewReader(start+strings.Repeat("x", 2<<20)), stall)
			o := transfer.ImportOptions{Options: dump.DefaultOptions(), DryRun: true}
			if _, err := transfer.Import(ctx, nil, nil, file, o, ignoreReport); !errors.Is(err, io.ErrClosedPipe) {
				t.Errorf("%s: got %v, want the error of the file", format, err)
			}
		})
	}
}

func TestExport_WaitsForMemoryOfLargeDocument(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, budget := smallNode(t)
		db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db", database.StorageOptions{})
		put(t, db, "a", `{}`)
		put(t, db, "b", `{"t":"`+strings.Repeat("x", 1<<20)+`"}`)
		put(t, db, "c", `{}`)
		o := uncompressedDumpOptions(dump.DefaultOptions())
		var got, want bytes.Buffer
		_, err := transfer.Export(t.Context(), db, nil, &want, o, ignoreReport)
		must(t, err)

		other := budget.Open(memory.Holder{})
		other.ForceGrow(other.BytesMax())
		time.AfterFunc(time.Minute, other.Close)
		client := writerFunc(func(p []byte) (int, error) {
			if held := budget.Stats().Holders; len(held) > 0 {
				t.Errorf("the document is sent while %v is held", held)
			}
			return got.Write(p)
		})
		_, err = transfer.Export(ctx, db, nil, client, o, ignoreReport)
		if err != nil || !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Errorf("got %d bytes and error %v, want %d bytes", got.Len(), err, want.Len())
		}
	})
}
