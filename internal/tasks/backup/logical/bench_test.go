package logical_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

const benchDocuments = 100_000

func openOnDisk(b *testing.B, name string) *database.DB {
	b.Helper()
	return backuptest.Open(b, vfs.OS(), name, func(o *database.Options) { o.Dir, o.Storage = filepath.ToSlash(b.TempDir()), database.StorageOptions{} })
}

// BenchmarkLogical backs up and restores orders of 1 KB on the disk of the temporary directory.
func BenchmarkLogical(b *testing.B) {
	var lines bytes.Buffer
	r := rand.New(rand.NewPCG(1, 2))
	for i := range benchDocuments {
		fmt.Fprintf(&lines, `{"Company":"companies/%d","ShipTo":{"City":"London","Street":"Main street %d"},"Lines":[`, r.IntN(1000), r.IntN(1000))
		for range 10 {
			fmt.Fprintf(&lines, `{"Product":"products/%d","Name":"Product %x","Quantity":%d,"Price":%d.25},`, r.IntN(1000), r.Uint64(), r.IntN(20), r.IntN(100))
		}
		fmt.Fprintf(&lines, `{}],"@metadata":{"@id":"orders/%d","@collection":"Orders"}}`+"\n", i)
	}
	src := logical.Source{DB: openOnDisk(b, "shop"), Cluster: backuptest.Cluster(b, "shop")}
	_, err := transfer.Import(b.Context(), src.DB, nil, &lines, transfer.ImportOptions{Options: dump.DefaultOptions(), Now: time.Now()}, func(transfer.Report) {})
	must(b, err)
	reportRate := func(b *testing.B) {
		b.Helper()
		b.ReportMetric(float64(benchDocuments*b.N)/b.Elapsed().Seconds(), "docs/s")
	}
	for _, name := range []string{"gzip", "zstd"} {
		src.Compression = map[string]dump.Compression{"gzip": dump.Gzip, "zstd": dump.Zstd}[name]
		var file bytes.Buffer
		write := func(b *testing.B) {
			b.Helper()
			file.Reset()
			result, err := logical.Write(b.Context(), src, logical.Point{}, func(uint64) (io.Writer, error) { return &file, nil })
			must(b, err)
			b.SetBytes(result.TextBytes)
		}
		b.Run("write/"+name, func(b *testing.B) {
			for b.Loop() {
				write(b)
			}
			reportRate(b)
			b.ReportMetric(float64(file.Len())/1e6, "MB")
		})
		b.Run("restore/"+name, func(b *testing.B) {
			write(b)
			for b.Loop() {
				db := openOnDisk(b, "copy")
				must(b, logical.Restore(b.Context(), db, logical.RestoreOptions{}, func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(file.Bytes())), nil }))
				must(b, db.Close())
			}
			reportRate(b)
		})
	}
}
