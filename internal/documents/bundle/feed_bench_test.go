package bundle_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// BenchmarkFeed reads 4,096 document changes. The cost must not depend on the size of other tables,
// here the table of counters. With "others=100000", that many documents with counters precede the
// changes that are read. With "others=mixed", each document that is read has a counter, so the rows
// of the two tables are interleaved. "kinds=all/others=mixed" reads both tables, and so yields
// twice as many changes.
func BenchmarkFeed(b *testing.B) {
	const documents = 4096
	for _, c := range []struct {
		name        string
		before      int // the number of documents with counters that are written first
		interleaved bool
		kinds       bundle.Kinds
	}{
		{"kinds=documents/others=0", 0, false, bundle.NewKinds(bundle.Documents)},
		{"kinds=documents/others=100000", 100_000, false, bundle.NewKinds(bundle.Documents)},
		{"kinds=documents/others=mixed", 0, true, bundle.NewKinds(bundle.Documents)},
		{"kinds=all/others=0", 0, false, bundle.AllKinds},
		{"kinds=all/others=100000", 100_000, false, bundle.AllKinds},
		{"kinds=all/others=mixed", 0, true, bundle.AllKinds},
	} {
		b.Run(c.name, func(b *testing.B) {
			env, store := openEnv(b, memfs.New(memfs.WithoutCrashTracking())), newStore(b)
			store.Configure(func(cfg *docpolicy.Config) { cfg.Revisions = nil })
			defer func() { must(b, env.Close()) }()
			data, err := jsondoc.Parse([]byte(`{"Name":"Ada","@metadata":{"@collection":"Users"}}`))
			must(b, err)
			write := func(count int, prefix string, withCounter bool) (last int64) {
				for i := 0; i < count; {
					must(b, env.Update(func(tx *storage.WriteTx) error {
						for end := min(i+1024, count); i < end; i++ {
							d, err := store.Put(tx, docstore.Put{ID: fmt.Sprint(prefix, i), Data: data})
							if err == nil && withCounter {
								_, err = store.ChangeCounters(tx, d.ID, []counter.Op{{Kind: counter.Increment, Name: "n", Value: 1}})
							}
							if err != nil {
								return err
							}
						}
						last, err = store.LastEtag(tx)
						return err
					}))
				}
				return last
			}
			after := write(c.before, "others/", true)
			write(documents, "users/", c.interleaved)
			b.ReportAllocs()
			rows := 0
			for b.Loop() {
				must(b, env.View(func(tx *storage.ReadTx) error {
					rows = 0
					for _, err := range store.Feed(tx, after, c.kinds) {
						if rows++; err != nil {
							return err
						}
					}
					return nil
				}))
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*rows), "ns/change")
		})
	}
}
