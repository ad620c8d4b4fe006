package docstore_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
)

// newArticle returns a document with a text of textBytes. As in natural language, a few of its
// words are common and most are rare.
func newArticle(b *testing.B, random *rand.Rand, textBytes int) jsondoc.Doc {
	b.Helper()
	var text strings.Builder
	for text.Len() < textBytes {
		// n is a word's rank by Zipf's law, up to 10,000. The next loop multiplies it by a prime,
		// so that even common words have several letters, and spells the result in base 21.
		n := int(1 / (random.Float64() + 1e-4))
		for n = n*7919 + 1; n > 0; n /= 21 {
			text.WriteByte("etaoinshrdlcumwfgypbv"[n%21])
		}
		text.WriteByte(' ')
	}
	return mustParse(b, fmt.Sprintf(`{"Title":"Article","Author":"users/1-A","Text":%q,"@metadata":{"@collection":"Articles"}}`, text.String()))
}

// BenchmarkCompression measures puts and gets of the same orders with and without dictionaries (the
// boolean of each case). It also measures texts without dictionaries: 4 and 32 KiB are long enough
// for automatic compression, and 1 KiB is not. The metric row-B is the average size of a row in the
// table.
func BenchmarkCompression(b *testing.B) {
	generator := compressiontest.NewOrders(1)
	random := rand.New(rand.NewPCG(1, 2))
	orders := make([]jsondoc.Doc, 4000)
	for i := range orders {
		orders[i] = mustParse(b, strings.TrimSuffix(string(generator.Next()), "}")+`,"@metadata":{"@collection":"Orders"}}`)
	}
	articles := func(textBytes int) []jsondoc.Doc {
		docs := make([]jsondoc.Doc, 100)
		for i := range docs {
			docs[i] = newArticle(b, random, textBytes)
		}
		return docs
	}
	for _, c := range []struct {
		name     string
		compress bool
		docs     []jsondoc.Doc
	}{
		{"orders=1KiB/plain", false, orders},
		{"orders=1KiB/compressed", true, orders},
		{"text=1KiB", false, articles(1 << 10)},
		{"text=4KiB", false, articles(4 << 10)},
		{"text=32KiB", false, articles(32 << 10)},
	} {
		b.Run(c.name, func(b *testing.B) { benchCompression(b, c.compress, c.docs) })
	}
}

func benchCompression(b *testing.B, useDictionary bool, docs []jsondoc.Doc) {
	b.Helper()
	f := newFixture(b)
	defer f.MustClose(b)
	f.compressed = useDictionary
	f.newStore(1)
	id := func(i int) string { return fmt.Sprintf("docs/%d", i%len(docs)) }
	for round := range 2 { // the second round uses the dictionary trained on the first
		for i, d := range docs {
			f.MustUpdate(b, func(tx *storage.WriteTx) error {
				_, err := f.store.Put(tx, docstore.Put{ID: id(i), Data: d})
				return err
			})
		}
		if useDictionary && round == 0 {
			if n, err := f.compressor.Train(); n != 1 || err != nil {
				b.Fatal(n, err)
			}
		}
	}
	var rowBytes int64
	f.MustView(b, func(tx storage.Tx) {
		list, err := f.store.Collections(tx)
		if err != nil {
			b.Fatal(err)
		}
		rowBytes = list[0].SizeBytes / list[0].Documents
	})
	b.Run("put", func(b *testing.B) {
		benchPut(b, f, func(i int) docstore.Put { return docstore.Put{ID: id(i), Data: docs[i%len(docs)]} })
		b.ReportMetric(float64(rowBytes), "row-B")
	})
	b.Run("get", func(b *testing.B) {
		b.ReportAllocs()
		f.MustView(b, func(tx storage.Tx) {
			for i := 0; b.Loop(); i++ {
				if _, ok, err := f.store.Get(tx, id(i)); !ok || err != nil {
					b.Fatal(ok, err)
				}
			}
		})
	})
}
