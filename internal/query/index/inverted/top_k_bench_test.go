package inverted_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// appendZipfWords appends words with a Zipf distribution, as in natural language.
func appendZipfWords(dst []byte, seed uint64, count int) []byte {
	zipf := rand.NewZipf(rand.New(rand.NewPCG(1, seed)), 1.1, 4, 30_000)
	for range count {
		dst = fmt.Appendf(dst, "w%d ", zipf.Uint64())
	}
	return dst
}

// BenchmarkSearchBest measures a top-10 search for a few words in 100,000 texts of 100 words each.
func BenchmarkSearchBest(b *testing.B) {
	env, w := openBenchIndex(b)
	const count = 100_000
	for i := range uint64(count) {
		doc, err := jsondoc.Parse(append(appendZipfWords([]byte{'"'}, i, 100), '"'))
		if err != nil {
			b.Fatal(err)
		}
		field := entry.Field{Name: "text", Value: doc.Root(), Options: &entry.Options{Indexing: entry.Search}}
		if err := w.Put(fmt.Sprintf("posts/%d-A", i), []entry.Entry{{Fields: []entry.Field{field}}}); err != nil {
			b.Fatal(err)
		}
		if w.DocumentCount() == 8192 || i+1 == count {
			if err := env.Update(w.Flush); err != nil {
				b.Fatal(err)
			}
		}
	}
	if err := env.Flush(); err != nil {
		b.Fatal(err)
	}
	for _, words := range []int{1, 2, 5} {
		b.Run(fmt.Sprintf("words=%d", words), func(b *testing.B) {
			b.ReportAllocs()
			seed := uint64(0)
			start := cpuTime()
			for b.Loop() {
				seed++
				q := inverted.Request{Query: inverted.Search{Field: "text", Text: string(appendZipfWords(nil, seed, words))}, ExpectedHits: 10}
				err := env.View(func(tx *storage.ReadTx) error { return readTopTen(b, tx, q) })
				if err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((cpuTime()-start)/time.Microsecond)/float64(b.N), "cpu-µs/op")
		})
	}
}

func readTopTen(b *testing.B, tx *storage.ReadTx, request inverted.Request) error {
	b.Helper()
	r, err := inverted.NewReader(tx)
	if err != nil {
		return err
	}
	result, err := r.Search(b.Context(), request)
	if err != nil {
		return err
	}
	n := 0
	for _, err := range result.Hits() {
		if n++; n == 10 || err != nil {
			return err
		}
	}
	return nil
}
