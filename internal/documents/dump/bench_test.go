package dump_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// appendOrder appends an order document of about 1 KB.
func appendOrder(dst []byte, i int) []byte {
	dst = fmt.Appendf(dst, `{"Customer":"customers/%d-A","Freight":%d.25,"OrderedAt":"2031-0%d-1%dT00:00:00.0000000","Lines":[`, i%97, i%113, i%9+1, i%9)
	for j := range 8 {
		if j > 0 {
			dst = append(dst, ',')
		}
		dst = fmt.Appendf(dst, `{"Product":"products/%d-A","ProductName":"Thing number %d","Quantity":%d,"Discount":0.0,"PricePerUnit":%d.5}`,
			(i+j)%77, i*j%1001, j+1, i%50)
	}
	return fmt.Appendf(dst, `],"ShipTo":{"City":"Town %d","Country":"Nowhere"},"@metadata":{"@id":"orders/%d-A","@collection":"Orders"}}`, i%31, i)
}

const orderCount = 20_000

// writeOrders writes a dump of orderCount documents to out, and returns the size of its
// uncompressed text.
func writeOrders(b *testing.B, out io.Writer, c dump.Compression) int64 {
	b.Helper()
	w := dump.NewWriter(out, dump.WriteOptions{Compression: c})
	for i := range orderCount {
		if err := w.Add(dump.Documents, func(dst []byte) []byte { return appendOrder(dst, i) }); err != nil {
			b.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		b.Fatal(err)
	}
	return w.TextBytes()
}

// readAll reads all items of file, and returns the size of its uncompressed text.
func readAll(b *testing.B, file []byte, opts dump.ReadOptions) int64 {
	b.Helper()
	r, err := dump.Open(bytes.NewReader(file), opts)
	if err != nil {
		b.Fatal(err)
	}
	for {
		if _, err := r.Next(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			b.Fatal(err)
		}
	}
	r.Close()
	return r.Progress().TextBytes
}

// BenchmarkRead measures throughput in bytes of uncompressed text. The case "skipped" selects only
// indexes, of which the dump has none, so all documents are skipped without being parsed.
func BenchmarkRead(b *testing.B) {
	for _, c := range []dump.Compression{dump.Plain, dump.Gzip, dump.Zstd} {
		var file bytes.Buffer
		writeOrders(b, &file, c)
		for name, kinds := range map[string]dump.Kinds{"all": 0, "skipped": dump.KindsOf(dump.Indexes)} {
			b.Run("compression="+c.String()+"/items="+name, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					b.SetBytes(readAll(b, file.Bytes(), dump.ReadOptions{Kinds: kinds}))
				}
			})
		}
	}
}

func BenchmarkReadLines(b *testing.B) {
	var plain, mongo []byte
	for i := range orderCount {
		text := appendOrder(nil, i)
		text = text[1:bytes.Index(text, []byte(`,"@metadata"`))]
		plain = fmt.Appendf(plain, "{%s}\n", text)
		mongo = fmt.Appendf(mongo, `{"_id":{"$oid":"%024x"},"At":{"$date":"2024-01-12T10:30:00Z"},%s}`+"\n", i, text)
	}
	for name, file := range map[string][]byte{"json": plain, "mongodb": mongo} {
		b.Run("from="+name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				b.SetBytes(readAll(b, file, dump.ReadOptions{}))
			}
		})
	}
}

func BenchmarkWrite(b *testing.B) {
	texts := make([][]byte, 1000)
	for i := range texts {
		texts[i] = appendOrder(nil, i)
	}
	for _, c := range []dump.Compression{dump.Plain, dump.Gzip, dump.Zstd} {
		b.Run("compression="+c.String(), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				w := dump.NewWriter(io.Discard, dump.WriteOptions{Compression: c})
				for i := range orderCount {
					_ = w.AddText(dump.Documents, texts[i%len(texts)])
				}
				_ = w.Close()
				b.SetBytes(w.TextBytes())
			}
		})
	}
}

func BenchmarkCSV(b *testing.B) {
	var columns dump.Columns
	docs := make([]jsondoc.Doc, 1000)
	for i := range docs {
		docs[i], _ = jsondoc.Parse(appendOrder(nil, i))
		_ = columns.AddFields(docs[i])
	}
	write := func(out io.Writer) {
		w, err := dump.NewCSVWriter(out, dump.CSVOptions{Columns: &columns})
		if err != nil {
			b.Fatal(err)
		}
		for i := range orderCount {
			_ = w.Add(docs[i%len(docs)])
		}
		_ = w.Close()
	}
	var file bytes.Buffer
	write(&file)
	b.Run("write", func(b *testing.B) {
		b.SetBytes(int64(file.Len()))
		for b.Loop() {
			write(io.Discard)
		}
	})
	b.Run("read", func(b *testing.B) {
		b.SetBytes(int64(file.Len()))
		for b.Loop() {
			readAll(b, file.Bytes(), dump.ReadOptions{})
		}
	})
}

// BenchmarkTable reads CSV as other programs write it, with short cells whose types must be
// inferred.
func BenchmarkTable(b *testing.B) {
	file := []byte("id,Name,City,Zip,Price,Stock,Active,Ordered\n")
	for i := range 10 * orderCount {
		file = fmt.Appendf(file, "%d,\"Customer, number %d\",Town %d,%05d,%d.25,%d,%t,2031-0%d-1%d\n", i, i%997, i%31,
			i%99991, i%113, i%1001, i%2 == 0, i%9+1, i%9)
	}
	b.ReportAllocs()
	for b.Loop() {
		b.SetBytes(readAll(b, file, dump.ReadOptions{}))
	}
}
