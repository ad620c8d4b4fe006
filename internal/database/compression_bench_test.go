package database_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
)

// BenchmarkCompression_Disk loads 100,000 orders of 1.1 KB, 500 per command, and compacts the
// database. The metric s-load is the seconds that the loading took, and MB is the size of all files
// after the compaction. Run it with -benchtime 1x.
func BenchmarkCompression_Disk(b *testing.B) {
	for _, compress := range []bool{false, true} {
		b.Run(fmt.Sprint("compressed=", compress), func(b *testing.B) {
			for range b.N {
				o := smallOptions(vfs.OS())
				o.Dir, o.Storage = b.TempDir(), database.StorageOptions{}
				start := time.Now()
				loadOrders(b, o, compress, 100_000)
				b.ReportMetric(time.Since(start).Seconds(), "s-load")
				result, err := database.Compact(b.Context(), o, nil)
				must(b, err)
				b.ReportMetric(float64(result.BytesAfter)/1e6, "MB")
			}
		})
	}
}

func loadOrders(b *testing.B, o database.Options, compress bool, n int) {
	b.Helper()
	db, err := database.Open(o)
	must(b, err)
	db.Store().Configure(func(cfg *docpolicy.Config) { cfg.Compression = &docpolicy.Compression{All: compress} })
	orders := compressiontest.NewOrders(1)
	for i := 0; i < n; {
		var batch database.Batch
		for range 500 {
			text := strings.TrimSuffix(string(orders.Next()), "}") + `,"@metadata":{"@collection":"Orders"}}`
			batch.Commands = append(batch.Commands, putCommand(fmt.Sprintf("orders/%d-A", i), text, docstore.Any()))
			i++
		}
		must(b, db.Do(b.Context(), &batch))
	}
	must(b, db.Close())
}
