package salvage_test

import (
	"os"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

// BenchmarkRun salvages a database of ROOKERY_SALVAGE_MB megabytes (64 by default) in the temporary
// directory on disk. Throughput refers to the size of the data file, which is read twice. heap-MB
// is the heap that the process has obtained from the system by the end.
func BenchmarkRun(b *testing.B) {
	megabytes := 64
	if n, err := strconv.Atoi(os.Getenv("ROOKERY_SALVAGE_MB")); err == nil {
		megabytes = n
	}
	dir := b.TempDir()
	documents := salvagetest.BuildBulkDocuments(b, vfs.OS(), dir+"/db", megabytes)
	info, err := vfs.OS().Stat(dir + "/db/data")
	must(b, err)
	runtime.GC()
	b.SetBytes(info.SizeBytes)
	for b.Loop() {
		report, err := salvage.Run(salvage.Options{FS: vfs.OS(), Dir: dir + "/db", Out: dir + "/out", Now: time.Now, Force: true})
		must(b, err)
		if report.HasDamage() || report.Documents.Documents != int64(documents) {
			b.Fatalf("got %d documents, damage %v; want %d and no damage", report.Documents.Documents, report.HasDamage(), documents)
		}
	}
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	b.ReportMetric(float64(mem.HeapSys)/1e6, "heap-MB")
	b.ReportMetric(float64(documents), "documents")
}

// BenchmarkRun_Extensions salvages 100 documents whose data is almost entirely in extensions:
// attachments, counters and time series.
func BenchmarkRun_Extensions(b *testing.B) {
	const documents = 100
	dir := b.TempDir()
	salvagetest.BuildBulkExtensions(b, vfs.OS(), dir+"/db", documents)
	info, err := vfs.OS().Stat(dir + "/db/data")
	must(b, err)
	b.SetBytes(info.SizeBytes)
	for b.Loop() {
		report, err := salvage.Run(salvage.Options{FS: vfs.OS(), Dir: dir + "/db", Out: dir + "/out", Now: time.Now, Force: true})
		must(b, err)
		if d := report.Documents; report.HasDamage() || d.Attachments != documents || d.Counters != 200*documents || d.TimeSeries != documents {
			b.Fatalf("salvaged %+v, damage %v; want all extensions and no damage", d, report.HasDamage())
		}
	}
}
