package verify_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/verify"
)

// BenchmarkDrill runs unthrottled drills of 40,000 in-memory documents of 1 KB. It lowers
// TxPageBytesMax, the limit on the pages that one transaction may pin, to less than the total size
// of the documents. A drill that read them all in one transaction would therefore fail.
func BenchmarkDrill(b *testing.B) {
	const documents = 40_000
	for _, encrypted := range []bool{false, true} {
		f := newFixture(b, 1, encrypted, func(o *database.Options) { o.Storage.TxPageBytesMax = 32 << 20 })
		f.cluster = backuptest.Cluster(b, "shop")
		for from := 0; from < documents; from += 1000 {
			f.write(func(tx *storage.WriteTx, s *bundle.Store) (err error) {
				for i := from; i < from+1000 && err == nil; i++ {
					_, err = s.Put(tx, docstore.Put{
						ID: fmt.Sprint("orders/", i), Data: must(jsondoc.Parse(fmt.Appendf(nil, `{"Text":"%01000d"}`, f.rng.Uint64()))),
					})
				}
				return err
			})
		}
		size := f.takeSnapshot(true).Documents.DataBytes
		for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
			name := f.backup(kind, true).FileName()
			b.Run(fmt.Sprintf("kind=%s/encrypted=%t", kind, encrypted), func(b *testing.B) {
				b.SetBytes(size)
				for b.Loop() {
					if r, _ := f.drill(func(o *verify.DrillOptions) { o.Request.LastFileName = name }); r.Compared.Documents != documents {
						b.Fatal(r.Summary)
					}
				}
			})
		}
	}
}
