package transfer_test

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// ordersFile returns a JSON Lines file of n documents of about 290 bytes each.
func ordersFile(n int) []byte {
	var b bytes.Buffer
	for i := range n {
		fmt.Fprintf(&b, `{"Name":"Ada %d","Company":"companies/%d","Lines":[{"Product":"products/%d","Quantity":%d,"Price":%d.25},{"Product":"products/%d","Quantity":1,"Price":9.5}],`+
			`"Freight":%d.5,"ShipTo":{"City":"London","Street":"Main street %d"},"@metadata":{"@id":"orders/%d","@collection":"Orders"}}`+"\n",
			i, i%997, i%77, i%13, i%100, i%31, i%50, i%1000, i)
	}
	return b.Bytes()
}

// BenchmarkImport imports JSON Lines into a database in the temporary directory.
func BenchmarkImport(b *testing.B) {
	const count = 100_000
	file := ordersFile(count)
	b.SetBytes(int64(len(file)))
	b.ReportAllocs()
	for b.Loop() {
		db := openDB(b, vfs.OS(), b.TempDir(), database.StorageOptions{})
		o := transfer.ImportOptions{Options: dump.DefaultOptions(), Now: time.Now()}
		if _, err := transfer.Import(b.Context(), db, nil, bytes.NewReader(file), o, ignoreReport); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(count*b.N)/b.Elapsed().Seconds(), "docs/s")
}

// BenchmarkExport exports the data that BenchmarkImport writes.
func BenchmarkExport(b *testing.B) {
	const count = 100_000
	db := openDB(b, vfs.OS(), b.TempDir(), database.StorageOptions{})
	o := transfer.ImportOptions{Options: dump.DefaultOptions(), Now: time.Now()}
	if _, err := transfer.Import(b.Context(), db, nil, bytes.NewReader(ordersFile(count)), o, ignoreReport); err != nil {
		b.Fatal(err)
	}
	for name, compression := range map[string]dump.Compression{"plain": dump.Plain, "gzip": dump.Gzip} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				e := uncompressedDumpOptions(dump.DefaultOptions())
				e.CompressionAlgorithm = compression
				if _, err := transfer.Export(b.Context(), db, nil, io.Discard, e, ignoreReport); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(count*b.N)/b.Elapsed().Seconds(), "docs/s")
		})
	}
}

// BenchmarkDryRun measures the work that an import of rows without IDs does before it writes.
func BenchmarkDryRun(b *testing.B) {
	const count = 100_000
	file := bytes.NewBufferString("Name,City,Price,Stock,Active\n")
	for i := range count {
		fmt.Fprintf(file, "Product %d,City %d,%d.25,%d,true\n", i, i%977, i%500, i%40)
	}
	b.ReportAllocs()
	for b.Loop() {
		o := transfer.ImportOptions{Options: dump.DefaultOptions(), DryRun: true, Collection: "Products", Source: "products.csv"}
		if _, err := transfer.Import(b.Context(), nil, nil, bytes.NewReader(file.Bytes()), o, ignoreReport); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(count*b.N)/b.Elapsed().Seconds(), "docs/s")
}
