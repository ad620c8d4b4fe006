package inverted_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// orders holds purchase orders to index, with 1,000 companies, 100 countries, and nearly unique
// values of Total and OrderedAt.
type orders struct {
	ids  []string
	docs []jsondoc.Doc
}

func newOrders(b *testing.B, count int) *orders {
	b.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	o := &orders{}
	var parser jsondoc.Parser
	for i := range count {
		orderedAt := time.Unix(1_500_000_000+int64(i)*60+random.Int64N(60), 0).UTC().Format("2006-01-02T15:04:05.0000000")
		text := fmt.Appendf(nil, `{"Company":"companies/%d-A","OrderedAt":%q,"Total":%d.%d,"Country":"Country %d"}`,
			random.IntN(1000), orderedAt, random.IntN(100_000), random.IntN(100), random.IntN(100))
		doc, err := parser.Append(nil, text)
		if err != nil {
			b.Fatal(err)
		}
		o.ids, o.docs = append(o.ids, fmt.Sprintf("orders/%d-A", i+1)), append(o.docs, doc)
	}
	return o
}

// put buffers document i with the first fieldCount of the fields Company, Total, OrderedAt and
// Country.
func (o *orders) put(b *testing.B, w *inverted.Writer, i, fieldCount int) {
	b.Helper()
	var all [4]entry.Field
	names := [4]string{"Company", "Total", "OrderedAt", "Country"}
	root := o.docs[i].Root()
	for k := range fieldCount {
		value, _ := root.Field(names[k])
		all[k] = entry.Field{Name: names[k], Value: value}
	}
	if err := w.Put(o.ids[i], []entry.Entry{{Fields: all[:fieldCount]}}); err != nil {
		b.Fatal(err)
	}
}

func openBenchIndex(b *testing.B) (*storage.Env, *inverted.Writer) {
	b.Helper()
	env, err := storage.Open(storage.Options{FS: vfs.OS(), Dir: b.TempDir(), Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2))})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = env.Close() })
	var w *inverted.Writer
	err = env.View(func(tx *storage.ReadTx) (err error) { w, err = inverted.NewWriter(tx, nil); return err })
	if err != nil {
		b.Fatal(err)
	}
	return env, w
}

func buildIndex(b *testing.B, env *storage.Env, w *inverted.Writer, o *orders, batchSize, fieldCount int) {
	b.Helper()
	for i := range o.ids {
		o.put(b, w, i, fieldCount)
		if w.DocumentCount() == batchSize || i+1 == len(o.ids) {
			if err := env.Update(w.Flush); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// BenchmarkBuild measures a full index build on disk, in documents per second of CPU time.
func BenchmarkBuild(b *testing.B) {
	o := newOrders(b, 400_000)
	for _, fields := range []int{1, 2, 3} {
		for _, batch := range []int{4096, 16384, 65536} {
			b.Run(fmt.Sprintf("fields=%d/batch=%d", fields, batch), func(b *testing.B) {
				var elapsed time.Duration
				n := 0
				for b.Loop() {
					env, w := openBenchIndex(b)
					start := cpuTime()
					buildIndex(b, env, w, o, batch, fields)
					elapsed += cpuTime() - start
					n += len(o.ids)
				}
				b.ReportMetric(float64(n)/elapsed.Seconds(), "docs/s")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

// BenchmarkChange measures small batches in an index of 200,000 documents. The case "new" adds
// documents. The case "changed" overwrites documents with the content of others, and spreads the
// writes over the index by advancing in steps of the prime 7919.
//
// The metric ns/doc is the CPU time per document up to the end of Flush, and committed-ns/doc
// includes the commit.
func BenchmarkChange(b *testing.B) {
	o := newOrders(b, 300_000)
	const initialCount = 200_000
	initial := &orders{ids: o.ids[:initialCount], docs: o.docs[:initialCount]}
	env, w := openBenchIndex(b)
	buildIndex(b, env, w, initial, 16384, 2)
	next, position := initialCount, 0
	for _, batch := range []int{1, 10, 50} {
		run := func(name string, put func()) {
			b.Run(fmt.Sprintf("%s/batch=%d", name, batch), func(b *testing.B) {
				var flushTime, totalTime time.Duration
				n := 0
				for b.Loop() {
					start := cpuTime()
					for range batch {
						put()
					}
					tx, err := env.Write()
					if err != nil {
						b.Fatal(err)
					}
					if err := w.Flush(tx); err != nil {
						b.Fatal(err)
					}
					flushTime += cpuTime() - start
					if err := tx.Commit(); err != nil {
						b.Fatal(err)
					}
					totalTime += cpuTime() - start
					n += batch
				}
				b.ReportMetric(float64(flushTime.Nanoseconds())/float64(n), "ns/doc")
				b.ReportMetric(float64(totalTime.Nanoseconds())/float64(n), "committed-ns/doc")
				b.ReportMetric(0, "ns/op")
			})
		}
		run("new", func() { o.put(b, w, next%len(o.ids), 2); next++ })
		run("changed", func() {
			position += 7919
			o.docs[position%initialCount] = o.docs[(position*31)%initialCount]
			o.put(b, w, position%initialCount, 2)
		})
	}
}

// BenchmarkBuildFullText measures indexing documents of 30 words from a vocabulary of 20,000 in a
// full-text field.
func BenchmarkBuildFullText(b *testing.B) {
	random := rand.New(rand.NewPCG(1, 2))
	zipf := rand.NewZipf(random, 1.1, 8, 20_000)
	const count = 50_000
	docs := make([]jsondoc.Doc, count)
	for i := range docs {
		text := []byte{'"'}
		for range 30 {
			text = fmt.Appendf(text, "word%d ", zipf.Uint64())
		}
		doc, err := jsondoc.Parse(append(text, '"'))
		if err != nil {
			b.Fatal(err)
		}
		docs[i] = doc
	}
	var elapsed time.Duration
	n := 0
	for b.Loop() {
		env, w := openBenchIndex(b)
		start := cpuTime()
		for i, doc := range docs {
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
		elapsed += cpuTime() - start
		n += count
	}
	b.ReportMetric(float64(n)/elapsed.Seconds(), "docs/s")
	b.ReportMetric(0, "ns/op")
}
