package restore_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// BenchmarkFiles alternately restores a snapshot from a folder and copies the restored data file.
// Both end with a sync, and both read from the page cache. "restore/copy-ratio" is the throughput
// of the restore relative to the copy. ROOKERY_RESTORE_DOCUMENTS sets the number of orders, of
// about 1 KB each, in the database.
func BenchmarkFiles(b *testing.B) {
	count, err := strconv.Atoi(os.Getenv("ROOKERY_RESTORE_DOCUMENTS"))
	if err != nil {
		count = 20_000
	}
	dir := filepath.ToSlash(b.TempDir())
	db := backuptest.Open(b, vfs.OS(), "Shop", func(o *database.Options) { o.Dir, o.Storage = dir+"/shop", database.StorageOptions{} })
	putOrders(b, db, count)
	folder := objstore.NewFolder(vfs.OS(), dir+"/backups")
	takeSnapshot(b, db.Env(), folder, nil, archive.PartPages, func() {})
	must(b, db.Close())
	p := findNewest(b, folder)
	var restoreTime, copyTime time.Duration
	var bytes int64
	for b.Loop() {
		start := time.Now()
		files := restore.Copy{Target: folder, FS: vfs.OS(), Dir: dir + "/restored"}
		_, err := files.Run(b.Context(), p)
		must(b, err)
		restoreTime += time.Since(start)
		start = time.Now()
		bytes += copyFile(b, dir+"/restored/"+storage.DataFileName, dir+"/restored/copy")
		copyTime += time.Since(start)
		must(b, os.RemoveAll(dir+"/restored"))
	}
	b.ReportMetric(float64(bytes)/1e6/restoreTime.Seconds(), "restore-MB/s")
	b.ReportMetric(float64(bytes)/1e6/copyTime.Seconds(), "copy-MB/s")
	b.ReportMetric(copyTime.Seconds()/restoreTime.Seconds(), "restore/copy-ratio")
}

func putOrders(b *testing.B, db *database.DB, count int) {
	b.Helper()
	rng, batch := rand.New(rand.NewPCG(1, 2)), &database.Batch{Failed: -1}
	for i := range count {
		text := fmt.Appendf(nil, `{"@metadata":{"@collection":"Orders"},"Company":"companies/%d","Lines":[0`, rng.IntN(1000))
		for range 10 {
			text = fmt.Appendf(text,
				`,{"Product":"products/%d","Name":"Product %x","PricePerUnit":%.2f,"Quantity":%d,"Discount":0}`,
				rng.IntN(80), rng.IntN(80), rng.Float64()*99, rng.IntN(50))
		}
		doc, err := jsondoc.Parse(append(text, "]}"...))
		must(b, err)
		if batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint("orders/", i), Data: doc}}); len(batch.Commands) == 2000 || i == count-1 {
			must(b, db.Do(b.Context(), batch))
			batch = &database.Batch{Failed: -1}
		}
	}
}

// copyFile reads and writes every byte, because the operating system's own copy may share the
// blocks instead.
func copyFile(b *testing.B, from, to string) int64 {
	b.Helper()
	in, err := os.Open(from)
	must(b, err)
	defer in.Close()
	out, err := os.Create(to)
	must(b, err)
	defer out.Close()
	n, err := io.CopyBuffer(struct{ io.Writer }{out}, struct{ io.Reader }{in}, make([]byte, 1<<20))
	must(b, err)
	must(b, out.Sync())
	return n
}
